// Lets `npx vitest run FILE` work in the root.
export { default } from "./test/vitest.config.ts";

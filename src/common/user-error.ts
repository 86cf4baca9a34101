// The base class of expected failures. Any other error that reaches the command line is a bug.

/** An error whose message is one line for the user, with the cause and the remedy. It is printed without a stack trace. */
export class UserError extends Error {}

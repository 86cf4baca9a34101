# The first stage builds the program as `npm start` does. The final image contains only what is needed to run it.
FROM node:26 AS build
WORKDIR /app
# The packages are installed before the sources are copied, so that Docker can reuse this layer when the sources change.
COPY package.json package-lock.json ./
RUN npm ci --include=dev --ignore-scripts --no-audit --no-fund
COPY . .
# npm keeps TypeScript, which is an optional peer of valibot.
# A clone made under a strict umask has files that the image's user could not read.
RUN npm run build \
	&& npm prune --omit=dev --no-audit --no-fund \
	&& rm -rf node_modules/typescript node_modules/@typescript \
	&& chmod -R a+rX package.json bin dist node_modules

FROM node:26-slim
ENV NODE_ENV=production
WORKDIR /app
COPY --from=build /app/package.json ./
COPY --from=build /app/node_modules ./node_modules
COPY --from=build /app/bin ./bin
COPY --from=build /app/dist ./dist
# A named volume takes over the owner of the folder that it is mounted on.
RUN ln -s /app/bin/gimps-node.js /usr/local/bin/gimps-node \
	&& chmod 755 /app/bin/gimps-node.js \
	&& mkdir /data \
	&& chown node:node /data
USER node
# Relative paths, such as worktodo.txt, refer to the volume.
WORKDIR /data
# Listening on all addresses exposes the ports only to the container's network, unless `docker run -p` publishes them.
ENV GIMPS_NODE_DATA_DIR=/data GIMPS_NODE_HOST=0.0.0.0 GIMPS_NODE_HTTP=8080 GIMPS_NODE_HTTP_HOST=0.0.0.0
EXPOSE 5001 8080
HEALTHCHECK --interval=30s --timeout=30s --retries=5 --start-period=30s CMD ["bash", "/app/bin/healthcheck.sh"]
ENTRYPOINT ["gimps-node"]

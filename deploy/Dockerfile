# Three images, from a project with its installed package and a copy of deploy/, or from a clone:
#   docker build -f deploy/Dockerfile --target gateway -t employee-gateway .
#   docker build -f deploy/Dockerfile --target node -t employee-node .
#   docker build -f deploy/Dockerfile --target tools -t employee-tools .

# Collects the package, which includes its dependencies, and the project with its files and installed packages.
# A file that only its owner can read is a secret, and is left out. Such code stays, so that the gateway fails instead of lacking it.
FROM node:26.15.1-bookworm-slim AS package
WORKDIR /source
COPY . .
RUN mkdir -p ../package ../project operations migrations \
  && if [ -d node_modules/employee-gateway ]; then \
    cp -R node_modules/employee-gateway/. ../package \
    && cp -R . ../project \
    && rm -rf ../project/config.yaml ../project/deploy ../project/node_modules/employee-gateway \
    && find ../project -type f ! -perm /044 ! -name '*.[jt]s' ! -name '*.[cm][jt]s' -print -delete \
    && ln -s /opt/employee-gateway ../project/node_modules/; \
  else \
    cp -R operations ../project \
    && npm ci --ignore-scripts \
    && npm pack --pack-destination .. \
    && tar -xzf ../employee-gateway-*.tgz -C ../package --strip-components=1; \
  fi

FROM node:26.15.1-bookworm-slim AS gateway
ENV NODE_ENV=production \
  HOST=0.0.0.0 \
  PORT=4000 \
  CLUSTER_CONFIG=/etc/employees/config.yaml
WORKDIR /opt/employee-gateway
COPY --from=package /package ./
# Beside config.yaml, which is mounted as a single file.
COPY --from=package /project /etc/employees
# For Kubernetes, which updates a file only in a mounted folder.
RUN ln -s /etc/mounted/config.yaml /etc/employees/mounted-config.yaml
# A volume that compose.yaml mounts here inherits this owner.
RUN install -d -o 1000 -g 1000 -m 700 /etc/passwords
# The number of the image's user "node": Kubernetes cannot tell from a name that it is not root.
USER 1000:1000
EXPOSE 4000
# Only whether the process answers: a gateway without a leader must not be restarted.
HEALTHCHECK --interval=5s --timeout=2s --start-period=10s --retries=3 \
  CMD ["node", "-e", "fetch(`http://127.0.0.1:${process.env.PORT}/livez`).then(({ ok }) => process.exit(ok ? 0 : 1), () => process.exit(1))"]
ENTRYPOINT ["node", "dist/bundled/employee-gateway.js"]
CMD ["serve"]

# The commands of an operator, with the Tarantool of the nodes: `backup` and `restore` load the data.
FROM tarantool/tarantool:3.10.0 AS tools
ENV NODE_ENV=production \
  CLUSTER_CONFIG=/etc/employees/config.yaml
COPY --from=package /usr/local/bin/node /usr/local/bin/node
COPY --from=package /package /opt/employee-gateway
COPY --from=package /project /etc/employees
# A volume that compose.yaml mounts at /backups or /archive inherits this owner.
RUN chmod 755 /opt/employee-gateway/dist/bundled/employee-gateway.js \
  && ln -s /opt/employee-gateway/dist/bundled/employee-gateway.js /usr/local/bin/employee-gateway \
  && install -d -o 1000 -g 1000 -m 700 /backups /archive
WORKDIR /backups
USER 1000:1000
# The check of the base image asks a node, which this image does not run.
HEALTHCHECK NONE
ENTRYPOINT ["employee-gateway"]
CMD ["--help"]

# A node of the replica set: the same application for each, which one it is comes from TT_INSTANCE_NAME.
FROM tarantool/tarantool:3.10.0 AS node
WORKDIR /opt/tarantool/employees
COPY --from=package /package/cluster/instances.enabled/employees ./
COPY --from=package /source/migrations ./migrations
# For sharding. It is plain Lua, which Tarantool finds in the working directory.
ADD https://github.com/tarantool/vshard.git#1.0.0:vshard ./vshard
# All that a node writes: a volume belongs here.
RUN mkdir -p var && chown 1000:1000 var
USER 1000:1000
EXPOSE 3301
# The check of the base image asks a socket that this node does not have.
HEALTHCHECK --interval=5s --timeout=5s --start-period=10m --retries=3 \
  CMD ["env", "-u", "TT_INSTANCE_NAME", "tarantool", "container/probe.lua"]
ENTRYPOINT ["tarantool"]
CMD ["--config", "/etc/employees/config.yaml"]

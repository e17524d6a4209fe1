FROM node:26-bookworm

# Debian has no Tarantool for arm64, such as Apple silicon. This image is for arm64 and x86-64, and its program is linked statically.
COPY --from=tarantool/tarantool:3.10.0 /usr/bin/tarantool /usr/local/bin/tarantool

RUN apt-get update \
  && apt-get install --yes --no-install-recommends sudo \
  && echo 'node ALL=(root) NOPASSWD: ALL' > /etc/sudoers.d/node \
  && chmod 440 /etc/sudoers.d/node

#!/bin/sh
# The one entry of the build, which the scripts of package.json call. It compiles src/ and tools/ into dist/, and then makes the
# targets that it is given, side by side. It skips what is up to date, and checks no types: `npm run check` does that.
#
#   pages            the console, GraphiQL and Playground
#   optional-pages   the same, but a page that cannot be built is no error
#   bundle           the program with its libraries, and the public modules with their types
set -eu
cd "$(dirname "$0")/../.."
PATH="$PWD/node_modules/.bin:$PATH"
# The compiler is a Go program, and is faster if it collects its garbage less often.
export GOGC=400

print_checksum() {
  find "$@" -type f -exec cksum {} + | sort | cksum
}

# An incremental compilation would take seconds to find that nothing has changed.
checksum=$(print_checksum src tools tsconfig*.json package*.json)

# Arguments: a folder in dist/, and the command that builds this folder.
build_if_stale() {
  folder=$1
  shift
  checksum_file="dist/.$folder.checksum"
  if [ -d "dist/$folder" ] && [ "$(cat "$checksum_file" 2>/dev/null)" = "$checksum" ]; then return; fi
  rm -f "$checksum_file"
  "$@"
  echo "$checksum" >"$checksum_file"
}

build_bundle() {
  tsc --ignoreConfig --noCheck --target es2023 --declaration --outDir dist/api src/extensions/api.ts
  tsc --ignoreConfig --noResolve --noCheck --declaration --emitDeclarationOnly --outDir dist/api src/testing/testing.ts
  tsc -p src/client --noCheck
  node dist/tools/build/bundle.js
}

print_page_hashes() {
  cat dist/pages/*/.source-hash 2>/dev/null || true
}

# pages.js decides which pages are stale. It is not even started if no source and no page has changed since it last succeeded.
build_pages() {
  # The files of the manual are those of manual-sources.ts.
  default_options=cluster/instances.enabled/employees/replicaset/default_options.lua
  sources="$checksum $(print_checksum web docs examples README.md CHANGELOG.md "$default_options")"
  if [ "$(cat dist/.pages.checksum 2>/dev/null)" = "$sources $(print_page_hashes)" ]; then return; fi
  node dist/tools/build/pages.js && echo "$sources $(print_page_hashes)" >dist/.pages.checksum
}

build_target() {
  case $1 in
    pages) build_pages ;;
    optional-pages) build_pages || true ;;
    bundle) build_if_stale bundled build_bundle ;;
    *)
      echo "Unknown target $1: use pages, optional-pages or bundle" >&2
      exit 2
      ;;
  esac
}

build_if_stale src tsc -p tsconfig.build.json

jobs=
for target in "$@"; do
  build_target "$target" &
  jobs="$jobs $!"
done

status=0
for job in $jobs; do
  wait "$job" || status=$?
done
exit "$status"

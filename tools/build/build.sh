#!/bin/sh
# The one entry of the build, which the scripts of package.json call. It compiles src/ and tools/ into dist/, and then makes the
# targets that it is given. The compiler, the pages and the bundle skip what is up to date.
#
#   pages            the console, GraphiQL and Playground
#   optional-pages   the same, but a page that cannot be built is no error
#   bundle           the program with its libraries, and the public modules with their types
set -eu
cd "$(dirname "$0")/../.."
PATH="$PWD/node_modules/.bin:$PATH"

build_bundle() {
  tsc --ignoreConfig --target es2023 --declaration --outDir dist/api src/extensions/api.ts
  tsc --ignoreConfig --noResolve --noCheck --declaration --emitDeclarationOnly --outDir dist/api src/testing/testing.ts
  tsc -p src/client
  node dist/tools/build/bundle.js
  # Version 0.1.0 had the program at this path.
  echo "import './bundled/employee-gateway.js';" >dist/employee-gateway.js
}

tsc -p tsconfig.build.json
for target in "$@"; do
  case $target in
    pages) node dist/tools/build/pages.js ;;
    optional-pages) node dist/tools/build/pages.js --optional ;;
    bundle) build_bundle ;;
    *)
      echo "Unknown target $target: use pages, optional-pages or bundle" >&2
      exit 2
      ;;
  esac
done

/**
 * The last step of `npm run build`: bundles the program with its libraries into `dist/bundled`. This halves the start time,
 * compared with 700 separate modules.
 */
import { readFileSync } from 'node:fs';
import { rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { rolldown, type Plugin } from 'rolldown';
import { packageRoot } from '../../src/base/package-root.js';
import { Inventory } from './libraries/inventory.js';
import { thinSourceMaps } from './source-maps.js';

const dist = join(packageRoot, 'dist');
const bundled = join(dist, 'bundled');
const program = 'employee-gateway.js';

/** Packages that are not bundled. All others are `devDependencies`: users of the package do not install them. */
const external = [
  // Assigns to undeclared variables, which is an error in an ES module.
  'tarantool-driver',
  // Optional for type-graphql, and unused.
  'class-validator',
];

const alias = {
  // Their default builds contain minified copies of other libraries, of unknown versions.
  glob$: 'glob/raw',
  minimatch$: 'minimatch/raw',
  // In a bundle it does not find Node's SHA-256, and Apollo Server would hash each document in JavaScript.
  '@apollo/utils.createhash': join(dist, 'tools/build/create-hash.js'),
};

async function write(dir: string, files: readonly string[], plugins: readonly Plugin[], isCompact: boolean) {
  await using build = await rolldown({
    input: files.map((file) => join(dist, 'src', file)),
    platform: 'node',
    external,
    resolve: { alias },
    plugins: [sourceMaps, ...plugins],
  });
  // Without white space it loads 10 % faster. Names stay, for stack traces.
  const minify = isCompact && { compress: false, mangle: false };
  await build.write({ dir, sourcemap: true, sourcemapExcludeSources: true, minify });
}

async function bundle(): Promise<void> {
  const inventory = new Inventory();
  const unfinished = join(dist, `.bundled.${process.pid}`);
  try {
    await write(unfinished, [`cli/${program}`, 'testing/test-process.js'], [inventory.createPlugin()], true);
    // It has no libraries. Node prints the whole line of an error that a test does not catch.
    await write(unfinished, ['testing/testing.js'], [], false);
    await inventory.addPackedDependencies();
    await inventory.write(unfinished, 'licenses.md');
    await thinSourceMaps(unfinished);
    await rm(bundled, { recursive: true, force: true });
    await rename(unfinished, bundled);
  } finally {
    await rm(unfinished, { recursive: true, force: true });
  }
}

/** Passes on the source maps of the compiler, so that stack traces have the lines of the sources. */
const sourceMaps: Plugin = {
  name: 'source-maps',
  load: {
    filter: { id: /\/dist\/.*\.js$/ },
    handler(id) {
      if (!id.startsWith(dist)) return null;
      return { code: readFileSync(id, 'utf8'), map: readFileSync(`${id}.map`, 'utf8') };
    },
  },
};

await bundle();

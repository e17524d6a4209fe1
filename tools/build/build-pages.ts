import { readdir, readFile, rename, rm, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Plugin } from 'vite';
import { hashPageScript, buildPageScript } from '../../src/http/pages/page-script.js';
import { compressFolder, type Sizes } from './compress.js';
import { manualSources } from './manual-sources.js';
import { addPlaygroundFiles } from './playground-files.js';
import { sourceHashOf } from './source-hash.js';

/**
 * Each directory of `web/` with an index.html is a page. It is built into `dist/pages/<name>`, from which the gateway serves it,
 * together with a hash of its sources: only changed pages are built again.
 */
export type PageResult =
  | ({ readonly page: string; readonly kind: 'built'; readonly seconds: number } & Sizes)
  | { readonly page: string; readonly kind: 'failed'; readonly problem: string };

interface PageDirectories {
  readonly packageRoot: string;
  readonly pagesDirectory: string;
}

const hashFile = '.source-hash';

/** Pages that do not exist, or whose sources have changed. */
export async function findStalePages(directories: PageDirectories): Promise<readonly string[]> {
  const names = await findPages(directories);
  const isStale = await Promise.all(names.map(async (name) => !(await isFresh(name, directories))));
  return names.filter((_, index) => isStale[index]);
}

/** All pages in `web/`. */
export async function findPages({ packageRoot }: PageDirectories): Promise<readonly string[]> {
  const web = join(packageRoot, 'web');
  const entries = await readdir(web, { withFileTypes: true }).catch(() => []);
  const names = entries.filter((entry) => entry.isDirectory()).map(({ name }) => name);
  const isPage = await Promise.all(names.map((name) => exists(join(web, name, 'index.html'))));
  return names.filter((_, index) => isPage[index]).toSorted();
}

/** Builds one page. The old one is served until the new one is complete. Never rejects. */
export async function buildPage(page: string, directories: PageDirectories): Promise<PageResult> {
  const startedAt = performance.now();
  const unfinished = join(directories.pagesDirectory, `.${page}.${process.pid}`);
  try {
    const hash = await currentHash(page, directories);
    await bundle(page, { ...directories, into: unfinished });
    const sizes = await compressFolder(unfinished);
    await writeFile(join(unfinished, hashFile), hash);
    await replaceFolder(join(directories.pagesDirectory, page), unfinished);
    return { page, kind: 'built', seconds: (performance.now() - startedAt) / 1000, ...sizes };
  } catch (error) {
    return { page, kind: 'failed', problem: error instanceof Error ? error.message : String(error) };
  } finally {
    await rm(unfinished, { recursive: true, force: true });
  }
}

async function bundle(
  page: string,
  { packageRoot, into }: PageDirectories & { into: string },
): Promise<void> {
  // A development dependency, which the package does not need.
  const { build } = await import('vite');
  const { Inventory } = await import('./libraries/inventory.js');
  const inventory = new Inventory();
  await build({
    root: join(packageRoot, 'web', page),
    // All addresses are relative, so that a proxy can serve the gateway under any path: those of the page to its own address, which is
    // beside `pages/`, and those in a file to that file.
    base: './',
    experimental: {
      renderBuiltUrl: (file, { hostType }) =>
        hostType === 'html' ? `./pages/${page}/${file}` : { relative: true },
    },
    plugins: [inlineScript(buildPageScript(page)), inventory.createPlugin()],
    // Warnings concern libraries only; errors are thrown.
    logLevel: 'silent',
    build: {
      outDir: into,
      emptyOutDir: true,
      target: 'es2022',
      // The CSP of the pages allows data: URLs for images and fonts only.
      assetsInlineLimit: 0,
      modulePreload: { polyfill: false },
      chunkSizeWarningLimit: Infinity,
    },
    worker: { format: 'es', plugins: () => [inventory.createPlugin()] },
    // Two copies of one of these libraries reject each other's objects.
    resolve: { dedupe: ['graphql', 'react', 'preact'] },
  });
  if (page === 'playground') inventory.add(await addPlaygroundFiles(into, { packageRoot }));
  if (page === 'console') {
    const { writeManual } = await import('./manual.js');
    await writeManual(join(into, 'assets/manual'), { packageRoot, inventory });
  }
  await inventory.write(into, 'assets/licenses.md');
}

const inlineScript = (script: string): Plugin => ({
  name: 'inline-script',
  transformIndexHtml: () => [{ tag: 'script', children: script, injectTo: 'head-prepend' }],
});

async function isFresh(page: string, directories: PageDirectories): Promise<boolean> {
  const built = await readFile(join(directories.pagesDirectory, page, hashFile), 'utf8').catch(() => null);
  return built !== null && built === (await currentHash(page, directories));
}

/** A page can import its own directory, the files in `web/`, `src/base`, `src/client`, and installed packages. The console has the manual. */
async function currentHash(page: string, { packageRoot }: PageDirectories): Promise<string> {
  const web = join(packageRoot, 'web');
  const entries = await readdir(web, { withFileTypes: true });
  const shared = entries.filter((entry) => entry.isFile()).map(({ name }) => join(web, name));
  const modules = ['src/base', 'src/client'].map((path) => join(packageRoot, path));
  const libraries = ['package-lock.json', 'tools/build/libraries'].map((path) => join(packageRoot, path));
  const sources = [join(web, page), ...shared, ...modules, ...libraries];
  const manual = [...manualSources, 'tools/build/manual.ts', 'tools/build/manual-sections.ts'].map((path) =>
    join(packageRoot, path),
  );
  if (page === 'console') sources.push(...manual);
  return `${await sourceHashOf(sources, packageRoot)} ${hashPageScript(page)}`;
}

/** Between the two steps the page is missing, but it is never incomplete. */
async function replaceFolder(old: string, fresh: string): Promise<void> {
  const discarded = `${fresh}.old`;
  if (await exists(old)) await rename(old, discarded);
  await rename(fresh, old);
  await rm(discarded, { recursive: true, force: true });
}

async function exists(path: string): Promise<boolean> {
  return stat(path).then(
    () => true,
    () => false,
  );
}

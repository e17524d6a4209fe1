import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { cp, mkdir, mkdtemp, readFile, rename, rm, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';

/**
 * The last release of GraphQL Playground, of 2021. As a dependency it would install 446 packages, but its built files need none of
 * them. They are downloaded by version and checksum, and used unchanged.
 */
const playground = {
  name: 'graphql-playground-react',
  version: '1.7.28',
  sha512: 'YPR33Ph9kuKlFOMpc8mKGsL/fOiX0ltgzV1BokXYNsBLtTVQnhdCSKQuZg80CcxWKD8syNuWXDkGZSAdFkwmRg==',
  files: [
    'package/package.json',
    'package/LICENSE',
    'package/build/favicon.png',
    'package/build/static/css/middleware.css',
    'package/build/static/js/middleware.js',
  ],
} as const;

/** Includes the version, because browsers cache the files indefinitely. */
const folderName = `${playground.name}-${playground.version}`;
/** For 6 MB over a slow connection; npm has its own timeout for an unreachable registry. */
const fetchLimitMs = 60_000;

/** Copies the files of GraphQL Playground into the assets of a page. Resolves to the unpacked package; rejects if the download fails. */
export async function addPlaygroundFiles(
  page: string,
  { packageRoot }: { readonly packageRoot: string },
): Promise<string> {
  const kept = join(packageRoot, 'dist/vendor', folderName);
  const manifest = join(kept, 'package.json');
  const isKept = await stat(manifest).then(
    () => true,
    () => false,
  );
  if (!isKept) await fetchFiles(kept);
  await cp(kept, join(page, 'assets', folderName), { recursive: true, filter: (path) => path !== manifest });
  return kept;
}

async function fetchFiles(target: string): Promise<void> {
  const folder = await mkdtemp(join(tmpdir(), 'playground-'));
  try {
    const archive = await fetchPackage(folder);
    const sha512 = createHash('sha512')
      .update(await readFile(archive))
      .digest('base64');
    if (sha512 !== playground.sha512) {
      throw new Error(`${folderName} has the checksum sha512-${sha512}: it is not the published package`);
    }
    const unpacked = `${target}.${process.pid}`;
    await mkdir(unpacked, { recursive: true });
    // Without the directory `package/`.
    const options = ['--strip-components=1', '--no-same-owner', '-C', unpacked];
    await promisify(execFile)('tar', ['-xzf', archive, ...options, ...playground.files]);
    await rm(target, { recursive: true, force: true });
    await rename(unpacked, target);
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

/** Downloads the package without its dependencies, and runs none of its scripts. Resolves to its path. */
async function fetchPackage(folder: string): Promise<string> {
  const { name, version } = playground;
  // From the cache of npm if possible; fails immediately without a network.
  const options = [
    '--ignore-scripts',
    '--prefer-offline',
    '--fetch-retries=0',
    '--fetch-timeout=20000',
    '--silent',
    // Overrides the options of a parent npm, which may be packing this project.
    '--pack-destination=.',
    '--dry-run=false',
  ];
  try {
    await promisify(execFile)('npm', ['pack', `${name}@${version}`, ...options], {
      cwd: folder,
      timeout: fetchLimitMs,
    });
  } catch (error) {
    throw new Error(`npm could not fetch ${name}@${version}`, { cause: error });
  }
  return join(folder, `${name}-${version}.tgz`);
}

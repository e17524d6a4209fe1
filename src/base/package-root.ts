import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

/** The nearest folder above this file with a package.json, with a slash at the end. Works for source, compiled and bundled files. */
export const packageRoot = fileURLToPath(findRoot(new URL('.', import.meta.url)));

/** Returns the path of the config.yaml that this package ships, below the package folder `root`. */
export const getDefaultClusterConfigPath = (root: string): string =>
  join(root, 'cluster/instances.enabled/employees/config.yaml');

let packageVersion: string | undefined;

/** Returns the version in package.json. Reads the file only once, because an upgrade can replace it under a running process. */
export function readPackageVersion(): string {
  if (packageVersion === undefined) {
    const manifest: { version: string } = JSON.parse(readFileSync(join(packageRoot, 'package.json'), 'utf8'));
    packageVersion = manifest.version;
  }
  return packageVersion;
}

function findRoot(folder: URL): URL {
  if (existsSync(new URL('package.json', folder))) return folder;

  const parent = new URL('..', folder);
  const isFileSystemRoot = parent.href === folder.href;
  if (isFileSystemRoot)
    throw new Error(`No folder above ${fileURLToPath(import.meta.url)} has a package.json`);
  return findRoot(parent);
}

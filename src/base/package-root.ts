import { readFileSync } from 'node:fs';
import { findPackageJSON } from 'node:module';
import { dirname, join } from 'node:path';

/** The nearest folder above this file with a package.json, with a slash at the end. Works for source, compiled and bundled files. */
export const packageRoot = `${dirname(findManifest())}/`;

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

function findManifest(): string {
  const path = findPackageJSON(import.meta.url);
  if (path === undefined) throw new Error(`No folder above ${import.meta.filename} has a package.json`);
  return path;
}

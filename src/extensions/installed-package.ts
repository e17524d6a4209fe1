import { readFileSync } from 'node:fs';
import { asObject } from '../base/json.js';

export interface InstalledPackage {
  readonly name: string;
  readonly version: string;
  readonly major: number;
}

/** Returns the package in node_modules that has the file with this URL. Null for any other module, and for a package without a manifest. */
export function readInstalledPackage(url: string): InstalledPackage | null {
  const [folder, name] = /^file:.*\/node_modules\/((?:@[^/]+\/)?[^/]+)\//.exec(url) ?? [];
  if (folder === undefined || name === undefined) return null;
  try {
    const manifest = asObject(JSON.parse(readFileSync(new URL('package.json', folder), 'utf8')));
    const version = String(manifest['version']);
    return { name, version, major: Number.parseInt(version, 10) };
  } catch {
    return null;
  }
}

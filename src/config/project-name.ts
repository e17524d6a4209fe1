import { realpath } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { isObject, parseJson } from '../base/json.js';
import { getDefaultClusterConfigPath, packageRoot } from '../base/package-root.js';
import { readTextFile } from '../base/text-file.js';

/** The name of a project must be short, because it is sent in an HTTP header and shown in one line. */
const maxNameLength = 100;
const maxManifestBytes = 2 ** 20;

/** Matches control characters, and lone halves of surrogate pairs, which cannot be encoded. */
const unprintableCharacters = /[\p{Cc}\p{Cs}]/gu;

/** Resolves to the name in the package.json beside a config.yaml, else to the name of their folder. Never rejects. */
export async function readProjectName(configPath: string): Promise<string> {
  const isBundledExample = configPath === getDefaultClusterConfigPath(packageRoot);
  if (isBundledExample) return 'Employee gateway';

  const folder = dirname(configPath);
  // On a host with systemd, the configured path can be a link into the project.
  const linkTarget = await realpath(configPath).catch(() => configPath);
  const packageName = (await readPackageName(folder)) || (await readPackageName(dirname(linkTarget)));
  const name = packageName || basename(folder) || 'Gateway';
  return name.slice(0, maxNameLength).replaceAll(unprintableCharacters, ' ');
}

/** Resolves to '' unless the folder has a valid package.json with a name. */
async function readPackageName(folder: string): Promise<string> {
  const text = await readTextFile(join(folder, 'package.json'), maxManifestBytes).catch(() => null);
  if (text === null) return '';

  const manifest = parseJson(text);
  if (!isObject(manifest) || typeof manifest['name'] !== 'string') return '';
  return manifest['name'].trim();
}

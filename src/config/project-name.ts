import { basename, dirname, join } from 'node:path';
import { isObject, parseJson } from '../base/json.js';
import { defaultClusterConfigIn, packageRoot } from '../base/package-root.js';
import { readTextFile } from '../base/text-file.js';

/** The name is sent in a header, and shown in one line. */
const maxLength = 100;
const maxManifestBytes = 2 ** 20;

/** The name in the package.json beside a config.yaml, else that of their folder. Never rejects. */
export async function readProjectName(configPath: string): Promise<string> {
  if (configPath === defaultClusterConfigIn(packageRoot)) return 'Employee gateway';
  const folder = dirname(configPath);
  const manifest = await readTextFile(join(folder, 'package.json'), maxManifestBytes).then(
    parseJson,
    () => null,
  );
  const given = isObject(manifest) && typeof manifest['name'] === 'string' ? manifest['name'].trim() : '';
  const name = given || basename(folder) || 'Gateway';
  // Control characters, and halves of surrogate pairs, which cannot be encoded.
  return name.slice(0, maxLength).replaceAll(/[\p{Cc}\p{Cs}]/gu, ' ');
}

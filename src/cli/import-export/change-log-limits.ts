import { readConfigText } from '../../config/cluster-config.js';
import { recordsSettingsOf } from '../../config/former-role.js';
import { findReplicaSets } from '../../config/instances.js';
import { asMap } from '../../config/scopes.js';
import { parseTarantoolYaml } from '../../config/tarantool-yaml.js';

/** How much the change log of one replica set holds. */
export interface ChangeLogLimits {
  readonly maxRows: number;
  readonly maxBytes: number;
}

/** The defaults of changes/retention.lua. */
const defaultMaxRows = 200_000;
const defaultShareOfMemory = 1 / 16;

/** The limits for an instance whose `memtx.memory` is `memoryBytes`. Rejects with ConfigError. */
export async function readChangeLogLimits(
  path: string,
  { name, memoryBytes }: { readonly name: string; readonly memoryBytes: number },
): Promise<ChangeLogLimits> {
  const document = asMap(parseTarantoolYaml(await readConfigText(path)).value);
  const instance = findReplicaSets(document)
    .flatMap(({ instances }) => instances)
    .find((each) => each.name === name);
  const changes = asMap(recordsSettingsOf(instance?.options ?? {})['changes']);
  return {
    maxRows: Number(changes['max_rows'] ?? defaultMaxRows),
    maxBytes: Number(changes['max_bytes'] ?? defaultShareOfMemory * memoryBytes),
  };
}

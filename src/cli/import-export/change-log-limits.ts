import { asObject } from '../../base/json.js';
import { readConfigText } from '../../config/cluster-config.js';
import { getRecordsRoleSettings } from '../../config/records-role.js';
import { findReplicaSets } from '../../config/instances.js';
import { parseTarantoolYaml } from '../../config/tarantool-yaml.js';

/** The capacity of the change log. Beyond it, the oldest entries are dropped. */
export interface ChangeLogLimits {
  readonly maxRows: number;
  readonly maxBytes: number;
}

// These defaults must equal those of the nodes, in changes/retention.lua.
export const defaultMaxRows = 200_000;
export const defaultShareOfMemory = 1 / 16;

/** Reads the limits of one node from config.yaml. `memoryBytes` is the node's `memtx.memory`. Rejects with ConfigError. */
export async function readChangeLogLimits(
  configPath: string,
  node: { readonly name: string; readonly memoryBytes: number },
): Promise<ChangeLogLimits> {
  const configText = await readConfigText(configPath);
  const document = asObject(parseTarantoolYaml(configText).value);
  const instances = findReplicaSets(document).flatMap((replicaSet) => replicaSet.instances);
  const instance = instances.find(({ name }) => name === node.name);

  const roleSettings = getRecordsRoleSettings(instance?.options ?? {});
  const logSettings = asObject(roleSettings['changes']);
  return {
    maxRows: Number(logSettings['max_rows'] ?? defaultMaxRows),
    maxBytes: Number(logSettings['max_bytes'] ?? defaultShareOfMemory * node.memoryBytes),
  };
}

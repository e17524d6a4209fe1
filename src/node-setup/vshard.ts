import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { findReplicaSets } from '../config/instances.js';
import { asMap } from '../config/scopes.js';
import { parseTarantoolYaml } from '../config/tarantool-yaml.js';
import { OperatorError } from '../base/errors.js';
import { asObject } from '../base/json.js';
import type { NodeCommand } from './node-command.js';
import type { TarantoolBinary } from './tarantool-binary.js';

const missingCode = 3;

/** As Tarantool 3 looks for it, and as tarantool2/sharding.lua does. */
const isUsable = {
  tarantool3: "package.search('vshard-ee') or package.search('vshard')",
  tarantool2: "select(2, pcall(require, 'vshard')).is_stand_in",
};

/** True if a config.yaml has `sharding` in any scope, and this Tarantool loads vshard for that, even without `sharding.roles`. */
export const validatesWithVshard = ({ version }: TarantoolBinary, configText: string): boolean =>
  version.localeCompare('3.8', 'en', { numeric: true }) >= 0 &&
  findReplicaSets(asMap(parseTarantoolYaml(configText).value))
    .flatMap(({ instances }) => instances)
    .some(({ options }) => options['sharding'] != null);

/** Checks that a node could be a shard. It would notice only after it has written its data directory. Rejects with OperatorError. */
export async function checkVshard(
  { engine, version, path }: TarantoolBinary,
  {
    cwd,
    environment,
    project = cwd,
  }: Pick<NodeCommand, 'cwd' | 'environment'> & { project?: string | undefined },
): Promise<void> {
  const args = ['-e', `os.exit((${isUsable[engine]}) and 0 or ${missingCode})`];
  // The log of the node explains other failures.
  const isMissing = await promisify(execFile)(path, args, { cwd, env: environment, timeout: 5_000 }).then(
    () => false,
    (error: unknown) => asObject(error)['code'] === missingCode,
  );
  if (!isMissing) return;
  if (engine === 'tarantool3') {
    throw new OperatorError(`Sharding needs the module vshard, which ${path} does not find`, [
      `run "tt rocks install vshard" in ${project}, or add its folder to LUA_PATH`,
    ]);
  }
  throw new OperatorError(`Sharding needs Tarantool 3, but ${path} is ${version}`, [
    'install it (https://www.tarantool.io/en/download/), and set TARANTOOL to its path',
    'or develop with one replica set and no sharding.roles: the spaces can keep their sharding_key',
  ]);
}

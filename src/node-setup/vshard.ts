import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { findReplicaSets } from '../config/instances.js';
import { parseTarantoolYaml } from '../config/tarantool-yaml.js';
import { OperatorError } from '../base/errors.js';
import { asObject } from '../base/json.js';
import type { NodeCommand } from './node-command.js';
import type { TarantoolBinary } from './tarantool-binary.js';

/* Checks, before local nodes start, that Tarantool can load vshard, its Lua module for sharding. */

/** The exit code by which the probe reports that vshard is missing. It differs from the code 1 of other failures. */
const missingExitCode = 3;
const probeTimeoutMs = 5_000;

/** Lua expressions that are truthy if a node would find a usable vshard. */
const probeExpressions = {
  // Tarantool 3 itself looks for these two modules.
  tarantool3: "package.search('vshard-ee') or package.search('vshard')",
  // On Tarantool 2, sharding works only with the fake vshard of our tests, which sets `is_stand_in`: tarantool2/sharding.lua.
  // The second result of `pcall` is the module or an error string. Indexing the string gives nil.
  tarantool2: "select(2, pcall(require, 'vshard')).is_stand_in",
};

/**
 * True if this Tarantool needs vshard just to validate a config.yaml. For version 3, that is the case if any instance
 * has or inherits a `sharding` section, even without `sharding.roles`.
 */
export function validatesWithVshard({ engine }: TarantoolBinary, configText: string): boolean {
  if (engine === 'tarantool2') return false;

  const config = asObject(parseTarantoolYaml(configText).value);
  const instances = findReplicaSets(config).flatMap((replicaSet) => replicaSet.instances);
  return instances.some(({ options }) => options['sharding'] != null);
}

interface ProbeOptions extends Pick<NodeCommand, 'cwd' | 'environment'> {
  /** The folder in which the error advises to install vshard. The default is `cwd`. */
  readonly project?: string | undefined;
}

/**
 * Runs Tarantool in the environment of a node, and rejects with OperatorError if it finds no usable vshard. The node itself
 * would notice the missing module only after it has written its data directory.
 */
export async function checkVshard(
  { engine, version, path }: TarantoolBinary,
  { cwd, environment, project = cwd }: ProbeOptions,
): Promise<void> {
  const script = `os.exit((${probeExpressions[engine]}) and 0 or ${missingExitCode})`;
  const probe = promisify(execFile)(path, ['-e', script], { cwd, env: environment, timeout: probeTimeoutMs });
  const exitCode = await probe.then(
    () => 0,
    (error: unknown) => asObject(error)['code'],
  );
  // Other failures are ignored here, because the log of the node will explain them.
  if (exitCode !== missingExitCode) return;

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

import { join } from 'node:path';
import { bundledProgram } from '../../tools/testkit/bundled-program.js';
import { vshardEnvironment } from '../../tools/testkit/sharded-nodes.js';
import type { TestCluster } from './cluster.js';
import { Launched } from './processes/launched.js';

/** Runs `employee-gateway` with the configuration and the data directory of a cluster. */
export const commandFor = (
  { definition, directory, tarantool }: TestCluster,
  args: readonly string[],
  changes = {},
): Launched =>
  new Launched([process.execPath, bundledProgram, ...args], {
    ...process.env,
    ...vshardEnvironment(tarantool),
    CLUSTER_CONFIG: definition.path,
    DATA_DIR: join(directory, 'data'),
    TMPDIR: directory,
    TARANTOOL: tarantool.path,
    PORT: '0',
    ...changes,
  });

/** Resolves to the output. */
export async function expectExit(command: Launched, code: number): Promise<string> {
  const exit = await command.exit();
  if (exit !== code) throw new Error(`Exit code ${exit} instead of ${code}:\n${command.output}`);
  return command.output;
}

/** Lua: snapshots wait while the global `snapshot_gate` is set. It becomes 'reached'. */
export const delaySnapshots = `
  local snapshot = box.snapshot
  rawset(_G, 'snapshot_gate', 'closed')
  box.snapshot = function()
      box.snapshot, snapshot_gate = snapshot, 'reached'
      while snapshot_gate do require('fiber').sleep(0.01) end
      return snapshot()
  end`;

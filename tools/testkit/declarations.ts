import { compileStoredSources } from '../../src/admin/release/upgrade.js';
import { prepareStepCall, type StepCall } from '../../src/admin/steps/step-protocol.js';
import type { ClusterDefinition } from '../../src/config/cluster-config.js';
import { compileConfig } from '../../src/config/compiled-config.js';
import type { NodeStatus } from '../../src/tarantool/node-status.js';
import { protocolVersion } from '../../src/tarantool/protocol-version.js';

/** Runs a chunk of Lua on a node, and resolves to its result. */
type Evaluate = (node: string, chunk: string) => Promise<unknown>;

/**
 * Stores the declaration of a file on a leader, with no plan and so without the refusals of a release. Resolves to the digest that its
 * followers will report; to undefined for the previous release, whose nodes read their own files.
 */
export async function storeOnLeader(
  leader: NodeStatus,
  { definition, evaluate }: { definition: ClusterDefinition; evaluate: Evaluate },
): Promise<string | undefined> {
  if (leader.protocol < protocolVersion) return undefined;
  const run = async <Result>(call: StepCall<Result>) =>
    call.parseOutput(leader.name, String(await evaluate(leader.name, `return ${call.expression}`)));

  const declaration = await compileConfig(definition);
  if (leader.declaration?.digest === declaration.summary.digest) return declaration.summary.digest;

  const sources = leader.declaration === undefined ? await run(prepareStepCall('upgrade.read')) : [];
  if (sources.length > 0)
    await run(prepareStepCall('upgrade.store', await compileStoredSources(sources, definition)));
  await run(prepareStepCall('release.store', declaration));
  return declaration.summary.digest;
}

import { findLeader } from './direct-connections.js';
import type { PrivateCluster } from './private-cluster.js';
import { nodesOf } from './sharded-nodes.js';
import { waitFor } from './wait-for.js';

interface SchemaWait {
  /** Default: all replica sets of the cluster. */
  readonly replicaSets?: readonly string[];
  /** The time for each replica set, including the election of its leader. */
  readonly timeoutMs?: number;
}

const isSchemaApplied = `return not box.info.ro and require('records.schema.schema').is_ensured()`;

/** Resolves when the leaders have applied their declaration. A leader creates its spaces some time after it is elected. */
export async function waitForSchema(cluster: PrivateCluster, options: SchemaWait = {}): Promise<void> {
  const allReplicaSets = cluster.definition.replicaSets.map(({ name }) => name);
  const { replicaSets = allReplicaSets, timeoutMs = 30_000 } = options;
  for (const replicaSet of replicaSets) {
    const nodes = nodesOf(cluster, replicaSet);
    const hasSchema = async () => {
      if (cluster.awaitsDeclaration(replicaSet)) return false;
      const leader = findLeader(await cluster.truth(nodes), nodes.length);
      return leader !== null && cluster.evaluate(leader, isSchemaApplied);
    };
    await waitFor(`the leader of ${replicaSet} has its schema`, hasSchema, { timeoutMs });
  }
}

import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { parse, stringify } from 'yaml';
import { findFreePorts } from '../../../tools/testkit/free-ports.js';
import { sectionOf } from '../../../tools/testkit/private-config.js';
import { startGateway } from '../../support/gateway.js';
import { needs } from '../../support/needs.js';
import { ShardedCluster } from '../../support/sharded-cluster.js';

const fields = [
  { name: 'id', type: 'unsigned' },
  { name: 'text', type: 'string' },
];

test(
  'a gateway that reaches the leader of no shard writes and reads all shards',
  needs('Tarantool 3'),
  async () => {
    const cluster = await ShardedCluster.prepare({
      spaces: { notes: { fields, sharding_key: ['id'] } },
      nodesPerShard: 2,
    });
    onTestFinished(() => cluster.nodes.stop());
    await cluster.start();
    const config = parse(await readFile(cluster.nodes.definition.path, 'utf8'));
    const closedPorts = await findFreePorts(cluster.shards.length);
    for (const [index, shard] of cluster.shards.entries()) {
      const leader = await cluster.leaderOf(shard);
      const iproto = sectionOf(
        config,
        'groups',
        'group001',
        'replicasets',
        shard,
        'instances',
        leader,
        'iproto',
      );
      // Nothing listens on these ports.
      iproto['advertise'] = { client: `127.0.0.1:${closedPorts[index]}` };
    }
    const path = join(cluster.nodes.directory, 'gateway.yaml');
    await writeFile(path, stringify(config));
    const gateway = await startGateway(cluster.nodes, { CLUSTER_CONFIG: path });
    onTestFinished(() => gateway.stop());

    for (let id = 1; id <= 20; id++)
      await gateway.ask(`mutation { addNote(input: {id: ${id}, text: "a"}) { bookmark } }`);

    expect(await gateway.ask('{ notes { totalCount } }')).toEqual({ notes: { totalCount: 20 } });
    for (const shard of cluster.shards)
      expect(await cluster.evaluate(shard, 'return box.space.notes:count()')).toBeGreaterThan(0);
  },
);

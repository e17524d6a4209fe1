import { expect, onTestFinished, test, vi } from 'vitest';
import { ClusterConnection } from '../../../src/admin/cluster-connection.js';
import { type EvaluateOnNode, NodeSteps } from '../../../src/admin/node-steps.js';
import { systemClock } from '../../../src/base/clock.js';
import { readConfiguration } from '../../../src/config/configuration.js';
import { protocolVersion } from '../../../src/tarantool/protocol-version.js';
import { ChangingShards } from '../../support/fakes/changing-shards.js';
import { FakeReplicaSet } from '../../support/fakes/fake-replica-set.js';
import { FakeTarantool } from '../../support/fakes/fake-tarantool.js';

const { signal } = new AbortController();

test('no step runs on a node of an older protocol', async () => {
  const replicaSet = new FakeReplicaSet(systemClock);
  replicaSet.observeNode('instance001', {}, { protocol: protocolVersion - 1, packageVersion: '0.10.0' });
  const evaluate = vi.fn<EvaluateOnNode>();
  const nodes = new NodeSteps(new ChangingShards({ shard: replicaSet }), { evaluate, signal });

  await expect(nodes.tryOnNode('instance001', 'release.erasures')).rejects.toThrow(
    /instance001 runs version 0.10.0.*upgrade the nodes first/s,
  );
  expect(evaluate).not.toHaveBeenCalled();
});

test.for([
  [32, 'module not found', 'Cannot call instance001: module not found'],
  [42, 'access is denied', 'who needs the role super: access is denied'],
] as const)('only a refused user is told to get the role super: error %i', async ([code, text, message]) => {
  const fake = await FakeTarantool.start();
  onTestFinished(() => fake.stop());
  fake.onCall = (request, peer) => peer.fail(request, code, text);
  const configuration = await readConfiguration({});
  const nodes = configuration.cluster.nodes.map((node) => ({ ...node, host: '127.0.0.1', port: fake.port }));
  const connection = new ClusterConnection({
    ...configuration,
    cluster: { ...configuration.cluster, nodes },
  });

  const evaluate = connection.createEvaluator({ user: 'gateway', password: 'secret' });
  await expect(evaluate('instance001', '1', signal)).rejects.toThrow(message);
});

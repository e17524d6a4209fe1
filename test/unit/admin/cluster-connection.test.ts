import { expect, onTestFinished, test } from 'vitest';
import { ClusterConnection } from '../../../src/admin/cluster-connection.js';
import { readConfiguration } from '../../../src/config/configuration.js';
import { FakeTarantool } from '../../support/fakes/fake-tarantool.js';

const { signal } = new AbortController();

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

import { expect, onTestFinished, test } from 'vitest';
import { callerOf } from '../../support/callers.js';
import { useCluster, withSettings } from '../../support/cluster.js';
import { startGateway } from '../../support/gateway.js';

const cluster = useCluster({
  names: ['a1'],
  adjust: withSettings({ access: { visitors: ['employees:read'] } }),
});

test('with TRUSTED_PROXIES, a client without a token has only the permissions of visitors', async () => {
  const gateway = await startGateway(cluster(), { TRUSTED_PROXIES: '127.0.0.1' });
  onTestFinished(() => gateway.stop());
  const visitor = callerOf(gateway.url);

  expect(await visitor.codesOf('{ employee(id: 1) { name } }')).toEqual([]);
  expect(await visitor.codesOf('{ employee(id: 1) { salary } }')).toEqual(['FORBIDDEN']);
  const removal = 'mutation { removeEmployee(input: { id: 1 }) { __typename } }';
  expect(await visitor.codesOf(removal)).toEqual(['FORBIDDEN']);
  expect((await fetch(`${gateway.url}/schema.graphql`)).ok).toBe(false);
});

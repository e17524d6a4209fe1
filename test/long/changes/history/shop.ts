import { afterAll, beforeAll, expect } from 'vitest';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { run } from '../../../support/adopted.js';
import { startWithTokens, type GatewayWithTokens } from '../../../support/callers.js';
import type { TestCluster } from '../../../support/cluster.js';

export const patience = { timeoutMs: 30_000 };

/** A gateway with tokens, and the commands. `ready` is a query that succeeds when the nodes serve all spaces. */
export function useShop(cluster: () => TestCluster, ready: string) {
  let gateway: GatewayWithTokens;
  const as = (sub: string, ...permissions: readonly string[]) => gateway.as({ sub }, ...permissions);
  /** Resolves to the data of a response without errors. */
  async function send(sub: string, query: string, variables?: object) {
    const { data, errors } = await (await as(sub, 'history:view', 'salaries:read')).post(query, variables);
    expect(errors).toBeUndefined();
    return Object(data);
  }
  beforeAll(async () => {
    gateway = await startWithTokens(cluster(), { REQUEST_TIMEOUT_MS: '30000' });
    const caller = await as('ann', 'history:view');
    await waitFor('the spaces are served', async () => (await caller.codesOf(ready)).length === 0, patience);
  });
  afterAll(() => gateway?.stop());
  return {
    as,
    send,
    command: (line: string) => run(line.split(' '), { CLUSTER_CONFIG: cluster().definition.path }),
  };
}

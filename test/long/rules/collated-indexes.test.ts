import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { parse, stringify } from 'yaml';
import { waitForSchema } from '../../../tools/testkit/wait-for-schema.js';
import { adopt } from '../../support/adopted.js';
import { startWithTokens, type GatewayWithTokens } from '../../support/callers.js';
import { useCluster, withSettings } from '../../support/cluster.js';
import { RealTarantool } from '../../support/node/real-tarantool.js';

/* The index of another program can have a collation that the declaration of its field lacks. A claim must still match exactly. */

const createSpace = `
  local accounts = box.schema.space.create('accounts', {format = {{'id', 'unsigned'}, {'email', 'string'}}})
  accounts:create_index('primary')
  accounts:create_index('email', {parts = {{'email', 'string', collation = 'unicode_ci'}}})
  accounts:insert({1, 'jose@example.com'})`;

const accounts = {
  existing: true,
  is_sync: false,
  read: { email: { claim: 'email' } },
  write: false,
  fields: [
    { name: 'id', type: 'unsigned' },
    { name: 'email', type: 'string', unique: true },
  ],
};

async function expectExactMatches(gateway: GatewayWithTokens): Promise<void> {
  const readAs = async (email: string) => {
    const caller = await gateway.as({ email });
    return caller.post('{ accounts { totalCount nodes { id } } account(id: 1) { id } }');
  };
  expect(await readAs('jose@example.com')).toEqual({
    data: { accounts: { totalCount: 1, nodes: [{ id: '1' }] }, account: { id: '1' } },
  });
  expect(await readAs('jose@exämple.com')).toEqual({
    data: { accounts: { totalCount: 0, nodes: [] }, account: null },
  });
}

const cluster = useCluster({
  names: ['a1'],
  adjust: withSettings({ spaces: { accounts } }),
  expectedErrors: /its owner has not created it/,
});

test('a claim matches exactly beside a collated index', async () => {
  await waitForSchema(cluster());
  await cluster().evaluate('a1', createSpace);
  const gateway = await startWithTokens(cluster());
  onTestFinished(() => gateway.stop());
  await expectExactMatches(gateway);
});

test('a claim matches exactly beside a collated index in select-only mode', async () => {
  const login = { user: 'reader', password: 'reader-secret' };
  const node = await RealTarantool.start(`${createSpace}
    box.schema.user.create('${login.user}', {password = '${login.password}'})
    box.schema.user.grant('${login.user}', 'read', 'universe')`);
  onTestFinished(() => node.stop());

  const config = parse((await adopt([node.port], login)).stdout);
  config.roles_cfg['roles.records'].spaces = { accounts };
  config.credentials = { users: { [login.user]: { password: login.password } } };
  const path = join(cluster().directory, 'select-only.yaml');
  await writeFile(path, stringify(config));
  const environment = { CLUSTER_CONFIG: path, TARANTOOL_USER: login.user };
  const gateway = await startWithTokens(cluster(), environment);
  onTestFinished(() => gateway.stop());
  await expectExactMatches(gateway);
});

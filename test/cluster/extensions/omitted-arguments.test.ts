import { afterAll, beforeAll, expect, test } from 'vitest';
import { writeOperations } from '../../../tools/testkit/private-config.js';
import { waitForSchema } from '../../../tools/testkit/wait-for-schema.js';
import { useCluster, withSettings } from '../../support/cluster.js';
import { startGateway, type TestGateway } from '../../support/gateway.js';

const spaces = {
  profiles: {
    fields: [
      { name: 'id', type: 'unsigned' },
      { name: 'bio', type: 'string', is_nullable: true },
      { name: 'phone', type: 'string', is_nullable: true },
    ],
    rows: [[1, 'old', '123']],
  },
};

const operations = `
import { mutation, t } from 'employee-gateway';

const args = { bio: t.optional(t.string), phone: t.optional(t.string) };
const define = (declaredArgs, write) =>
  mutation({ args: declaredArgs, returns: t.row('profiles'), writes: ['profiles'] }, async (given, db) => {
    await write(given, db.profiles);
    return db.profiles.get(1);
  });

export const spread = define(args, (given, profiles) => profiles.update(1, given));
export const named = define(args, ({ bio, phone }, profiles) => profiles.update(1, { bio, phone }));
export const upserted = define(args, ({ bio, phone }, profiles) => profiles.upsert({ id: 1, bio, phone }));
export const nested = define({ input: t.input('Edit', args) }, ({ input }, profiles) => profiles.update(1, input));
`;

const cluster = useCluster({ names: ['a1'], adjust: withSettings({ spaces }) });
let gateway: TestGateway;

beforeAll(async () => {
  await writeOperations(cluster().definition.path, operations);
  await waitForSchema(cluster());
  gateway = await startGateway(cluster());
});
afterAll(() => gateway?.stop());

test.each(['spread', 'named', 'upserted', 'nested'])('only null erases a field: %s', async (name) => {
  const args = name === 'nested' ? 'input: { bio: "new", phone: $phone }' : 'bio: "new", phone: $phone';
  const edit = (variables: object) =>
    gateway.ask(`mutation ($phone: String) { edit: ${name}(${args}) { phone } }`, variables);
  expect(await edit({ phone: '456' })).toEqual({ edit: { phone: '456' } });
  expect(await edit({})).toEqual({ edit: { phone: '456' } });
  expect(await edit({ phone: null })).toEqual({ edit: { phone: null } });
});

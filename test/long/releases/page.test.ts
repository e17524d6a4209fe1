import { readFile, rename, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { parse } from 'yaml';
import { packageRoot } from '../../../src/base/package-root.js';
import { writeOperations } from '../../../tools/testkit/private-config.js';
import { run } from '../../support/adopted.js';
import { callerOf, configWith, startWithTokens, type Caller } from '../../support/callers.js';
import { useCluster, withSettings } from '../../support/cluster.js';
import { GatewayProcess } from '../../support/processes/gateway-process.js';
import { waitForLinks } from '../../support/replication.js';

/* docs/releases.md, with the real commands and gateways. Each test continues the one before. */

const page = await readFile(join(packageRoot, 'docs/releases.md'), 'utf8');
const blocks = [...page.matchAll(/```yaml\n([^]*?)```/g)].map(([, text = '']) => parse(text));
const [{ spaces: before }, addedFields, { spaces: after }] = blocks;
const outputOf = (command: string) =>
  page
    .split(`$ npx employee-gateway ${command}\n`)[1]
    ?.split('```')[0]
    ?.replace('/srv/bank/config.yaml', cluster().definition.path);

const cluster = useCluster({ adjust: withSettings({ spaces: before }) });
let gateway: GatewayProcess;
let client: Caller;
beforeAll(async () => {
  gateway = await GatewayProcess.start(cluster().definition.path);
  client = callerOf(gateway.url);
});
afterAll(() => gateway.end('SIGKILL'));

const command = (...args: readonly string[]) => run(args, { CLUSTER_CONFIG: cluster().definition.path });
const putOnHosts = (spaces: object, others: object = {}) =>
  cluster().reconfigure((config) => withSettings({ spaces })(Object.assign(config, others)));
const succeeds = (pattern: RegExp) => ({ code: 0, output: expect.stringMatching(pattern) });
const fails = (pattern: RegExp) => ({ code: 1, output: expect.stringMatching(pattern) });
const onLeader = async (chunk: string) => cluster().evaluate(await cluster().waitForLeader(), chunk);
const addBob = `mutation { addClient(input: { name: "Bob", fax: "556", code: "B2", credit: 5, status: "LOST" }) { client { id } } }`;
const updateAnn = (field: string) =>
  `mutation { updateClient(input: { id: 1, ${field}: "Anna", idempotencyKey: "first" }) { client { ${field} } } }`;

test('the plan for one added field is the one that the page shows for release', async () => {
  await putOnHosts({ clients: { ...before.clients, fields: [...before.clients.fields, ...addedFields] } });
  const output = outputOf('release')?.replace(/Released \w+/, 'Ready for employee-gateway release');
  expect(await command('plan')).toEqual({ code: 0, output });
});

test('plan names the rows that are in the way, and release changes nothing then', async () => {
  expect(await client.codesOf(addBob)).toEqual([]);
  await putOnHosts(after);
  expect(await command('plan')).toEqual(fails(/In the way\n.*status.* 2\b/));
  expect(await command('release')).toEqual(fails(/Nothing was released/));
  expect(await client.codesOf('mutation { removeClient(input: { id: 2 }) { __typename } }')).toEqual([]);
});

test('plan refuses an option that Tarantool does not have', async () => {
  await putOnHosts(after, { memtx: { memroy: 1 } });
  const result = await command('plan');
  expect(result).toEqual(fails(/memtx.memroy .* did you mean/));
  expect(result.output.match(/memroy/g)).toHaveLength(1);
  await putOnHosts(after);
});

/** The lines for which the page has an ellipsis. */
const omittedBreaks = `\
Field ClientFilter.credit changed type from IntFilter to DecimalFilter.
Field ClientFilter.status changed type from StringFilter to ClientStatusFilter.
Enum value ClientOrderField.FAX was removed.
Field AddClientInput.fax was removed.
Field AddClientInput.credit changed type from Int! to Decimal!.
Field AddClientInput.status changed type from String! to ClientStatus.
Field NewClientInput.fax was removed.
Field NewClientInput.credit changed type from Int! to Decimal!.
Field NewClientInput.status changed type from String! to ClientStatus.
Field UpdateClientInput.fax was removed.
Field UpdateClientInput.credit changed type from Int to Decimal.
Field UpdateClientInput.status changed type from String to ClientStatus.
Field ExpectedClientInput.fax was removed.
Field ExpectedClientInput.credit changed type from Int to Decimal.
Field ExpectedClientInput.status changed type from String to ClientStatus.
Field UpdateClientsItem.fax was removed.
Field UpdateClientsItem.credit changed type from Int to Decimal.
Field UpdateClientsItem.status changed type from String to ClientStatus.
Field IncrementClientInput.credit changed type from Int to Decimal.
Field UpsertClientInput.fax was removed.
Field UpsertClientInput.credit changed type from Int! to Decimal!.
Field UpsertClientInput.status changed type from String! to ClientStatus.
Field UpsertClientsItem.fax was removed.
Field UpsertClientsItem.credit changed type from Int! to Decimal!.
Field UpsertClientsItem.status changed type from String! to ClientStatus.
Enum value ClientUniqueKey.CODE was removed.
Enum value ClientGroupField.FAX was removed.
Enum value ClientOrderedField.FAX was removed.
Enum value ClientOrderedField.STATUS was removed.
Field ClientExtremes.fax was removed.
Field ClientExtremes.status was removed.
Field ClientExtremes.credit changed type from Int to Decimal.
Field ClientGroupKey.fax was removed.
Field ClientGroupKey.credit changed type from Int to Decimal.
Field ClientGroupKey.status changed type from String to ClientStatus.
Field ClientSums.credit changed type from BigInt to Decimal.
Field ClientAverages.credit changed type from Float to Decimal.
Field ClientVersion.fax was removed.
Field ClientVersion.credit changed type from Int to Decimal.
`;

test('plan prints what the page shows', async () => {
  const output = outputOf('plan')?.replace('  …\n', omittedBreaks.replaceAll(/^(?=.)/gm, '  '));
  expect(await command('plan')).toEqual({ code: 0, output });
  expect(await command('plan', '--positions')).toEqual({ code: 0, output: outputOf('plan --positions') });
});

test('after the release both names work, and a retry, a cursor and a subscription go on', async () => {
  const start = Object(await client.post('{ clients { changesCursor } }')).data.clients.changesCursor;
  const subscription = client.subscribe(
    `subscription { clientChanged(after: "${start}") { client { name } } }`,
  );
  await client.post(updateAnn('name'));
  await client.post('mutation { updateClient(input: { id: 1, name: "Anne" }) { __typename } }');
  const { data } = await client.post('{ clients(orderBy: { field: NAME }) { pageInfo { endCursor } } }');
  const cursor = JSON.stringify(Object(data).clients.pageInfo.endCursor);

  expect(await command('release')).toEqual(succeeds(/Released \w+\n$/));

  await client.post(
    'mutation { addCustomer(input: { fullName: "Cleo", code: "A1", credit: "0.5" }) { __typename } }',
  );
  expect(
    await client.post(
      `{ customers(orderBy: { field: FULL_NAME }, after: ${cursor}) { nodes { name credit status email } } }`,
    ),
  ).toEqual({
    data: { customers: { nodes: [{ name: 'Cleo', credit: '0.5', status: 'ACTIVE', email: null }] } },
  });
  expect(await client.post(updateAnn('fullName'))).toEqual({
    data: { updateClient: { client: { fullName: 'Anna' } } },
  });
  expect(await client.post('{ client(id: 1) { name credit } }')).toEqual({
    data: { client: { name: 'Anne', credit: '100' } },
  });
  await expect
    .poll(() => subscription.events)
    .toEqual(['Anna', 'Anne', 'Cleo'].map((name) => ({ client: { name } })));
  await subscription.stop();
  expect(await onLeader('return box.space.clients:get(1):totable()')).toEqual([
    1,
    'Anne',
    null,
    'A1',
    100,
    'ACTIVE',
  ]);
  expect(await command('check')).toEqual(succeeds(/ok +release/));
});

test('permissions for the former space hold', async () => {
  const tokens = await startWithTokens(cluster(), { JWT_ROLE_PERMISSIONS: 'clerk=clients:read' });
  const clerk = await tokens.as({}, 'clerk');
  expect(await clerk.codesOf('{ customer(id: 1) { id } }')).toEqual([]);
  expect(await clerk.codesOf('mutation { removeCustomer(input: { id: 1 }) { __typename } }')).toEqual([
    'FORBIDDEN',
  ]);
  await tokens.stop();
});

const writeAnswer = (value: number) =>
  writeOperations(
    cluster().definition.path,
    `import { query, t } from 'employee-gateway'; export const answer = query({ returns: t.int }, () => ${value});`,
  );

test('operations are released without a change of the spaces, and by SIGHUP', async () => {
  await writeAnswer(1);
  expect(await command('release')).toEqual(succeeds(/Nothing that is stored changes/));
  await expect.poll(() => client.post('{ answer }'), { timeout: 5_000 }).toEqual({ data: { answer: 1 } });
  await writeAnswer(2);
  gateway.signal('SIGHUP');
  await expect.poll(() => client.post('{ answer }'), { timeout: 5_000 }).toEqual({ data: { answer: 2 } });
});

test('nothing is erased while a gateway has the former file; then it follows by itself', async () => {
  const path = await configWith(cluster(), after);
  const late = await GatewayProcess.start(path);
  const { fields } = after.customers;
  const next = { customers: { fields: fields.slice(0, -1), removed: ['code'] } };
  const leader = await cluster().waitForLeader();
  await cluster().kill(leader);
  await putOnHosts(next);
  expect(await command('release', '--timeout', '10')).toEqual(
    fails(/is unreachable[^]*Gateways still have[^]*Not done yet: .*erase/),
  );
  await cluster().restart(leader);
  await waitForLinks(cluster());
  expect(await callerOf(late.url).post('{ client(id: 1) { code } }')).toEqual({
    data: { client: { code: 'A1' } },
  });
  expect(await client.codesOf('{ client(id: 1) { id } }')).toEqual(['GRAPHQL_VALIDATION_FAILED']);

  await writeFile(`${path}.new`, await readFile(cluster().definition.path));
  await rename(`${path}.new`, path);
  await expect
    .poll(() => onLeader('return box.space.clients:get(1)[4] == nil'), { timeout: 15_000 })
    .toBe(true);
  await late.end('SIGKILL');
});

/** As the last test has left it, with changes by the names of the fields. */
const declare = (changes: object) => ({
  customers: {
    fields: after.customers.fields
      .slice(0, -1)
      .map((field: { name: string }) => ({ ...field, ...Object(changes)[field.name] })),
  },
});

test('a type and a default change, and change back, beside a gateway that keeps its file', async () => {
  const late = await GatewayProcess.start(await configWith(cluster(), declare({})));
  await putOnHosts(
    declare({
      credit: { name: 'limit', renamed_from: 'credit', type: 'number' },
      status: { default: 'CLOSED' },
    }),
  );
  expect(await command('release', '--timeout', '10', '--confirm-type', 'customers.limit')).toEqual(
    fails(/in part/),
  );
  expect(await client.post('{ customer(id: 1) { credit limit } }')).toEqual({
    data: { customer: { credit: 100, limit: 100 } },
  });
  await putOnHosts(declare({}));
  expect(await command('release', '--confirm-type', 'customers.credit')).toEqual(
    succeeds(/rename limit to credit[^]*Released/),
  );
  await late.end('SIGKILL');
});

test('a rollback is a release of the former file, as far as the rows fit it', async () => {
  await putOnHosts(before);
  expect(await command('plan')).toEqual(fails(/credit of .* cannot become unsigned without loss/));
  await client.post('mutation { updateCustomer(input: { id: 3, credit: 1 }) { __typename } }');
  const fields = before.clients.fields.map((field: { name: string }) =>
    ['fax', 'code'].includes(field.name) ? { ...field, is_nullable: true } : field,
  );
  await putOnHosts({ clients: { fields } });
  expect(await command('release', '--confirm-type', 'clients.credit')).toEqual(succeeds(/Released/));
  expect(await client.post('{ clients { nodes { name fax credit } } }')).toEqual({
    data: {
      clients: {
        nodes: [
          { name: 'Anne', fax: null, credit: 100 },
          { name: 'Cleo', fax: null, credit: 1 },
        ],
      },
    },
  });
});

import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { useCluster } from '../support/cluster.js';
import { type TestGateway, startGateway } from '../support/gateway.js';
import { waitForLinks } from '../support/replication.js';
import { readReleased, withConfigOf } from './releases.js';

/** Settings of the role `roles.employees`, which is `roles.records` with the space `employees`: cluster/.../roles/employees.lua. */
const deprecatedRoleSettings: Readonly<Record<string, string>> = {
  keep_outcomes_for: 'idempotency_ttl',
  keep_outcomes_at_most: 'idempotency_max_records',
};

/** Functions of the nodes, which the privileges in `config.yaml` can name: cluster/.../compat/version_0_2.lua. */
const deprecatedFunctions: Readonly<Record<string, string>> = {
  'employees.get': 'records.get',
  'employees.page': 'records.pages',
  'employees.count': 'records.count',
  'employees.write': 'records.write',
  'employees.diagnosis': 'records.diagnosis',
};

/* The config.yaml of version 0.1.0: the role roles.employees without settings, and functions that have other names today. */

const cluster = useCluster({ adjust: withConfigOf('0.1.0', 'tarantool3') });
let leader: string;

beforeAll(async () => {
  leader = await cluster().waitForLeader();
});

describe("today's gateway", () => {
  let gateway: TestGateway;
  beforeAll(async () => {
    gateway = await startGateway(cluster());
  });
  afterAll(() => gateway.stop());

  test('reads, writes and transfers leadership', async () => {
    expect(await gateway.ask('{ employees { totalCount nodes { id name position salary } } }')).toEqual({
      employees: {
        totalCount: 2,
        nodes: [
          { id: '1', name: 'John Doe', position: 'Manager', salary: 5000 },
          { id: '2', name: 'Jane Smith', position: 'Developer', salary: 4000 },
        ],
      },
    });
    const input = { name: 'Ada', position: 'Engineer', salary: 1 };
    const add = 'mutation ($input: AddEmployeeInput!) { addEmployee(input: $input) { employee { id } } }';
    expect(await gateway.ask(add, { input })).toEqual({ addEmployee: { employee: { id: '3' } } });
    const to = cluster().names.find((name) => name !== leader);
    const transfer = 'mutation ($to: String!) { transferLeadership(to: $to) { leader { name } } }';
    expect(await gateway.ask(transfer, { to })).toEqual({ transferLeadership: { leader: { name: to } } });
  });
});

test('its users can call the renamed functions, also after the configuration is reloaded', async () => {
  for (const name of cluster().names) await cluster().evaluate(name, "require('config'):reload()");
  const diagnosis = await cluster().call(await cluster().waitForLeader(), 'records.diagnosis');
  for (const name of Object.entries(deprecatedFunctions).flat())
    expect(diagnosis).toMatchObject({ rights: expect.arrayContaining([expect.objectContaining({ name })]) });
});

/** Has the former role validate its settings, and resolves to what it gives to roles.records. */
const translate = (settings: object) =>
  cluster().evaluate(
    leader,
    `local records, translated = require('roles.records')
     local validate = records.validate
     records.validate = function(config) translated = config end
     local done, problem = pcall(require('roles.employees').validate, ...)
     records.validate = validate
     return done and translated or problem`,
    settings,
  );

test('the former role declares employees as the config.yaml of 0.3.0 does', async () => {
  const { roles_cfg } = parse(readReleased('0.3.0', 'tarantool3', 'config.yaml'));
  const { employees } = roles_cfg['roles.records'].spaces;
  expect(await translate({})).toEqual({ spaces: { employees } });
});

test('the former role has the settings of both of its versions, and no others', async () => {
  for (const [deprecated, name] of Object.entries(deprecatedRoleSettings)) {
    expect(await translate({ [deprecated]: 60 })).toMatchObject({ [name]: 60 });
    expect(await translate({ [name]: 60 })).toMatchObject({ [name]: 60 });
  }
  expect(await translate({ spaces: {} })).toMatch(
    /^roles_cfg\["roles.employees"\].spaces: is unknown; rename/,
  );
});

test('the former role and roles.records exclude each other', async () => {
  const apply = "local _, problem = pcall(require('roles.records').apply, ...) return problem";
  expect(await cluster().evaluate(leader, apply, {})).toContain('remove it from `roles`');
});

test('the nodes change to roles.records one by one, and keep the data', async () => {
  const rows = (name: string) =>
    cluster().call(name, 'records.get', { space: 'employees', ids: [1, 2] }, { consistency: 'any' });
  const before = await rows(leader);
  await cluster().reconfigure(() => undefined);
  for (const name of cluster().names) {
    await cluster().kill(name, 'SIGTERM');
    await cluster().restart(name);
    await waitForLinks(cluster());
    expect(await rows(name)).toEqual(before);
  }
  expect(
    await cluster().evaluate(await cluster().waitForLeader(), 'return records.diagnosis().schema.problems'),
  ).toEqual([]);
});

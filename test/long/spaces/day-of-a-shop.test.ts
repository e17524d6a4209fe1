import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { findFreePorts } from '../../../tools/testkit/free-ports.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { adopt, ask, run, withRelations } from '../../support/adopted.js';
import { follow, summaryOf } from '../../support/changes.js';
import { needs } from '../../support/needs.js';
import { GatewayProcess } from '../../support/processes/gateway-process.js';
import type { Launched } from '../../support/processes/launched.js';
import { findTestTarantool } from '../../support/tarantool.js';
import { names, Shop } from './shop.js';

const tarantool = await findTestTarantool();
const login = { user: 'till', password: 'till-secret' };
let shop: Shop;
let gateway: GatewayProcess;
let application: Launched;
let printed: { stdout: string; stderr: string };

const sold = (): number[] => [...application.output.matchAll(/^sold (\d+)\n/gm)].map(([, id]) => Number(id));
const failures = (): string[] => application.output.match(/^failed.*/gm) ?? [];
const printedLines = (pattern: RegExp): string => printed.stderr.match(pattern)?.join(' ') ?? 'not printed';
const leader = async (): Promise<string> =>
  (await ask(gateway, '{ customers { answeredBy } }')).data.customers.answeredBy;

async function waitForSales(): Promise<void> {
  const { length } = sold();
  await waitFor('the application writes', () => sold().length > length + 50, { timeoutMs: 30_000 });
}

async function restart(name: string): Promise<void> {
  await shop.stop(name, 'SIGTERM');
  await shop.start(name, printedLines(/\/.*\?\.lua;/g));
  const follows = `require('fun').all(function(peer) return peer.id == box.info.id or peer.downstream.status == 'follow' end, box.info.replication)`;
  await waitFor(`the peers follow ${name}`, () => shop.console(name, follows));
  await waitForSales();
}

async function expectInvoice(): Promise<void> {
  const query =
    '{ invoices(filter: {due: {gt: "2029-12-31T23:00:00.000000004Z"}}) { nodes { id sum due seal customer { mail } } } }';
  const invoice = {
    id: 'A:1',
    sum: '7.50',
    due: '2029-12-31T23:00:00.000000005Z',
    seal: 'aGk=',
    customer: { mail: 'eva@example.org' },
  };
  expect(await ask(gateway, query)).toEqual({ data: { invoices: { nodes: [invoice] } } });
}

const addCustomer = (mail: string) =>
  ask(gateway, `mutation { addCustomer(input: {mail: "${mail}"}) { customer { mail } } }`);

describe('a shop with failover: manual', needs('Tarantool 3'), () => {
  beforeAll(async () => {
    shop = new Shop(tarantool.path, await findFreePorts(3));
    await shop.open('south');
  });
  afterAll(() => Promise.all([gateway?.end('SIGKILL'), shop.close()]));

  test('is read with the printed config.yaml, and nothing is written', async () => {
    const before = await shop.console('south', 'box.info.signature');
    printed = await adopt(shop.ports, login);
    const path = join(shop.folder, 'gateway.yaml');
    await writeFile(path, withRelations(printed.stdout));
    gateway = await GatewayProcess.start(path, { TARANTOOL_PASSWORD: login.password });
    await expectInvoice();
    const transfer = await ask(gateway, 'mutation { transferLeadership(to: "west") { __typename } }');
    expect(transfer.errors).toMatchObject([{ extensions: { code: 'NOT_AVAILABLE' } }]);
    expect(await shop.console('south', 'box.info.signature')).toBe(before);
  });

  test('is read from its new master', async () => {
    expect(await leader()).toBe('south');
    await shop.configure({ leader: 'north' });
    for (const name of names.toReversed()) await shop.console(name, "require('config'):reload()");
    expect(await leader()).toBe('north');
  });

  test('changes to elections by the printed steps, and no write of its application fails', async () => {
    application = shop.startApplication();
    await waitForSales();
    expect(await shop.console('north', printedLines(/dofile.*lead\(\)/g))).toBe('north is the leader');
    await shop.console('north', printedLines(/box\.space.*is_sync.*/g));
    const resign = () => shop.console('north', printedLines(/dofile.*resign\(\)/g));
    await expect(resign()).rejects.toThrow('restart it with failover: election first');
    const additions = printedLines(/^ +roles:[^]*?(?=^\d)/gm)
      .replace('<your roles>, ', '')
      .replace('<the user of replication>', 'copier');
    const { roles_cfg } = parse(withRelations(printed.stdout).replaceAll('is_sync: false', ''));
    await shop.configure({ ...parse(additions), roles_cfg });
    await restart('south');
    await restart('west');
    expect(await resign()).toMatch(/^(south|west) is the leader/);
    await restart('north');
    await expectInvoice();
    expect(failures()).toEqual([]);
  });

  test('has writes and changes through the gateway, also after its leader is killed', async () => {
    await gateway.end('SIGKILL');
    gateway = await GatewayProcess.start(shop.configPath);
    const customers = await follow([gateway], { one: 'customer', fields: 'id mail' });
    await expectInvoice();
    expect((await run(['check'], { CLUSTER_CONFIG: shop.configPath })).output).toContain('Passed');
    expect((await run(['start'], { CLUSTER_CONFIG: shop.configPath })).output).toContain('runs elsewhere');
    expect(await addCustomer('max@example.org')).not.toHaveProperty('errors');
    expect((await addCustomer('eva@example.org')).errors).toMatchObject([
      { extensions: { code: 'CUSTOMER_EXISTS' } },
    ]);
    expect(failures()).toEqual([]);

    await shop.stop(await leader(), 'SIGKILL');
    expect(await addCustomer('ida@example.org')).not.toHaveProperty('errors');
    expect(summaryOf(await customers.expectComplete())).toMatch(/^ADDED 2, ADDED \d$/);
  });

  test('has lost no acknowledged write', async () => {
    await waitForSales();
    await shop.stop('application', 'SIGKILL');
    const ids = "table.concat(box.space.sales:pairs():map(function(sale) return sale[1] end):totable(), ',')";
    const stored = new Set(
      String(await shop.console(await leader(), ids))
        .split(',')
        .map(Number),
    );
    expect(sold().filter((id) => !stored.has(id))).toEqual([]);
  });
});

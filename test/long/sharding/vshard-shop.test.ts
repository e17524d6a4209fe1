import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { findFreePorts } from '../../../tools/testkit/free-ports.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { adopt, ask, run } from '../../support/adopted.js';
import { needs } from '../../support/needs.js';
import { GatewayProcess } from '../../support/processes/gateway-process.js';
import { findTestTarantool } from '../../support/tarantool.js';
import { login, masters, names, VshardShop } from './vshard-shop.js';

const tarantool = await findTestTarantool();
let shop: VshardShop;
let gateway: GatewayProcess;
let printed: { stdout: string; stderr: string };
let count = 0;

const printedLines = (pattern: RegExp): string => printed.stderr.match(pattern)?.join(' ') ?? 'not printed';

async function sellByRouter(more: number): Promise<void> {
  await shop.console('router', `for id = ${count + 1}, ${count + more} do route(id, 'replace', 9) end`);
  count += more;
}

async function expectAllSales(): Promise<void> {
  const nodes = Array.from({ length: 200 }, (_, at) => ({ id: String(at + 1) }));
  const query = `{ sale(id: ${count}) { id } sales(first: 200) { totalCount nodes { id } } }`;
  expect(await ask(gateway, query)).toEqual({
    data: { sale: { id: String(count) }, sales: { totalCount: count, nodes } },
  });
}

async function restart(name: string): Promise<void> {
  await shop.stop(name, 'SIGTERM');
  await shop.start(name, printedLines(/\/.*\?\.lua;/g));
  const follows = `require('fun').all(function(peer) return peer.id == box.info.id or peer.downstream.status == 'follow' end, box.info.replication)`;
  await waitFor(`the peers follow ${name}`, () => shop.console(name, follows));
  await sellByRouter(20);
}

describe('a shop with vshard', needs('vshard'), () => {
  beforeAll(async () => {
    shop = new VshardShop(tarantool.path, await findFreePorts(names.length));
    await shop.open();
    await sellByRouter(500);
  });
  afterAll(() => Promise.all([gateway?.end('SIGKILL'), shop.close()]));

  test('is read with the printed config.yaml, also while buckets move', async () => {
    printed = await adopt(shop.ports, login);
    const path = join(shop.folder, 'gateway.yaml');
    await writeFile(path, printed.stdout);
    gateway = await GatewayProcess.start(path, { TARANTOOL_PASSWORD: login.password });
    const send = `for _, row in ipairs(box.space.sales:select({}, {limit = 10})) do assert(vshard.storage.bucket_send(row.bucket_id, 'shard-b')) end`;
    await shop.console(
      'a1',
      `vshard.consts.BUCKET_SENT_GARBAGE_DELAY = 0 require('fiber').new(function() ${send} end)`,
    );
    do await expectAllSales();
    while ((await shop.console('a1', 'box.space._bucket:len()')) !== 1490);
  });

  test('gets the role by the printed steps, and its router writes after each', async () => {
    for (const master of masters) {
      await shop.console(master, printedLines(/dofile.*lead\(\)/g));
      await shop.console(master, printedLines(/box\.space.*is_sync.*/g));
    }
    const additions = printedLines(/^ +roles:[^]*?(?=^\d)/gm)
      .replace('<your roles>, ', '')
      .replace('<the user of replication>', 'copier');
    const { roles_cfg } = parse(printed.stdout.replaceAll('is_sync: false', ''));
    await shop.configure({ ...parse(additions), roles_cfg });
    for (const name of ['a2', 'a3', 'b2', 'b3']) await restart(name);
    for (const master of masters) {
      await shop.console(master, printedLines(/dofile.*resign\(\)/g));
      await sellByRouter(20);
      await restart(master);
    }
    await gateway.end('SIGKILL');
    gateway = await GatewayProcess.start(shop.configPath);
    await expectAllSales();
    expect((await run(['check'], { CLUSTER_CONFIG: shop.configPath })).output).toContain('Passed');
  });

  test('has a router and a gateway that find the rows of each other', async () => {
    for (let id = 5001; id <= 5030; id++) {
      const add = `mutation { addSale(input: {id: ${id}, total: 1}) { bookmark } }`;
      expect(await ask(gateway, add)).not.toHaveProperty('errors');
      expect(await shop.console('router', `route(${id}, 'get')`)).toBe(1);
      await shop.console('router', `route(${id}, 'replace', 2)`);
      const update = `mutation { updateSale(input: {id: ${id}, total: 3, expected: {total: 2}}) { bookmark } }`;
      expect(await ask(gateway, update)).not.toHaveProperty('errors');
      expect(await shop.console('router', `route(${id}, 'delete')`)).toBe(3);
    }
    await expectAllSales();
  });
});

import { afterAll, beforeAll, expect, test } from 'vitest';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { useCluster, withSettings } from '../../../support/cluster.js';
import { callsTo, fieldsOf } from '../../../support/existing-spaces.js';
import { type TestGateway, startGateway } from '../../../support/gateway.js';

/* A filled space gets a collation and loses it, while a client reads and writes. The tests build on each other. */

const byBytes = ['Anna', 'Dahl', 'anna', 'braun', 'Çelik'];
const collated = ['Anna', 'anna', 'braun', 'Çelik', 'Dahl'];
const declare = (more: object) =>
  withSettings({
    spaces: {
      users: {
        fields: fieldsOf('id:unsigned name:string visits:unsigned?', { name: { unique: true, ...more } }),
      },
    },
  });

const cluster = useCluster({ adjust: declare({}) });
const on = (node: string) => callsTo(cluster, () => node);
let gateway: TestGateway;
let [first, second, third] = ['', '', ''];

const add = (name: string) => gateway.ask(`mutation { addUser(input: {name: "${name}"}) { bookmark } }`);

beforeAll(async () => {
  gateway = await startGateway(cluster());
  first = await cluster().waitForLeader();
  [second = '', third = ''] = cluster().names.filter((name) => name !== first);
  for (const name of byBytes) await add(name);
});
afterAll(() => gateway?.stop());

/** Resolves to the lists that a client has seen before, during and after the change, without repetitions. */
async function listsDuring(change: () => Promise<void>): Promise<readonly (readonly string[])[]> {
  const lists: string[][] = [];
  async function visit(): Promise<void> {
    await gateway.ask('mutation { updateUser(input: {id: 2, visits: 1}) { bookmark } }');
    const { users } = Object(await gateway.ask('{ users(orderBy: {field: NAME}) { nodes { name } } }'));
    const names = users.nodes.map(({ name }: { name: string }) => name);
    if (String(names) !== String(lists.at(-1))) lists.push(names);
  }
  const done = new AbortController();
  async function keepVisiting(): Promise<void> {
    while (!done.signal.aborted) await visit();
  }
  await visit();
  await Promise.all([keepVisiting(), change().finally(() => done.abort())]);
  await visit();
  return lists;
}

const waitForOrder = (node: string, names: readonly string[]) =>
  waitFor(`${node} lists ${names.join()}`, async () => {
    const { rows } = await on(node).page({ space: 'users', order: 'name' });
    return String(rows?.map(([, name]: string[]) => name)) === String(names);
  });

const waitForProblem = (node: string, text: string) =>
  waitFor(text, async () => (await on(node).problems()).some((problem) => problem.includes(text)));

async function restart(node: string): Promise<void> {
  await cluster().kill(node, 'SIGTERM');
  await cluster().restart(node);
}

const transferTo = (node: string) =>
  waitFor(`${node} leads`, async () => {
    await gateway.ask(`mutation { transferLeadership(to: "${node}") { term } }`).catch(() => null);
    return (await cluster().waitForLeader()) === node;
  });

test('beside a rolling restart, all nodes change their order once, whichever of them leads', async () => {
  const lists = await listsDuring(async () => {
    await cluster().reconfigure(declare({ collation: 'unicode_ci' }));
    await restart(second);
    await waitForOrder(second, byBytes);
    await transferTo(second);
    await cluster().storeDeclaration();
    for (const node of cluster().names) await waitForOrder(node, collated);
    await transferTo(third);
    await restart(first);
    await transferTo(first);
    await restart(third);
  });
  expect(lists).toEqual([byBytes, collated]);
});

test('rows that have become duplicates are reported until they are corrected, and no more are added', async () => {
  await waitForProblem(first, 'name is unique, but');
  await expect(add('DAHL')).rejects.toMatchObject({ codes: ['USER_EXISTS'] });
  await gateway.ask('mutation { removeUser(input: {id: 3}) { bookmark } }');
  await waitFor('no problem remains', async () => (await on(first).problems()).length === 0);
  await expect(on(first).run(`box.space.users:insert({9, 'DAHL'})`)).rejects.toThrow('Duplicate');
});

test('a declaration without the collation restores the order of bytes, and allows other spellings', async () => {
  const lists = await listsDuring(async () => {
    await cluster().reconfigure(declare({}));
    await cluster().storeDeclaration();
    for (const node of cluster().names) await waitForOrder(node, byBytes.toSpliced(2, 1));
  });
  expect(lists).toEqual([collated.toSpliced(1, 1), byBytes.toSpliced(2, 1)]);
  await add('DAHL');
  await expect(add('Dahl')).rejects.toMatchObject({ codes: ['USER_EXISTS'] });
});

import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { waitForSchema } from '../../../tools/testkit/wait-for-schema.js';
import { placesOf, upload } from '../../cluster/import-export/imports.js';
import { startWithTokens, type Caller, type GatewayWithTokens } from '../../support/callers.js';
import { useCluster, withSettings } from '../../support/cluster.js';
import { fieldsOf } from '../../support/existing-spaces.js';
import { insertRows } from '../../support/insert-rows.js';

/* Rules with ancestors and descendants in subscriptions, the history and custom code. */

const own = { login: { claim: 'sub' } };
const secretRules = {
  below: { read: { ancestors: own } },
  above: { read: { descendants: own } },
  apart: { read: { not: { ancestors: own } } },
};
const treeOf = (space: string) => ({ parent_id: { references: space, tree: true, on_remove: 'cascade' } });
const treeFields = 'id:unsigned parent_id:unsigned? login:string';
const spaces = {
  workers: {
    read: { or: [own, { ancestors: own }] },
    write: true,
    fields: fieldsOf(treeFields, treeOf('workers')),
  },
  folders: { read: own, write: true, fields: fieldsOf(treeFields, treeOf('folders')) },
  topics: {
    read: { not: { descendants: own } },
    write: true,
    fields: fieldsOf(treeFields, { ...treeOf('topics'), login: { index: true } }),
  },
  slips: {
    read: { worker: 'readable' },
    write: true,
    fields: fieldsOf('id:unsigned worker_id:unsigned', {
      worker_id: { references: 'workers', on_remove: 'cascade' },
    }),
  },
  units: {
    fields: fieldsOf(`${treeFields} below:unsigned? above:unsigned? apart:unsigned?`, {
      ...treeOf('units'),
      ...secretRules,
    }),
  },
};
const operations = `
import { mutation, t } from 'employee-gateway';
export const move = mutation(
  { args: { moves: t.json }, returns: t.json, writes: ['workers'], permission: [], rows: 'visible' },
  async ({ moves }, db) => {
    for (const [id, parentId] of moves) await db.workers.update(id, { parentId });
    return (await db.workers.get(moves.at(-1)[0])).parentId;
  },
);`;

const cluster = useCluster({ names: ['a1'], adjust: withSettings({ spaces }) });
let gateway: GatewayWithTokens;
let ann: Caller;

beforeAll(async () => {
  await mkdir(join(cluster().directory, 'operations'));
  await writeFile(join(cluster().directory, 'operations/move.js'), operations);
  await waitForSchema(cluster());
  gateway = await startWithTokens(cluster());
  ann = await gateway.as({ sub: 'ann' }, 'history:view');
  const cursors = '{ slips { changesCursor } units { changesCursor } }';
  await waitFor('the changes are recorded', async () => (await ann.codesOf(cursors)).length === 0);
});
afterAll(() => gateway.stop());

type Tuple = readonly (number | string | null)[];

/** Writes rows in one transaction, past all rules. A row that has only its id is removed. */
const store = (space: string, ...rows: readonly Tuple[]) =>
  cluster().evaluate(
    'a1',
    `local name, rows = ...
    box.atomic(function()
      for _, row in ipairs(rows) do
        if #row == 1 then box.space[name]:delete(row) else box.space[name]:replace(row) end
      end
    end)`,
    space,
    rows,
  );

async function query(text: string) {
  const { data, errors } = await ann.post(text);
  expect(errors).toBeUndefined();
  return Object(data);
}

let lastMarker = 900_000;

/** Resolves to the events of a change. A new row marks their end. */
async function collectEvents(
  type: 'worker' | 'unit' | 'slip',
  change: () => Promise<unknown>,
  selection = 'kind id',
) {
  const { list } = await query(`{ list: ${type}s { changesCursor } }`);
  await change();
  lastMarker += 1;
  await store(`${type}s`, type === 'slip' ? [lastMarker, 1] : [lastMarker, null, 'ann']);

  const subscription = ann.subscribe(
    `subscription { ${type}Changed(after: "${list.changesCursor}") { ${selection} } }`,
  );
  const isMarker = (event: unknown) => Object(event).id === String(lastMarker);
  await waitFor('the events arrive', () =>
    subscription.events.some((event) => typeof event === 'string' || isMarker(event)),
  );
  await subscription.stop();
  return subscription.events.filter((event) => !isMarker(event));
}

const expired = ['CURSOR_EXPIRED'];
const storing =
  (...rows: readonly Tuple[]) =>
  () =>
    store('workers', ...rows);

test('a moved leaf comes and goes, and a moved subtree ends only the subscriptions whose rows it changes', async () => {
  const team = Array.from({ length: 300 }, (_, index) => [100 + index, 4, 'x']);
  await store('workers', [1, null, 'ann'], [2, 1, 'x'], [3, null, 'bob'], [4, 1, 'x'], [5, 3, 'x'], ...team);
  await store('slips', [1, 100]);

  expect(await collectEvents('worker', storing([5, 2, 'x']))).toEqual([{ kind: 'ADDED', id: '5' }]);
  expect(await collectEvents('worker', storing([5, 3, 'x']))).toEqual([{ kind: 'REMOVED', id: '5' }]);
  expect(await collectEvents('worker', storing([4, 2, 'x']))).toEqual([{ kind: 'UPDATED', id: '4' }]);
  expect(await collectEvents('worker', storing([4, 3, 'x']))).toEqual(expired);
  expect(await collectEvents('worker', storing([4, 5, 'x']))).toEqual([]);
  expect(await collectEvents('slip', storing([4, 3, 'x']))).toEqual([]);
  expect(await collectEvents('slip', storing([4, 2, 'x']))).toEqual(expired);
});

test('a subscriber is told of each row of a removed subtree', async () => {
  await store('workers', [10, null, 'ann'], [11, 10, 'x'], [12, 11, 'x'], [13, 12, 'x']);
  const events = await collectEvents('worker', () =>
    query('mutation { removeWorker(input: { id: 11 }) { bookmark } }'),
  );
  expect(new Set(events)).toEqual(new Set(['11', '12', '13'].map((id) => ({ kind: 'REMOVED', id }))));
});

// A parent has a lower id, so there is no cycle.
const toTuple = (index: number, { parent, login }: { parent: number; login: string }) => [
  index + 1,
  parent % (index + 1) || null,
  login,
  1,
  1,
  1,
];

test('after random moves, the events lead to the present values, or the subscription ends', async () => {
  const size = 7;
  const unit = fc.record({ parent: fc.nat(), login: fc.constantFrom('ann', 'x', 'x', 'x') });
  const trees = fc.array(unit, { minLength: size, maxLength: size });
  const changeLists = fc.array(fc.tuple(fc.nat(size - 1), unit), { minLength: 1, maxLength: 3 });
  const readUnits = async (): Promise<unknown[]> =>
    (await query(`{ units(first: ${size}) { nodes { below above apart } } }`)).units.nodes;

  await fc.assert(
    fc.property(trees, changeLists, async (tree, changes) => {
      await store('units', ...tree.map((row, index) => toTuple(index, row)));
      const known = await readUnits();
      const change = () => store('units', ...changes.map(([index, row]) => toTuple(index, row)));
      const events = await collectEvents('unit', change, 'id unit { below above apart }');
      const present = await readUnits();
      if (events.includes('CURSOR_EXPIRED')) {
        // Several changes can cancel out.
        expect(changes.length > 1 || JSON.stringify(known) !== JSON.stringify(present)).toBe(true);
        return;
      }
      for (const event of events.map(Object)) known[event.id - 1] = event.unit;
      expect(known).toEqual(present);
    }),
    { numRuns: 12 },
  );
});

const readVersions = async () =>
  (await query('{ unitHistory(id: 24) { nodes { after { below apart } } } }')).unitHistory.nodes;

test('the history follows the present ancestors, also under not', async () => {
  await store('units', [21, null, 'ann'], [22, 21, 'x'], [23, 22, 'x'], [24, 23, 'x', 1, 1, 1]);
  expect(await readVersions()).toEqual([{ after: { below: 1, apart: null } }]);
  await store('units', [22, null, 'x']);
  expect(await readVersions()).toEqual([{ after: { below: null, apart: 1 } }]);
});

test('custom code sees its moves, and makes no cycle', async () => {
  await store('workers', [30, null, 'ann'], [31, 30, 'x'], [32, 31, 'x']);
  expect(await ann.codesOf('mutation { move(moves: [["31", "32"]]) }')).toEqual(['CONSTRAINT_VIOLATED']);
  expect(await query('mutation { move(moves: [["32", "30"], ["31", "32"]]) }')).toEqual({ move: 32 });
});

/** Stores a chain from row 1000 to row 2199, as a move of its lower half can leave it. Row 2000 has 1,000 ancestors. */
async function storeChain(space: string, login: string, secrets: Tuple = []) {
  const rows = Array.from({ length: 1199 }, (_, index) => [1001 + index, 1000 + index, 'deep', ...secrets]);
  await store(space, [1000, null, login, ...secrets], ...rows);
}

test('an overlong chain of another user fails no list or subscription, and no filter reveals its rows', async () => {
  await storeChain('workers', 'bob');
  expect(await collectEvents('worker', storing([2199, 2198, 'secret']))).toEqual([]);
  for (const walk of ['', 'not: { ancestors: { id: { eq: 1 } } }']) {
    const filter = `{ id: { eq: 2199 }, login: { eq: "secret" }, ${walk} }`;
    expect(await query(`{ workers(filter: ${filter}) { nodes { id } } }`)).toEqual({
      workers: { nodes: [] },
    });
  }
  await query('{ workers(last: 50) { totalCount nodes { id } } }');
});

test('an overlong walk denies its row to each kind of read and write', async () => {
  await storeChain('workers', 'ann');
  const reads = `{
    near: worker(id: 2000) { id }
    far: worker(id: 2001) { id }
    workers(filter: { login: { eq: "deep" } }, last: 1) { totalCount nodes { id } }
  }`;
  expect(await query(reads)).toEqual({
    near: { id: '2000' },
    far: null,
    workers: { totalCount: 1000, nodes: [{ id: '2000' }] },
  });
  for (const mutation of [
    'updateWorker(input: { id: 2001, login: "y" }) { bookmark }',
    'move(moves: [["2001", "1000"]])',
  ])
    expect(await ann.codesOf(`mutation { ${mutation} }`)).toEqual(['WORKER_NOT_FOUND']);
});

test('an overlong walk also denies under not, and downwards', async () => {
  await storeChain('units', 'bob', [1, 1, 1]);
  await store('units', [2199, 2198, 'ann']);
  const reads = `{
    edges: units(filter: { id: { in: [1198, 1199, 2000, 2001] } }) { nodes { above apart } }
    units(filter: { login: { eq: "deep" } }) { groups { sum { above apart } } }
  }`;
  const { edges, units } = await query(reads);
  expect(edges.nodes).toEqual([
    { above: null, apart: 1 },
    { above: 1, apart: 1 },
    { above: 1, apart: 1 },
    { above: 1, apart: null },
  ]);
  expect(units.groups).toEqual([{ sum: { above: '1000', apart: '1000' } }]);
});

test('not of descendants denies the rows above a match at any distance', async () => {
  await storeChain('topics', 'bob');
  await store('topics', [2199, 2198, 'ann']);
  expect(await query('{ topic(id: 1000) { id } topics { totalCount nodes { id } } }')).toEqual({
    topic: null,
    topics: { totalCount: 1, nodes: [{ id: '2199' }] },
  });
  expect(await ann.codesOf('mutation { updateTopic(input: { id: 1000, login: "y" }) { bookmark } }')).toEqual(
    ['TOPIC_NOT_FOUND'],
  );
});

test('not of descendants needs no walk through a large subtree without a match', async () => {
  await store('topics', [2199], [3000, null, 'bob']);
  await insertRows(cluster(), { space: 'topics', first: 3001, last: 24_000, row: `{id, 3000, 'bob'}` });
  expect(await ann.codesOf('mutation { updateTopic(input: { id: 3000, login: "y" }) { bookmark } }')).toEqual(
    [],
  );
});

const importLines = async (lines: string) =>
  placesOf(await upload(ann, 'folders.csv?upsert', `id,parentId,login\n${lines}`));

test('an import finds a cycle through hidden rows, but does not tell where a hidden row is', async () => {
  await store('folders', [1, null, 'ann'], [2, 1, 'bob'], [3, 2, 'bob'], [4, 3, 'ann']);
  await store('folders', [5, null, 'ann'], [6, 5, 'bob'], [7, 6, 'ann']);
  const cycle = expect.stringContaining('below itself');
  expect(await importLines('1,7,ann\n5,4,ann')).toEqual([cycle, cycle]);
  expect(await query('{ folder(id: 1) { parentId } }')).toEqual({ folder: { parentId: null } });
  expect(await importLines('1,6,ann\n5,4,ann')).not.toContainEqual(cycle);
  expect(await importLines('2,4,ann')).toEqual([expect.not.stringContaining('below itself')]);
});

import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { waitForSchema } from '../../../tools/testkit/wait-for-schema.js';
import { csvOf, placesOf, upload } from '../../cluster/import-export/imports.js';
import { startWithTokens, type Caller, type GatewayWithTokens } from '../../support/callers.js';
import { useCluster, withSettings } from '../../support/cluster.js';
import { fieldsOf } from '../../support/existing-spaces.js';
import { startGateway } from '../../support/gateway.js';
import { insertRows } from '../../support/insert-rows.js';

/**
 * A rule walks each branch of a tree once in a request, and what it remembers never outlives a change.
 * @module-tag tarantool-2 A transaction on Tarantool 2.6 cannot yield, and its triggers differ.
 */

const own = { owner: { claim: 'sub' } };
const shared = { shares: { user: { claim: 'sub' } } };
const granted = { or: [own, shared] };
const inherited = { or: [granted, { ancestors: granted }] };
const open = { read: true, write: true };
const cascading = (space: string) => ({ references: space, on_remove: 'cascade' });
const treeFields = (space: string, onRemove = 'cascade') =>
  fieldsOf('id:unsigned parent_id:unsigned? owner:string name:string?', {
    parent_id: { references: space, tree: true, on_remove: onRemove },
    owner: { index: true },
  });

/** A probe can be added only if `is_expected` is the verdict of the rule for its node. */
const probeOf = (rule: object) => ({
  read: true,
  write: {
    or: [
      { is_expected: { eq: true }, node: rule },
      { is_expected: { eq: false }, node: { not: rule } },
    ],
  },
  fields: fieldsOf('id:unsigned node_id:unsigned is_expected:boolean', { node_id: cascading('nodes') }),
});
const marked = { or: [own, { marks: { user: { claim: 'sub' } } }] };

const spaces = {
  folders: {
    read: inherited,
    write: inherited,
    indexes: [['parent_id', 'name']],
    fields: treeFields('folders'),
  },
  shares: {
    ...open,
    fields: fieldsOf('id:unsigned folder_id:unsigned user:string', {
      folder_id: cascading('folders'),
      user: { index: true },
    }),
  },
  files: {
    read: { folder: 'readable' },
    write: { folder: 'writable' },
    fields: fieldsOf('id:unsigned folder_id:unsigned size:unsigned', { folder_id: cascading('folders') }),
  },
  topics: { read: { or: [{ descendants: own }, own] }, write: true, fields: treeFields('topics') },
  drafts: {
    read: { or: [{ ancestors: own }, own] },
    write: true,
    indexes: [['parent_id', 'name']],
    fields: treeFields('drafts'),
  },
  workers: {
    ...open,
    fields: fieldsOf('id:unsigned parent_id:unsigned? owner:string pay:unsigned', {
      parent_id: { references: 'workers', tree: true },
      owner: { index: true },
      pay: { read: { ancestors: own } },
    }),
  },
  nodes: { ...open, fields: treeFields('nodes', 'set_null') },
  marks: {
    ...open,
    fields: fieldsOf('id:unsigned node_id:unsigned user:string', {
      node_id: cascading('nodes'),
      user: { index: true },
    }),
  },
  ascents: probeOf({ ancestors: marked }),
  descents: probeOf({ descendants: marked }),
  // The name of a topic has no index.
  labels: {
    read: true,
    write: { topic: { descendants: { name: { claim: 'sub' } } } },
    fields: fieldsOf('id:unsigned topic_id:unsigned', { topic_id: cascading('topics') }),
  },
};

const operations = `
import { mutation, t, task } from 'employee-gateway';
const writes = ${JSON.stringify(Object.keys(spaces))};
export const run = mutation(
  { args: { steps: t.json }, returns: t.json, writes, permission: [], rows: 'visible' },
  async ({ steps }, db) => {
    await Promise.all(steps.map(([space, verb, ...args]) => db[space][verb](...args)));
    return steps.length;
  },
);
export const copySizes = mutation(
  { args: { ids: t.json }, returns: t.json, writes: ['files'], permission: [], rows: 'visible' },
  async ({ ids }, db) => {
    const files = await Promise.all(ids.map((id) => db.files.get(id)));
    await db.files.update(1, { size: Math.min(...files.map(({ size }) => size)) });
    return files.length;
  },
);
export const probeEach = task(
  { as: 'caller', tracked: true, each: { space: 'nodes', filter: () => ({ name: { eq: 'each' } }) }, writes },
  async ({ row }, db) => {
    if (row.id % 2 === 0) {
      await db.nodes.update(910_002, { parentId: 910_001 });
      await db.ascents.add({ nodeId: 910_003, isExpected: true });
    }
    await db.ascents.add({ nodeId: 910_003, isExpected: false });
  },
);
export const startProbes = mutation({ returns: t.id, writes: [], permission: [] }, (_, db) => probeEach.enqueue(db));`;

const cluster = useCluster({ names: ['a1'], adjust: withSettings({ spaces }) });
let gateway: GatewayWithTokens;
const logLines: string[] = [];
let ann: Caller;
let bob: Caller;

const treeSize = 10_000;
/** Folder 1 is the root of 14 levels, and belongs to Ann. */
const treeRow = `{id, id > 1 and math.floor(id / 2) or box.NULL, id == 1 and 'ann' or 'x', 'n'}`;

beforeAll(async () => {
  await mkdir(join(cluster().directory, 'operations'));
  await writeFile(join(cluster().directory, 'operations/run.js'), operations);
  await waitForSchema(cluster());
  const ids = { first: 1, last: treeSize };
  await insertRows(cluster(), { space: 'folders', ...ids, row: treeRow });
  await insertRows(cluster(), { space: 'files', ...ids, row: '{id, id, 1}' });
  // More shares than a write reads in advance.
  await insertRows(cluster(), { space: 'shares', first: 1, last: 40, row: `{id, 9900 + id, 'ann'}` });
  await insertRows(cluster(), { space: 'topics', ...ids, row: treeRow.replace('id == 1', 'id % 5000 == 0') });
  const logOutput = { write: (line: string) => void logLines.push(line) };
  gateway = await startWithTokens(cluster(), { LOG_LEVEL: 'info' }, (nodes, environment) =>
    startGateway(nodes, environment, { logOutput }),
  );
  ann = await gateway.as({ sub: 'ann' });
  bob = await gateway.as({ sub: 'bob' });
});
afterAll(() => gateway.stop());

type Step = readonly [space: string, verb: 'add' | 'update' | 'remove', ...args: unknown[]];

async function run(caller: Caller, steps: readonly Step[]) {
  const { errors = [] } = await caller.post('mutation ($steps: JSON!) { run(steps: $steps) }', { steps });
  return errors.map(({ extensions, message }) => `${extensions.code}: ${message}`);
}

/** 1,000 ids from all over the lowest levels, with nearly 5,000 ancestors. */
const leaves = Array.from({ length: 1000 }, (_, index) => 5001 + 4 * index);

describe('a write with 1,000 rows in different branches', () => {
  test.each<[string, (id: number) => Step]>([
    ['updates files', (id) => ['files', 'update', id, { size: 2 }]],
    ['moves files', (id) => ['files', 'update', id, { folderId: id + 1 }]],
    ['renames folders', (id) => ['folders', 'update', id >> 1, { name: 'renamed' }]],
    ['adds folders', (id) => ['folders', 'add', { id: 20_000 + id, parentId: id, owner: 'x' }]],
    ['moves folders', (id) => ['folders', 'update', 20_000 + id, { parentId: id + 2 }]],
    ['removes folders', (id) => ['folders', 'remove', 20_000 + id]],
  ])('%s in custom code', async (_, toStep) => {
    expect(await run(ann, leaves.map(toStep))).toEqual([]);
  });

  test('renames the same high topics under a rule with descendants', async () => {
    const steps = leaves.map((id): Step => ['topics', 'update', 10_000 >> (id % 13), { name: `n${id}` }]);
    expect(await run(ann, steps)).toEqual([]);
  });

  test('is a transaction of a client', async () => {
    const mutations = Array.from({ length: 10 }, (_, part) => {
      const items = leaves.slice(100 * part, 100 * (part + 1)).map((id) => `{ id: ${id}, size: 1 }`);
      return `m${part}: updateFiles(input: { files: [${items.join()}] }) { bookmark }`;
    });
    expect(await ann.codesOf(`mutation @transaction { ${mutations.join(' ')} }`)).toEqual([]);
  });

  test('is an import', async () => {
    const file = csvOf('id,folderId,size', 1000, (line) => `${leaves[line - 1]},${leaves[line - 1]},1`);
    const result = await upload(ann, 'files.csv?upsert', file);
    expect([result.status, placesOf(result)]).toEqual([200, []]);
  });
});

interface Observed {
  readonly answers: readonly {
    readonly kind: string;
    readonly examined: number;
    readonly missing_index?: { readonly fields: readonly string[] };
  }[];
  /** The ids of the folders that were looked up; for a mutation, in its transaction. */
  readonly lookups: readonly number[];
}

/** Resolves to the data of a query, and to what the node has answered for it. A write first makes a new mark. */
async function observe(caller: Caller, query: string) {
  await cluster().evaluate(
    'a1',
    `box.space.files:update(1, {{'=', 3, 1}})
    local is_write = ...
    local answers, cursors = require('records.read.answers'), require('records.read.cursors')
    rawset(_G, 'observed', {build = answers.build, look_up = cursors.look_up, answers = {}, lookups = {}})
    function cursors.look_up(primary, key, meter)
      if primary.space_id == box.space.folders.id and box.is_in_txn() == is_write then table.insert(observed.lookups, key) end
      return observed.look_up(primary, key, meter)
    end
    function answers.build(query, ...)
      local answer = observed.build(query, ...)
      table.insert(observed.answers, {kind = query.kind, examined = answer.examined, missing_index = answer.missing_index})
      return answer
    end`,
    query.startsWith('mutation'),
  );
  const { data, errors } = await caller.post(query);
  const seen = await cluster().evaluate(
    'a1',
    `require('records.read.answers').build = observed.build
    require('records.read.cursors').look_up = observed.look_up
    return {answers = observed.answers, lookups = observed.lookups}`,
  );
  expect(errors).toBeUndefined();
  const { answers, lookups }: Observed = Object(seen);
  return { data, answers, lookups, examined: answers.reduce((sum, { examined }) => sum + examined, 0) };
}

test('the reads that a commit repeats walk each branch once', async () => {
  const { lookups } = await observe(ann, `mutation { copySizes(ids: [${leaves.slice(0, 200).join()}]) }`);
  const ancestors = lookups.filter((id) => id > 1 && id < 2500);
  expect(ancestors.length).toBeGreaterThan(300);
  expect(ancestors).toHaveLength(new Set(ancestors).size);
});

const countFiles = async (caller: Caller) =>
  Object((await caller.post('{ files { totalCount } file(id: 8) { id } }')).data);

describe('a query', () => {
  const ids = leaves.filter((_, index) => index % 10 === 0);
  const listOf = (space: string, alias: string, selection: string, size: number) =>
    `${alias}: ${space}(first: 100, filter: { id: { in: [${ids.join()}], gt: ${size} } }) { ${selection} }`;

  test('walks no branch again for further root fields and nested rows', async () => {
    const page = listOf('files', 'page', 'nodes { id }', 0);
    const nested = listOf('files', 'nested', 'nodes { folder { parent { id } } }', 1);
    const count = listOf('files', 'count', 'totalCount', 2);
    const sum = listOf('files', 'sum', 'groups { sum { size } }', 3);
    const all = await observe(ann, `{ ${page} ${nested} ${count} ${sum} }`);

    expect(all.data).toMatchObject({
      count: { totalCount: 100 },
      sum: { groups: [{ sum: { size: '100' } }] },
    });
    // Only walks read the folders above the parents. A read that runs out of time repeats its last walk.
    const ancestors = all.lookups.filter((id) => id < 2500);
    const distinctCount = new Set(ancestors).size;
    expect(distinctCount).toBeGreaterThan(300);
    expect(ancestors.length).toBeLessThan(1.3 * distinctCount);
  });

  test('walks down once for all of its fields', async () => {
    const one = await observe(ann, '{ topic(id: 3) { id } }');
    const many = await observe(
      ann,
      '{ a: topic(id: 3) { id } b: topics(filter: { id: { in: [3, 6, 7] } }) { totalCount } }',
    );
    expect(many.data).toEqual({ a: null, b: { totalCount: 0 } });
    expect(many.examined).toBeLessThan(one.examined + 15);
  });

  test('counts the rows with hidden values only if a total shows that count', async () => {
    const row = `{id, id > 1 and math.floor(id / 2) or box.NULL, id == 2 and 'ann' or 'x', 10}`;
    await insertRows(cluster(), { space: 'workers', first: 1, last: 7, row });
    const sum = await observe(ann, '{ workers { groups { sum { pay } } } }');
    expect(sum.data).toEqual({ workers: { groups: [{ sum: { pay: '20' } }] } });
    expect(sum.answers.filter(({ kind }) => kind === 'count')).toEqual([]);

    const both = await observe(ann, '{ workers { groups { ... { rows: count } sum { pay } } } }');
    expect(both.data).toEqual({ workers: { groups: [{ rows: 7, sum: { pay: '20' } }] } });
    expect(both.answers.filter(({ kind }) => kind === 'count')).not.toEqual([]);
  });

  test('gets no verdict of another caller, or from before a change', async () => {
    expect(await countFiles(ann)).toEqual({ files: { totalCount: treeSize }, file: { id: '8' } });
    expect(await countFiles(bob)).toEqual({ files: { totalCount: 0 }, file: null });

    expect(await run(ann, [['shares', 'add', { id: 100, folderId: 4, user: 'bob' }]])).toEqual([]);
    expect(await countFiles(bob)).toEqual({ files: { totalCount: 3856 }, file: { id: '8' } });
    expect(await run(ann, [['folders', 'update', 8, { parentId: 5 }]])).toEqual([]);
    expect(await countFiles(bob)).toEqual({ files: { totalCount: 1809 }, file: null });
    expect(
      await run(ann, [
        ['folders', 'update', 8, { parentId: 4 }],
        ['shares', 'remove', 100],
      ]),
    ).toEqual([]);
    expect(await countFiles(bob)).toEqual({ files: { totalCount: 0 }, file: null });
  });
});

const touch = (size: number): Step => ['files', 'update', 4096, { size }];

describe('a transaction loses access to a file', () => {
  const notFound = [expect.stringContaining('FILE_NOT_FOUND')];

  beforeAll(async () => {
    expect(await run(ann, [['shares', 'add', { id: 101, folderId: 4, user: 'bob' }]])).toEqual([]);
  });

  test.each<[string, Step, string]>([
    ['when it removes the membership', ['shares', 'remove', 101], 'removeShare(input: { id: 101 })'],
    [
      'when it gives the membership away',
      ['shares', 'update', 101, { user: 'eve' }],
      'updateShare(input: { id: 101, user: "eve" })',
    ],
    [
      'when it moves the membership',
      ['shares', 'update', 101, { folderId: 9 }],
      'updateShare(input: { id: 101, folderId: 9 })',
    ],
  ])('%s', async (_, step, mutation) => {
    expect(await run(bob, [touch(1), touch(1)])).toEqual([]);
    expect(await run(bob, [touch(1), step, touch(2)])).toEqual(notFound);
    const update = 'updateFile(input: { id: 4096, size: 2 }) { bookmark }';
    const codes = await bob.codesOf(
      `mutation @transaction { a: ${update} ${mutation} { bookmark } b: ${update} }`,
    );
    expect(codes).toContain('FILE_NOT_FOUND');
  });
});

test('a transaction loses access below a node that it has moved', async () => {
  const probe: Step = ['ascents', 'add', { nodeId: 900_003, isExpected: true }];
  const steps: Step[] = [
    ['nodes', 'add', { id: 900_001, owner: 'ann' }],
    ['nodes', 'add', { id: 900_002, parentId: 900_001, owner: 'x' }],
    ['nodes', 'add', { id: 900_003, parentId: 900_002, owner: 'x' }],
    probe,
  ];
  const move: Step = ['nodes', 'update', 900_002, { parentId: null }];
  expect(await run(ann, [...steps, move, probe])).toEqual([expect.stringContaining('ASCENT_FORBIDDEN')]);
  expect(await run(ann, [...steps, move])).toEqual([]);
});

test('the move of a refused row of a task gives no verdict to the next row', async () => {
  const rows = Array.from({ length: 40 }, (_, index): Step => [
    'nodes',
    'add',
    { id: 920_000 + index, owner: 'x', name: 'each' },
  ]);
  const steps: Step[] = [
    ['nodes', 'add', { id: 910_001, owner: 'ann' }],
    ['nodes', 'add', { id: 910_002, owner: 'x' }],
    ['nodes', 'add', { id: 910_003, parentId: 910_002, owner: 'x' }],
  ];
  expect(await run(ann, [...steps, ...rows])).toEqual([]);

  const { data } = await ann.post<{ startProbes: string }>('mutation { startProbes }');
  const readProgress = async () => {
    const response = await ann.post(`{ backgroundTask(id: "${data?.startProbes}") { state done failed } }`);
    return Object(response.data?.['backgroundTask']);
  };
  await waitFor('the task has finished', async () => (await readProgress()).state === 'FINISHED');
  expect(await readProgress()).toMatchObject({ done: 20, failed: 20 });
});

const pick = (rows: ReadonlyMap<number, unknown>, draw: number) => [...rows.keys()][draw % rows.size];

/** The tree `nodes` with its `marks`, as the steps of a transaction leave it. */
class Model {
  readonly nodes = new Map<number, { parentId: number | null; owner: string }>();
  readonly marks = new Map<number, { nodeId: number; user: string }>();

  listAncestors(id: number): number[] {
    const parentId = this.nodes.get(id)?.parentId ?? null;
    return parentId === null ? [] : [parentId, ...this.listAncestors(parentId)];
  }

  isMarked(id: number): boolean {
    const hasMark = this.marks.values().some(({ nodeId, user }) => nodeId === id && user === 'ann');
    return hasMark || this.nodes.get(id)?.owner === 'ann';
  }

  /** Returns a probe of each direction for a node. */
  probe(id: number): Step[] {
    const below = this.nodes.keys().filter((other) => this.listAncestors(other).includes(id));
    const isMarked = (other: number) => this.isMarked(other);
    return [
      ['ascents', 'add', { nodeId: id, isExpected: this.listAncestors(id).some(isMarked) }],
      ['descents', 'add', { nodeId: id, isExpected: below.some(isMarked) }],
    ];
  }

  /** Makes a change that fits the present rows, and returns its step. */
  change(newId: number, { kind, first, second, user }: Draw): Step {
    const id = pick(this.nodes, first);
    const node = this.nodes.get(id ?? 0);
    const markId = pick(this.marks, second);
    if (id === undefined || node === undefined || kind === 'add') {
      this.nodes.set(newId, { parentId: id ?? null, owner: user });
      return ['nodes', 'add', { id: newId, parentId: id ?? null, owner: user }];
    } else if (kind === 'move') {
      const parentId = pick(this.nodes, second) ?? id;
      node.parentId = parentId === id || this.listAncestors(parentId).includes(id) ? null : parentId;
      return ['nodes', 'update', id, { parentId: node.parentId }];
    } else if (kind === 'own') {
      node.owner = user;
      return ['nodes', 'update', id, { owner: user }];
    } else if (kind === 'remove') {
      this.nodes.delete(id);
      for (const child of this.nodes.values()) if (child.parentId === id) child.parentId = null;
      for (const [key, mark] of this.marks) if (mark.nodeId === id) this.marks.delete(key);
      return ['nodes', 'remove', id];
    } else if (kind === 'unmark' && markId !== undefined) {
      this.marks.delete(markId);
      return ['marks', 'remove', markId];
    }
    this.marks.set(newId, { nodeId: id, user });
    return ['marks', 'add', { id: newId, nodeId: id, user }];
  }
}

const draws = fc.record({
  kind: fc.constantFrom('add', 'add', 'move', 'move', 'own', 'remove', 'mark', 'unmark'),
  first: fc.nat(1000),
  second: fc.nat(1000),
  user: fc.constantFrom('ann', 'x', 'x', 'x'),
});
type Draw = typeof draws extends fc.Arbitrary<infer Value> ? Value : never;

test('each step of a transaction gets the verdicts of the tree as the earlier steps have left it', async () => {
  let lastId = 1_000_000;
  await fc.assert(
    fc.asyncProperty(fc.array(draws, { minLength: 25, maxLength: 25 }), async (changes) => {
      const model = new Model();
      const steps = changes.flatMap((draw, index) => [
        model.change(++lastId, index < 6 ? { ...draw, kind: 'add' } : draw),
        ...model.nodes.keys().flatMap((id) => model.probe(id)),
      ]);
      expect(await run(ann, steps)).toEqual([]);
      await cluster().evaluate(
        'a1',
        `box.atomic(function()
          for _, name in ipairs({'ascents', 'descents', 'marks', 'nodes'}) do
            for _, row in ipairs(box.space[name]:select()) do box.space[name]:delete(row[1]) end
          end
        end)`,
      );
    }),
    { numRuns: 25, endOnFailure: true },
  );
});

/** Resolves to what the gateway logs about the refusal. */
async function refuse(steps: readonly Step[]) {
  logLines.length = 0;
  expect(await run(bob, steps)).toEqual([expect.stringMatching(/^LIMIT_EXCEEDED: The rules of a write/)]);
  return logLines.join();
}

describe('advice', () => {
  test('names the field of a rule that lacks an index', async () => {
    await insertRows(cluster(), { space: 'topics', first: 10_001, last: 12_000, row: `{id, 1, 'x'}` });
    expect(await refuse([['labels', 'add', { topicId: 1 }]])).toContain(
      'declare index: true for name in topics',
    );
  });

  test('names no index if the rule has all that can help', async () => {
    // 30 chains of 900 folders, which share no ancestor.
    const row = `{id, id % 900 > 0 and id - 1 or box.NULL, 'x'}`;
    await insertRows(cluster(), { space: 'folders', first: 90_000, last: 116_999, row });
    const steps = Array.from({ length: 30 }, (_, chain): Step => {
      return ['files', 'add', { folderId: 90_899 + 900 * chain, size: 1 }];
    });
    expect(await refuse(steps)).toContain('20000 rows at most: write fewer rows at once, or let');
  });

  test('for a slow page names no index that the space has', async () => {
    await insertRows(cluster(), {
      space: 'drafts',
      first: 1,
      last: 9900,
      row: treeRow.replace('id == 1', 'id == 38'),
    });
    const { answers, examined } = await observe(
      ann,
      '{ drafts(first: 5, orderBy: { field: NAME }) { nodes { id } } }',
    );
    expect(examined).toBeGreaterThan(1000);
    expect(answers.map((answer) => answer.missing_index?.fields)).not.toContainEqual(['parent_id', 'name']);
  });
});

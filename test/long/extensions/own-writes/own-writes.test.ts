import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { OperationError } from '../../../../src/extensions/api.js';
import { NewIds } from '../../../../src/records/store/transaction/new-ids.js';
import { Replays } from '../../../../src/records/store/transaction/replays.js';
import { ClusterUnavailableError } from '../../../../src/replicaset/errors.js';
import { Router } from '../../../../src/replicaset/router.js';
import { writeOperations } from '../../../../tools/testkit/private-config.js';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { startWithTokens, type Caller, type GatewayWithTokens } from '../../../support/callers.js';
import { useCluster, withSettings } from '../../../support/cluster.js';
import { existing, fieldsOf } from '../../../support/existing-spaces.js';
import { insertRows } from '../../../support/insert-rows.js';
import { alsoOnTarantool2, needs } from '../../../support/needs.js';
import {
  appendRows,
  countDryRunsInLua,
  countOpenRunsInLua,
  countStepsInLua,
  listNumbers,
  roundsToOpen,
} from './loops.js';
import {
  buildOperations,
  registerScript,
  runScript,
  type Id,
  type PlainRow,
  type Script,
  type ScriptOptions,
  type Table,
} from './scripts.js';

const key = { name: 'id', type: 'unsigned' };
const login = { name: 'login', type: 'string', default: { claim: 'sub' } };
const isMember = { memberships: { login: { claim: 'sub' } } };
const clubId = { name: 'club_id', type: 'unsigned', references: 'clubs' };

const spaces = {
  notes: {
    renamed_from: 'memos',
    search: ['text'],
    fields: [
      key,
      { name: 'text', type: 'string', renamed_from: 'body', max: 100_000 },
      { name: 'slug', type: 'string', unique: true, is_nullable: true },
      { name: 'views', type: 'integer', default: 0 },
      { name: 'changed_at', type: 'datetime', default: 'now', on_update: 'now' },
    ],
  },
  clubs: { fields: [key, { name: 'secret', type: 'string', is_nullable: true, read: isMember }] },
  memberships: { key: ['club_id', 'login'], write: true, add: true, fields: [clubId, login] },
  posts: { read: { club: isMember }, write: true, fields: [{ name: 'id', type: 'uuid' }, clubId] },
  cards: {
    read: { club: isMember },
    unique: [['club_id', 'number']],
    write: true,
    fields: [key, { ...clubId, on_remove: 'cascade' }, { name: 'number', type: 'integer' }],
  },
  tags: {
    read: { club: isMember },
    unique: [['club_id', 'name']],
    write: true,
    fields: [key, clubId, { name: 'name', type: 'string', collation: 'unicode_ci' }],
  },
  events: existing(fieldsOf('id:unsigned text:string')),
  files: existing(fieldsOf('id:unsigned text:string')),
};
type SpaceName = keyof typeof spaces | 'memos';

const moreOperations = `
export const club = mutation({ ...declaration, returns: t.list(t.row('clubs')) }, run);
export const twoFunctions = mutation({ ...declaration, isolation: 'serializable' }, run, ({ notes }) => notes.map(({ text }) => text));
export const withIds = mutation({ ...declaration, args: { script: t.string, ids: t.list(t.int) }, isolation: 'serializable' }, run);
export const later = task({ as: 'task', args: declaration.args, writes }, run);
export const enqueue = mutation(declaration, (args, db) => later.enqueue(db, args));
const serve = async (request, db, caller, params) => Response.json(await run(params, db));
export const seeing = route({ method: 'POST', path: '/seeing/:script', public: true, writes }, serve);
export const blind = route({ method: 'POST', path: '/blind/:script', public: true, writes, readOwnWrites: false }, serve);
`;

async function appendTwice(notes: Table, id: Id): Promise<unknown> {
  for (const suffix of ['1', '2']) {
    const note = await notes.get(id);
    await notes.update(id, { text: String(note?.['text']) + suffix });
  }
  return (await notes.get(id))?.['text'];
}

const countView: Script<'notes'> = async ({ notes }) => {
  const id = await notes.upsert({ slug: 'counter', text: 'counter' }, { by: 'slug' });
  await notes.update(id, {}, { increment: { views: 1 } });
  return (await notes.get(id))?.['views'];
};

/** Reads the note with the id of each of the reader's clubs. Removes one just before its read. */
const countNotesOfClubs =
  (removedId?: number): Script<SpaceName> =>
  async ({ notes, memberships }) => {
    let count = 0;
    for (const membership of await memberships.find({ filter: { login: { eq: 'reader' } } })) {
      const id = Number(membership['clubId']);
      if (id === removedId) await notes.remove(id);
      if ((await notes.get(id)) !== null) count += 1;
    }
    return count;
  };

describe('custom code', alsoOnTarantool2, () => {
  const cluster = useCluster({ names: ['only'], adjust: withSettings({ spaces }) });
  let gateway: GatewayWithTokens;
  let ann: Caller;
  const run = (script: Script<SpaceName>, options?: ScriptOptions) => runScript(ann, script, options);
  const lua = async (chunk: string, ...args: unknown[]) =>
    cluster().evaluate(await cluster().waitForLeader(), chunk, ...args);
  const addNote = async (text: string) => Number(await run((db) => db.notes.add({ text })));
  const countNotes = (text: string) => run((db) => db.notes.count({ text: { eq: text } }));

  beforeAll(async () => {
    await lua(`for name, engine in pairs({events = 'memtx', files = 'vinyl'}) do
      local space = box.schema.space.create(name, {engine = engine, format = {{'id', 'unsigned'}, {'text', 'string'}}})
      space:create_index('primary', {sequence = true})
    end`);
    await writeOperations(cluster().definition.path, buildOperations(spaces) + moreOperations);
    gateway = await startWithTokens(cluster());
    ann = await gateway.as({ sub: 'ann' });
  });
  afterAll(() => gateway?.stop());

  test('sees its writes with one function; with two it does not, and warns once', async () => {
    const id = await addNote('A');
    expect(await run((db) => appendTwice(db.notes, id))).toBe('A12');

    using warn = vi.spyOn(process, 'emitWarning').mockReturnValue();
    expect(await run((db) => appendTwice(db.notes, id), { mutation: 'twoFunctions' })).toEqual([
      'A121',
      'A122',
    ]);
    expect(warn.mock.calls).toEqual([
      [expect.stringMatching(/\.[jt]s:\d+: twoFunctions reads notes after a write/)],
    ]);
  });

  test('sees its writes in tasks and routes, unless they declare otherwise', async () => {
    const id = await addNote('B');
    const script: Script<'notes'> = (db) => appendTwice(db.notes, id);
    const post = async (route: string) => {
      const response = await fetch(new URL(`/routes/${route}/${registerScript(script)}`, ann.url), {
        method: 'POST',
      });
      return response.json();
    };
    expect(await post('seeing')).toBe('B12');
    expect(await post('blind')).toBe('B12');
    await run(script, { mutation: 'enqueue' });
    await waitFor('the task has appended', async () => (await countNotes('B12212')) === 1);
  });

  test('finds a new row by its words and former names, and stores the id and time that it has seen', async () => {
    const seen = await run(async (db) => {
      void db.notes.add({ text: 'A rare zebra' });
      const [found] = await db.memos.find({ filter: { search: 'zebra' } });
      await addNote('takes time, and an id');
      return found;
    });
    expect(seen).toMatchObject({ body: 'A rare zebra', views: 0 });
    expect(await run((db) => db.notes.find({ filter: { search: 'zebra' } }))).toEqual([seen]);
  });

  async function callWithIds(ids: readonly number[], script: Script<SpaceName>): Promise<unknown> {
    const { data } = await ann.post(
      `mutation { withIds(ids: [${ids.join()}], script: "${registerScript(script)}") }`,
    );
    return data?.['withIds'];
  }

  test('reads ahead the rows that its arguments name, but anew after a wait for anything else', async () => {
    const ids = [await addNote('a'), await addNote('b'), await addNote('c')];
    const readTexts = (between?: () => Promise<unknown>) =>
      callWithIds(ids, async ({ notes }) => {
        const texts = [];
        for (const id of ids) {
          texts.push((await notes.get(id))?.['text']);
          await between?.();
        }
        return texts;
      });
    for (let round = 0; round < 5; round += 1) await readTexts();

    using read = vi.spyOn(Router.prototype, 'read');
    ids.push(await addNote('d'));
    expect(await readTexts()).toEqual(['a', 'b', 'c', 'd']);
    expect(read.mock.calls.filter(([request]) => JSON.stringify(request).includes('"ids":'))).toHaveLength(1);

    const changeLast = () => run((db) => db.notes.update(ids[3] ?? 0, { text: 'new' }));
    let change: Promise<unknown> | undefined;
    let waitCount = 0;
    const texts = await readTexts(() => {
      waitCount += 1;
      change ??= changeLast();
      return change;
    });
    expect([texts, waitCount]).toEqual([['a', 'b', 'c', 'new'], ids.length]);
  });

  test('reads ahead the rows to which a found row refers, and still shows the writes to them', async () => {
    const ids = [await addNote('x'), await addNote('y'), await addNote('z')];
    await run(async ({ clubs, memberships }) => {
      for (const id of ids) await memberships.add({ clubId: await clubs.add({ id }), login: 'reader' });
    });
    for (let round = 0; round < 6; round += 1) await callWithIds([], countNotesOfClubs());

    using read = vi.spyOn(Router.prototype, 'read');
    expect(await callWithIds([], countNotesOfClubs())).toBe(3);
    expect(read.mock.calls.filter(([request]) => JSON.stringify(request).includes('"ids":'))).toHaveLength(1);
    expect(await callWithIds([], countNotesOfClubs(ids[1]))).toBe(2);
  });

  test('gives the calls on a hot row their new ids in the order of their commits', async () => {
    const [counterId, otherId] = [await addNote('hot'), await addNote('other')];
    const addNumbered = () =>
      callWithIds([counterId, otherId], async ({ notes }) => {
        const views = Number((await notes.get(counterId))?.['views']);
        await notes.get(otherId);
        await notes.update(counterId, { views: views + 1 });
        return notes.add({ text: 'numbered', views });
      });
    for (let round = 0; round < 5; round += 1) await addNumbered();
    using drawEarly = vi.spyOn(NewIds.prototype, 'drawEarly');
    await Promise.all(listNumbers(20).map(addNumbered));

    expect(drawEarly).toHaveBeenCalled();
    const numbers = await run(async ({ notes }) => {
      const rows = await notes.find({ filter: { text: { eq: 'numbered' } }, orderBy: 'id' });
      return rows.map(({ views }) => views);
    });
    expect(numbers).toEqual(Array.from({ length: 25 }, (_, index) => index));
  });

  const readTraces = () =>
    lua(`return {box.space.notes:count(), require('records.changes.log').last('notes').number}`);

  test('leaves no trace before its commit, or after its failure', async () => {
    const before = await readTraces();
    let meanwhile: unknown;
    const result = await run(async (db) => {
      await db.notes.get(await db.notes.add({ text: 'never' }));
      meanwhile = await readTraces();
      throw new OperationError('FULL', 'No room');
    });
    expect(result).toBe('FULL: No room');
    expect([meanwhile, await readTraces()]).toEqual([before, before]);
  });

  test.each<[string, string, Script<'notes'>]>([
    [
      'a caught invalid value',
      'BAD_USER_INPUT',
      (db) => (async () => db.notes.add({ text: '' }))().catch(() => 1),
    ],
    [
      'a caught refusal',
      'NOTE_NOT_FOUND',
      (db) =>
        db.notes
          .remove(1e9)
          .then(() => db.notes.count())
          .catch(() => 1),
    ],
    ['a refusal that nothing awaits', 'NOTE_NOT_FOUND', (db) => void db.notes.remove(1e9)],
    [
      'a refusal before an error',
      'NOTE_NOT_FOUND',
      (db) => db.notes.remove(1e9).then(() => Promise.reject(new Error('Later'))),
    ],
    [
      'a callback that nothing awaits',
      'INTERNAL_SERVER_ERROR',
      (db) => void db.notes.add({ text: 'a' }).then(() => 1),
    ],
    [
      'an id that is not awaited',
      'INTERNAL_SERVER_ERROR',
      (db) => db.notes.add({ text: db.notes.add({ text: 'a' }) }),
    ],
    ['a result that is no JSON', 'INTERNAL_SERVER_ERROR', () => 1n],
    ['a result that is too large', 'LIMIT_EXCEEDED', () => 'x'.repeat(3e6)],
  ])('applies nothing after %s', async (_name, code, script) => {
    const result = await run((db) => db.notes.add({ text: 'refused' }).then(() => script(db)));
    expect(result).toMatch(code);
    expect(await countNotes('refused')).toBe(0);
  });

  test.each<[string, string, Script<'notes'>]>([
    ['the gateway', 'serializable', (db) => db.notes.add({ text: '' })],
    ['the commit', 'serializable', (db) => db.notes.remove(1e9)],
    ['the commit of two functions', 'twoFunctions', (db) => db.notes.remove(1e9)],
    ['a later read', 'serializable', (db) => db.notes.remove(1e9).then(() => db.notes.get(1e9))],
  ])('is told the position and line of a write that %s refuses', async (_name, mutation, refused) => {
    using warn = vi.spyOn(process, 'emitWarning').mockReturnValue();
    const script: Script<'notes'> = async (db) => {
      for (let position = 1; position <= 50; position += 1)
        await (position === 37 ? refused(db) : db.notes.add({ text: 'one of 50' }));
    };
    expect(await run(script, { mutation })).toMatch(/^[^(]+ \(write 37 of the transaction\)$/);
    await run(script, { mutation });
    expect(warn.mock.calls).toEqual([
      [expect.stringMatching(/own-writes\.test\.ts:\d+: write 37 of \w+, to notes, was refused/)],
    ]);
  });

  test('does not tell the position of a write to a caller from whom values are hidden', async () => {
    const result = await run((db) => db.clubs.add({}).then(() => db.clubs.remove(1e9)));
    expect(result).toBe('CLUB_NOT_FOUND: The Club does not exist');
  });

  const fillClub = (postCount: number, leaves?: 'leaves') =>
    run(async (db) => {
      const id = await db.clubs.add({});
      const membership = await db.memberships.add({ clubId: id });
      if (leaves) await db.memberships.remove(membership);
      for (let index = 0; index < postCount; index += 1) await db.posts.add({ clubId: id });
      return [membership === `${id}:ann`, await db.posts.count({ clubId: { eq: id } })];
    });

  test('is authorized by its earlier writes, for 1,000 rows', async () => {
    expect(await fillClub(998)).toEqual([true, 998]);
    expect(await fillClub(999)).toMatch('would change more than 1000 rows');
    expect(await fillClub(1, 'leaves')).toMatch('POST_FORBIDDEN');
  });

  const countSteps = async () => Number(await lua(countStepsInLua));

  test('does not repeat earlier steps in a loop over different rows', async () => {
    const before = await countSteps();
    const rowCount = 30;
    const total = await run(async ({ notes }) => {
      let views = 0;
      for (let index = 0; index < rowCount; index += 1) {
        await notes.upsert({ slug: `upserted${index}`, text: 'loop' }, { by: 'slug' });
        const id = await notes.add({ slug: `added${index}`, text: 'loop' });
        await notes.update(id, {}, { increment: { views: 1 } });
        views += Number((await notes.get(id))?.['views']);
      }
      return views;
    });
    expect(total).toBe(rowCount);
    // Two steps for each read, and three in the commit.
    expect((await countSteps()) - before).toBe(5 * rowCount);
  });

  test('replays only the steps whose keys can match the filter of a list', async () => {
    const clubIds: Id[] = [];
    await run(async ({ clubs }) => {
      while (clubIds.length < 50) clubIds.push(await clubs.add({ memberships: [{}] }));
    });
    const before = await countSteps();
    const counts = await run(async ({ memberships }) => {
      const left = [];
      for (const id of clubIds) {
        const filter = { clubId: { eq: id } };
        for (const row of await memberships.find({ filter })) await memberships.remove(row.id);
        left.push(await memberships.count(filter));
      }
      return left;
    });
    expect(counts).toEqual(clubIds.map(() => 0));
    expect((await countSteps()) - before).toBe(2 * clubIds.length);
  });

  const rounds = 60;
  const addClub = async () => Number(await run((db) => db.clubs.add({ memberships: [{}] })));

  test.each<[string, number, (round: number) => string]>([
    ['repeat', 5, (round) => `tag ${round % 5}`],
    ['differ', rounds, (round) => `Société 東京 ${round}`],
    ['differ in case and accents', 5, (round) => `${round % 2 ? 'Café' : 'CAFE'} ${round % 5}`],
    ['only the leader can equate', 5, (round) => `${round % 2 ? 'Việt' : 'VIET'} ${round % 5}`],
    ['only a filter equates', 2, (round) => (round % 2 ? 'kıt' : 'KIT')],
  ])('replays few steps for upserts by names that %s', async (_name, rowCount, toName) => {
    const before = await countSteps();
    const ids: Id[] = [];
    const club = await run(async (db) => {
      const id = await db.clubs.add({ memberships: [{}] });
      for (const round of listNumbers(rounds))
        ids.push(await db.tags.upsert({ clubId: id, name: toName(round) }, { by: ['clubId', 'name'] }));
      return id;
    });
    expect((await countSteps()) - before).toBeLessThan(4 * rounds);
    const storedIds = [...new Set(ids)];
    expect(ids).toEqual(listNumbers(rounds).map((round) => storedIds[(round - 1) % rowCount]));
    expect(await run((db) => db.tags.find({ filter: { clubId: { eq: club } } }))).toMatchObject(
      storedIds.map((id) => ({ id })),
    );
  });

  test('replays no step for 1,000 upserts at once', async () => {
    const before = await countSteps();
    const idCount = await run(async ({ notes }) => {
      const ids = listNumbers(1_000).map((round) =>
        notes.upsert({ slug: `at once ${round % 2}`, text: 'a' }, { by: 'slug' }),
      );
      return new Set(await Promise.all(ids.toReversed())).size;
    });
    expect([idCount, (await countSteps()) - before]).toEqual([2, 1_000]);
  });

  test('gets DEADLINE_EXCEEDED if replays have used up its time, and can use its key again', async () => {
    using explain = vi.spyOn(Replays.prototype, 'explainTimeout');
    explain.mockReturnValue('It loops');
    const timeout = new ClusterUnavailableError({
      summary: 'Late',
      term: 1,
      lastLeader: 'only',
      waitedMs: 1,
      hasExpiredWithLeader: true,
    });
    expect(await run(() => Promise.reject(timeout), { key: 'late' })).toMatch(/^DEADLINE_EXCEEDED: /);
    expect(explain).toHaveReturnedWith('It loops');
    expect(await run(() => 1, { key: 'late' })).toBe(1);
  });

  const setSupport = (value: boolean) =>
    lua(`require('records.write.open_runs').are_supported = function() return ${value} end`);

  describe('in a loop that reads its writes', needs('Tarantool 3'), () => {
    /** Leaves room for a run that a stalled machine lets expire. Replays would apply 30 steps in each of 60 rounds. */
    const maxStepsPerRound = 12;
    type Round = (
      db: Parameters<Script<SpaceName>>[0],
      values: { clubId: number; number: number },
    ) => Promise<unknown>;

    test.each<[string, Round]>([
      ['find and add', (db, values) => appendRows(db.cards, { clubId: values.clubId }, 1)],
      [
        'count',
        (db, values) => db.cards.add(values).then(() => db.cards.count({ clubId: { eq: values.clubId } })),
      ],
      [
        'groups',
        async (db, values) => {
          await db.cards.add(values);
          return (await db.cards.groups({ filter: { clubId: { eq: values.clubId } }, by: ['number'] }))
            .length;
        },
      ],
      [
        'search',
        async (db, { number }) => {
          await db.notes.add({ text: `w${number}w`, views: number });
          return (await db.notes.find({ filter: { search: `w${number}w` } }))[0]?.['views'];
        },
      ],
      [
        'get of one row',
        async ({ notes }) => {
          const id = await notes.upsert({ slug: 'hot', text: 'a' }, { by: 'slug' });
          await notes.update(id, {}, { increment: { views: 1 } });
          return (await notes.get(id))?.['views'];
        },
      ],
    ])('applies each step only a few times: %s', async (_name, visit) => {
      const club = await addClub();
      const before = await countSteps();
      const results = await run(async (db) => {
        const seen = [];
        for (const number of listNumbers(rounds)) seen.push(await visit(db, { clubId: club, number }));
        return seen;
      });
      expect(results).toEqual(listNumbers(rounds));
      expect((await countSteps()) - before).toBeLessThan(maxStepsPerRound * rounds);
      expect(await lua(countOpenRunsInLua)).toBe(0);
    });

    test('draws the id of the next row with the read, and keeps the ids in the order of the rows', async () => {
      const club = await addClub();
      const before = Number(await lua(countDryRunsInLua));
      await run(async ({ cards }) => {
        await appendRows(cards, { clubId: club }, rounds);
        // The first read draws an id that no row gets, because the next row gets its id with the second read.
        await cards.count({ clubId: { eq: club } });
        void cards.add({ clubId: club, number: rounds + 1 });
        await appendRows(cards, { clubId: club }, 1);
      });
      expect(Number(await lua(countDryRunsInLua)) - before).toBeLessThan(1.5 * rounds);
      const numbers = await run(async ({ cards }) => {
        const rows = await cards.find({ filter: { clubId: { eq: club } } });
        return rows.map((row) => row['number']);
      });
      expect(numbers).toEqual(listNumbers(rounds + 2));
    });

    test('removes rows with chosen ids and cascades in a task', async () => {
      const firstId = 500_000;
      await lua(
        `box.begin()
        for id = ${firstId}, ${firstId + rounds - 1} do box.space.clubs:insert({id}) box.space.cards:insert({id, id, 1}) end
        require('replicaset.leadership').commit()`,
      );
      const before = await countSteps();
      const filter = { id: { gte: firstId } };
      const removeAll: Script<SpaceName> = async ({ cards, clubs }) => {
        for (let round = 0; round < rounds; round += 1)
          for (const card of await cards.find({ filter, first: 1 })) await clubs.remove(card.id);
      };
      await run(removeAll, { mutation: 'enqueue' });
      await waitFor(
        'the task has committed',
        async () => (await run((db) => db.clubs.count(filter), { mutation: 'unisolated' })) === 0,
      );
      expect((await countSteps()) - before).toBeLessThan(maxStepsPerRound * rounds);
    });

    test('holds up no writer of the same key, and hides its rows from other loops', async () => {
      const values = { clubId: await addClub() };
      let otherResult: unknown;
      const result = await run(async ({ cards }) => {
        await appendRows(cards, values, roundsToOpen);
        otherResult ??= await run((db) => appendRows(db.cards, values, roundsToOpen));
        return appendRows(cards, values, 1);
      });
      expect([otherResult, result]).toEqual([roundsToOpen, 2 * roundsToOpen + 1]);
    });

    test.each<[string, (club: Id) => Promise<unknown>]>([
      ['a write to a referenced row', (club) => run((db) => db.clubs.update(club, { secret: 'new' }))],
      [
        'a schema change',
        () => lua(`box.space.cards:create_index('passing', {parts = {'number'}, unique = false}):drop()`),
      ],
      ['a pause', () => waitFor('the run has expired', async () => (await lua(countOpenRunsInLua)) === 0)],
    ])('goes on after %s', async (_name, disturb) => {
      const values = { clubId: await addClub() };
      const before = await countSteps();
      const result = await run(async ({ cards }) => {
        await appendRows(cards, values, roundsToOpen);
        await disturb(values.clubId);
        return appendRows(cards, values, rounds - roundsToOpen);
      });
      expect(result).toBe(rounds);
      expect((await countSteps()) - before).toBeLessThan(maxStepsPerRound * rounds);
    });

    test('starts again as soon as another call has changed what it has read, even if it catches errors', async () => {
      const values = { clubId: await addClub() };
      const reachedRounds: number[] = [];
      const result = await run(async ({ cards }) => {
        const isFirstRun = reachedRounds.length === 0;
        let number = await appendRows(cards, values, roundsToOpen);
        if (isFirstRun) await run((db) => appendRows(db.cards, values, 1));
        let reached = roundsToOpen;
        try {
          for (; reached < rounds; reached += 1) number = await appendRows(cards, values, 1);
        } catch {
          number = 0;
        }
        reachedRounds.push(reached);
        return number;
      });
      expect([result, reachedRounds]).toEqual([rounds + 1, [roundsToOpen, rounds]]);
    });

    test.each([
      [1, 128],
      [1_000, 16],
    ])('keeps open only the oldest runs with %i rows each, at most %i', async (rowCount, maxRuns) => {
      const openNumbers = await lua(`local open_runs = require('records.write.open_runs')
        local numbers = {}
        for number = 1, 130 do
          local place = {id = 'run ' .. number, from = 0, to = 1}
          local run = open_runs.take(place)
          if run then open_runs.continue(run, place, function() return true, {}, ${rowCount} end) end
          if open_runs.is_open(place.id) then table.insert(numbers, number) end
        end
        for _, number in ipairs(numbers) do open_runs.close('run ' .. number) end
        return numbers`);
      expect(openNumbers).toEqual(listNumbers(maxRuns));
    });

    test('goes on with a leader that ignores open runs, as older versions do', async () => {
      const values = { clubId: await addClub() };
      const result = await run(async ({ cards }) => {
        await appendRows(cards, values, roundsToOpen);
        await setSupport(false);
        return cards.count({ clubId: { eq: values.clubId } });
      });
      await setSupport(true);
      expect(result).toBe(roundsToOpen);
    });

    test.each([
      ['the ids that it has seen', () => Promise.resolve()],
      ['them with a leader that ignores open runs', () => setSupport(false)],
    ])('stores %s, although it awaits no add, and has chosen a coming id', async (_name, disturb) => {
      const values = { clubId: await addClub() };
      const filter = { clubId: { eq: values.clubId } };
      const seen = await run(async ({ cards }) => {
        const rows: PlainRow[] = [];
        for (const number of listNumbers(2 * roundsToOpen)) {
          const chosen: object = number === roundsToOpen + 3 ? { id: Number(rows.at(-1)?.id) + 3 } : {};
          if (number === roundsToOpen + 2) await disturb();
          void cards.add({ ...values, ...chosen, number });
          rows.push(...(await cards.find({ filter, orderBy: 'number', descending: true, first: 1 })));
        }
        return rows;
      });
      await setSupport(true);
      expect(seen).toHaveLength(2 * roundsToOpen);
      expect(await run(({ cards }) => cards.find({ filter, orderBy: 'number' }))).toEqual(seen);
    });

    test('is told the position of a refused write', async () => {
      const values = { clubId: await addClub() };
      const result = await run(async ({ cards }) => {
        await appendRows(cards, values, roundsToOpen);
        await cards.add({ ...values, number: 1 });
        return cards.count();
      });
      expect(result).toMatch(/^CARD_EXISTS.+write 16 of/);
    });
  });

  test('reads more written rows than one reply has, and retries get a large result', async () => {
    const text = 'x'.repeat(90_000);
    const script: Script<'notes'> = async ({ notes }) => {
      const ids = await Promise.all(Array.from({ length: 15 }, () => notes.add({ text })));
      const rows = await Promise.all(ids.map((id) => notes.get(id)));
      return rows.map((row) => [row?.id, row?.['text']]);
    };
    const first = await run(script, { key: 'large' });
    expect(first).toHaveLength(15);
    expect(await run(script, { key: 'large' })).toEqual(first);
  });

  test('gets what it stores even without isolation: distinct counts, and one id for an upsert', async () => {
    const counts = await Promise.all([1, 2, 3, 4, 5].map(() => run(countView, { mutation: 'unisolated' })));
    expect(new Set(counts)).toEqual(new Set([1, 2, 3, 4, 5]));
  });

  test.each<[string, Script<'notes'>]>([
    ['groups', (db) => db.notes.groups({ filter: { text: { eq: 'groups' } }, sum: ['views'] })],
    ['offset', (db) => db.notes.find({ filter: { text: { eq: 'offset' } }, offset: 1 })],
  ])('runs again if its read with %s has changed', async (text, read) => {
    await addNote(text);
    let runCount = 0;
    const script: Script<'notes'> = async (db) => {
      await read(db);
      runCount += 1;
      if (runCount === 1) await addNote(text);
    };
    expect(await run(script, { mutation: 'twoFunctions' })).toEqual([]);
    expect(runCount).toBe(2);
  });

  test('masks the rows of its result again in a retry, which only its subject can make', async () => {
    let membership: Id = '';
    const options = { mutation: 'club', selection: '{ secret }', key: 'club' };
    const found: Script<SpaceName> = async (db) => {
      const own = await db.clubs.add({ secret: 'own' });
      const foreign = await db.clubs.get(await db.clubs.add({ secret: 'foreign' }));
      membership = await db.memberships.add({ clubId: own });
      // With this id, the rule would show the foreign secret.
      return [await db.clubs.get(own), Object.assign(foreign ?? {}, { id: own })];
    };
    const shown = [{ secret: 'own' }, { secret: null }];
    expect(await run(found, options)).toEqual(shown);
    expect(await run(() => [], options)).toEqual(shown);
    expect(await runScript(await gateway.as({ sub: 'bob' }), () => [], options)).toMatch(
      'IDEMPOTENCY_KEY_REUSED',
    );
    await run((db) => db.memberships.remove(membership));
    expect(await run(() => [], options)).toEqual([{ secret: null }, { secret: null }]);
  });

  test('loses the results that can quote an erased row or field, and is not applied again', async () => {
    const id = await addNote('personal');
    const scripts: Record<string, Script<'notes'>> = {
      read: async ({ notes }) => (await notes.get(id))?.['text'],
      grouped: ({ notes }) => notes.groups({ by: ['text'], filter: { text: { eq: 'personal' } } }),
      unrelated: ({ notes }) => notes.add({ text: 'unrelated' }),
      written: ({ notes }) => notes.remove(id),
    };
    async function listErased(): Promise<string[]> {
      const erased = [];
      for (const [name, script] of Object.entries(scripts))
        if (JSON.stringify(await run(script, { key: name })).includes('RESULT_ERASED')) erased.push(name);
      return erased;
    }
    expect(await listErased()).toEqual([]);
    await lua(`require('records.operator.erasure').erase({space = 'notes', ids = {...}})`, id);
    expect(await listErased()).toEqual(['read', 'grouped', 'written']);
    await lua(`local notes = require('records.catalog.spaces').catalog():find('notes')
      require('records.schema.field_copies').erase(notes, 3, {is_recent = true})`);
    expect(await listErased()).toEqual(Object.keys(scripts));
    expect(await countNotes('unrelated')).toBe(1);
  });

  test.each(['events', 'files'] as const)(
    'gets the id of a row of the existing space %s, but cannot read its write',
    async (name) => {
      const add = () => run((db) => db[name].add({ text: 'a' }), { key: name });
      expect([await add(), await add()]).toEqual(['1', '1']);
      const readAfterUpdate = (id: Id) =>
        run((db) => db[name].update('1', { text: 'b' }).then(() => db[name].get(id)));
      expect(await readAfterUpdate('1')).toMatch(
        `NOT_AVAILABLE: This read depends on an uncommitted write to ${name}`,
      );
      expect(await readAfterUpdate('9')).toBeNull();
      expect(await run((db) => db[name].groups({ by: ['text'] }))).toMatchObject([
        { by: { text: 'b' }, count: 1 },
      ]);
    },
  );

  test('reads a declared space after a write to an existing space, whose trigger runs once', async () => {
    await lua(`rawset(_G, 'calls', 0) box.space.events:on_replace(function() calls = calls + 1 end)`);
    const count = await run((db) => {
      void db.events.add({ text: 'a' });
      void db.notes.add({ text: 'beside' });
      return db.notes.count({ text: { eq: 'beside' } });
    });
    expect([count, await lua('return calls')]).toEqual([1, 1]);
  });

  const countAfterJoining = (filter: object) =>
    run(async (db) => {
      const id = await db.clubs.add({ memberships: [{}] });
      return db.memberships.count({ clubId: { eq: id }, ...filter });
    });

  test('reads its writes among many rows by an index, and by a scan', async () => {
    await insertRows(cluster(), {
      space: 'memberships',
      first: 1_000_000,
      last: 1_011_000,
      row: `{1, tostring(id)}`,
    });
    expect(await countAfterJoining({})).toBe(1);
    expect(await countAfterJoining({ clubId: { gte: 1 }, login: { contains: 'n' } })).toBeGreaterThan(0);
  });
});

// @module-tag tarantool-2: that version stores and compares some types differently.
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { parse, stringify } from 'yaml';
import { waitForSchema } from '../../../tools/testkit/wait-for-schema.js';
import { useCluster, withSettings } from '../../support/cluster.js';
import { callsTo, existing, fieldsOf } from '../../support/existing-spaces.js';
import { startGateway, type TestGateway } from '../../support/gateway.js';
import { needs } from '../../support/needs.js';
import { findTestTarantool } from '../../support/tarantool.js';

/* Values that Tarantool's indexes hash or sort in their own way, read through the role and without it. The rows are in stored-forms.lua. */

const { engine } = await findTestTarantool();
const hasTimes = engine === 'tarantool3';
const hasLongDecimals = engine === 'tarantool3';

/** The i-th value of each type. */
const forms = [
  { type: 'decimal', value: (i: number) => `${i}00` },
  { type: 'number', value: (i: number) => i + 0.5 },
  { type: 'datetime', value: (i: number) => new Date(Date.UTC(2026, 0, 1, 0, 0, i)).toISOString() },
].filter(({ type }) => hasTimes || type !== 'datetime');

const indexed = (type: string) => fieldsOf(`id:unsigned at:${type}`, { at: { index: true } });
const spacesOf = (type: string) => ({
  [`${type}_readings`]: existing(fieldsOf(`sensor:unsigned at:${type} level:unsigned`), {
    key: ['sensor', 'at'],
  }),
  [`${type}_days`]: existing(fieldsOf(`at:${type}`)),
  [`${type}_notes`]: existing(
    fieldsOf(`id:unsigned day_id:${type} at:${type}`, {
      day_id: { references: `${type}_days`, inverse: 'notes' },
      at: { unique: true },
    }),
  ),
  [`${type}_hashes`]: existing(fieldsOf(`at:${type}`)),
  [`${type}_marks`]: existing(fieldsOf(`id:unsigned at:${type}`)),
});
const spaces = {
  ...Object.fromEntries(forms.flatMap(({ type }) => Object.entries(spacesOf(type)))),
  blobs: existing(fieldsOf('bytes:varbinary')),
  scores: existing(indexed('number')),
  ratios: { fields: indexed('number') },
  amounts: existing(indexed('decimal')),
  tokens: { fields: fieldsOf('code:uuid other:uuid?') },
  ...(hasTimes && {
    memtx_events: existing(indexed('datetime')),
    vinyl_events: existing(indexed('datetime')),
    later_events: existing(indexed('datetime')),
    own_events: { fields: indexed('datetime') },
    older_events: { fields: indexed('datetime') },
  }),
};

const cluster = useCluster({ names: ['instance001'], adjust: withSettings({ spaces }) });
const { run, problems } = callsTo(cluster, () => 'instance001');
let role: TestGateway;
let plain: TestGateway;

const log: string[] = [];
const logOutput = { write: (line: string) => log.push(line) };

beforeAll(async () => {
  await waitForSchema(cluster());
  await run(await readFile(new URL('stored-forms.lua', import.meta.url), 'utf8'));
  const path = join(cluster().directory, 'plain.yaml');
  await writeFile(
    path,
    stringify({ ...parse(await readFile(cluster().definition.path, 'utf8')), roles: [] }),
  );
  [role, plain] = await Promise.all([
    startGateway(cluster(), { LOG_LEVEL: 'warn' }, { logOutput }),
    startGateway(cluster(), { LOG_LEVEL: 'warn', CLUSTER_CONFIG: path }, { logOutput }),
  ]);
});
afterAll(() => Promise.all([role?.stop(), plain?.stop()]));

interface Page {
  readonly totalCount: number;
  readonly nodes: readonly { readonly id: string; readonly at?: string }[];
  readonly pageInfo: { readonly hasNextPage: boolean; readonly endCursor: string };
}

async function pageOf(gateway: TestGateway, list: string, fields = 'id'): Promise<Page> {
  const query = `{ page: ${list} { totalCount nodes { ${fields} } pageInfo { hasNextPage endCursor } } }`;
  const { page }: { page: Page } = Object(await gateway.ask(query));
  return page;
}

/** The ids of all pages of two rows, which `totalCount` must agree with. */
async function idsOf(gateway: TestGateway, list: string, args: string): Promise<number[]> {
  const ids: number[] = [];
  for (let after = 'null'; ;) {
    const { totalCount, nodes, pageInfo } = await pageOf(
      gateway,
      `${list}(first: 2, after: ${after}, ${args})`,
    );
    ids.push(...nodes.map(({ id }) => Number(id)));
    if (pageInfo.hasNextPage && ids.length <= totalCount) after = `"${pageInfo.endCursor}"`;
    else {
      expect(ids, args).toHaveLength(totalCount);
      return ids;
    }
  }
}

/** In both directions of the index of `at`, and by id. */
async function expectIds(gateway: TestGateway, list: string, cases: Record<string, readonly number[]>) {
  for (const [conditions, ids] of Object.entries(cases)) {
    const filter = conditions && `filter: { at: { ${conditions} } }`;
    const read = (order: string) => idsOf(gateway, list, `${filter} orderBy: { field: ${order} }`);
    expect(await read('AT'), conditions).toEqual(ids);
    expect(await read('AT, direction: DESC'), conditions).toEqual(ids.toReversed());
    expect(await read('AT, thenBy: { field: ID, direction: DESC }'), conditions).toHaveLength(ids.length);
    expect(await read('ID'), conditions).toEqual(ids.toSorted((a, b) => a - b));
  }
}

const upTo = (last: number, first = 1) => Array.from({ length: last - first + 1 }, (_, at) => first + at);
const readingId = (at: unknown) => `1:${String(at).replaceAll(':', '%3A')}`;

describe.each([
  { way: 'through the role', gateway: () => role },
  { way: 'without the role', gateway: () => plain },
])('$way', ({ gateway }) => {
  describe.each(forms)('equal values of the type $type are one key', ({ type, value }) => {
    const literal = (i: number) => JSON.stringify(value(i));

    test('in vinyl, by id', async () => {
      const reads = upTo(20).map((i) => `r${i}: ${type}Reading(id: "${readingId(value(i))}") { level }`);
      const found = Object.values(Object(await gateway().ask(`{ ${reads.join(' ')} }`)));
      expect(found).toEqual(upTo(20).map(() => ({ level: '0' })));
    });

    test('in vinyl, in filters and relations', async () => {
      const all = `filter: { at: { in: [${upTo(20).map(literal).join()}] } }`;
      expect(await idsOf(gateway(), `${type}Notes`, all)).toEqual(upTo(20));
      expect(await idsOf(gateway(), `${type}Notes`, `filter: { dayId: { eq: "${value(1)}" } }`)).toEqual(
        upTo(10),
      );
      expect(await gateway().ask(`{ note: ${type}Note(id: 11) { day { notes { totalCount } } } }`)).toEqual({
        note: { day: { notes: { totalCount: 10 } } },
      });
    });

    if (type !== 'number')
      test('so a hash index is not used, and refused as the primary one', async () => {
        const filter = `filter: { id: { gt: 0 }, at: { in: [${upTo(4).map(literal).join()}] } }`;
        expect(await idsOf(gateway(), `${type}Marks`, filter)).toEqual(upTo(4));
        log.length = 0;
        await expect(pageOf(gateway(), `${type}Hashes`)).rejects.toThrow('ask the operator');
        expect(log.join()).toMatch(
          new RegExp(
            `a hash index misses equal values of the ${type} at; run .*alter\\(\\{type = 'tree'\\}\\)`,
          ),
        );
      });
  });

  test('bytes are found in a hash index', async () => {
    expect(await gateway().ask('{ blob(id: "aGk=") { bytes } }')).toEqual({ blob: { bytes: 'aGk=' } });
  });

  test.each(['scores', 'ratios'])('NaN in %s comes first, and matches only ne', (list) =>
    expectIds(gateway(), list, {
      '': [1, 2, 3, 4, 5, 6, 7, 10, 8, 9],
      'lt: 3': [4, 5, 6],
      'lte: 2': [4, 5, 6],
      'gte: 2': [6, 7, 10, 8, 9],
      'eq: 2': [6],
      'ne: 2': [1, 2, 3, 4, 5, 7, 10, 8, 9],
    }),
  );

  test('decimals are read and compared by value', async () => {
    const { nodes } = await pageOf(gateway(), 'amounts', 'id at');
    const third = `3.${'3'.repeat(hasLongDecimals ? 75 : 37)}`;
    const long = hasLongDecimals ? [`1${'0'.repeat(40)}`, '1e100', '1e100', '-5e-323'] : [];
    const e37 = `1${'0'.repeat(37)}`;
    expect(nodes.map(({ at }) => at)).toEqual([`-${e37}`, '0.00', '3', third, '100', '100', e37, ...long]);
    await expectIds(gateway(), 'amounts', {
      'gt: "3"': [4, 5, 6, 7, ...(hasLongDecimals ? [8, 9, 10] : [])],
      'lt: "0"': hasLongDecimals ? [1, 11] : [1],
      'eq: "100"': [5, 6],
      [`eq: "${third}"`]: [4],
      [`in: ["1e100", "3.${'0'.repeat(50)}"]`]: hasLongDecimals ? [3, 9, 10] : [3],
    });
  });

  test.each(['memtxEvents', 'ownEvents', 'olderEvents'])(
    'the last second of 1969 is in its place in %s',
    needs('Tarantool 3'),
    (list) =>
      expectIds(gateway(), list, {
        '': upTo(10),
        'gt: "1969-12-31T23:59:59.5Z"': upTo(10, 7),
        'gte: "1969-12-31T23:59:59.5Z"': upTo(10, 5),
        'lt: "1969-12-31T23:59:59.999Z"': upTo(6),
        'lt: "1970-01-01T00:00:00Z"': upTo(7),
        'gte: "1970-01-01T00:00:00Z"': upTo(10, 8),
        'gt: "1969-12-31T23:59:59Z", lte: "2021-01-01T00:00:00Z"': upTo(9, 3),
        'in: ["1970-01-01T00:00:00Z", "1969-12-31T23:59:59.5Z"]': [5, 6, 8],
      }),
  );

  test('that second can be a bound in vinyl', needs('Tarantool 3'), () =>
    expectIds(gateway(), 'laterEvents', {
      'gt: "1969-12-31T23:59:59.5Z"': [8, 9],
      'lte: "1969-12-31T23:59:59.5Z"': [1],
      'eq: "1969-12-31T23:59:59.5Z"': [],
    }),
  );

  test('a vinyl index that Tarantool cannot search is refused', needs('Tarantool 3'), async () => {
    await expect(pageOf(gateway(), 'vinylEvents(orderBy: { field: AT })')).rejects.toThrow(
      /last second of 1969/,
    );
    expect(await idsOf(gateway(), 'vinylEvents', '')).toEqual(upTo(10));
  });
});

test('a bound can have more digits than this Tarantool stores', () =>
  expectIds(role, 'amounts', {
    [`gt: "2.${'9'.repeat(50)}", lte: "99.${'9'.repeat(50)}"`]: [3, 4],
    [`gte: "3.${'0'.repeat(50)}1", lt: "100.${'0'.repeat(50)}1"`]: [4, 5, 6],
    'gt: "-1e39", lt: "-1e-50"': [1],
    'gt: "1e-50", lt: "1e39"': upTo(7, 3),
  }));

const codeOf = (mutation: string) =>
  role.ask(`mutation { ${mutation} { bookmark } }`).then(
    () => 'applied',
    ({ codes }: { codes: readonly string[] }) => codes.join(),
  );

describe.each(forms)('a write finds the $type in vinyl in any form', ({ type, value }) => {
  const name = type.charAt(0).toUpperCase() + type.slice(1);
  const code = type.toUpperCase();
  const literal = (i: number) => JSON.stringify(value(i));

  test('as a key', async () => {
    for (const i of upTo(8)) {
      const id = `id: "${readingId(value(i))}"`;
      const add = `add${name}Reading(input: { sensor: 1, at: ${literal(i)}, level: 1 })`;
      expect(await codeOf(add)).toBe(`${code}_READING_EXISTS`);
      expect(await codeOf(`update${name}Reading(input: { ${id}, level: 2, expected: { level: 0 } })`)).toBe(
        'applied',
      );
      expect(await codeOf(`remove${name}Reading(input: { ${id} })`)).toBe('applied');
    }
    await run('box.snapshot()');
    expect(await run(`return box.space.${type}_readings:count()`)).toBe(12);
  });

  test('as a unique value and as a reference', async () => {
    for (const i of upTo(8, 3)) {
      const add = (at: number) =>
        `add${name}Note(input: { id: ${100 + i}, dayId: "${value(i)}", at: ${literal(at)} })`;
      expect(await codeOf(add(i))).toBe(`${code}_NOTE_EXISTS`);
      expect(await codeOf(add(30 + i))).toBe('applied');
    }
    await run(
      `for id = 1, 10 do if id % 4 ~= 1 then box.space.${type}_notes:delete(id) end end box.snapshot()`,
    );
    expect(await codeOf(`remove${name}Day(input: { id: "${value(1)}" })`)).toBe(`${code}_DAY_IN_USE`);
    expect(await pageOf(role, `${type}Days(filter: { notes: { id: { lt: 100 } } })`)).toMatchObject({
      totalCount: 2,
    });
  });
});

test('the owner finds a time that the gateway has written', needs('Tarantool 3'), async () => {
  expect(await codeOf('addDatetimeDay(input: { at: "2030-01-01T01:00:00+01:00" })')).toBe('applied');
  const bytes = `local encode, time = require('msgpack').encode, require('datetime').new({year = 2030})
    return encode(box.space.datetime_days.index[0]:max()) == encode({time})`;
  expect(await run(bytes)).toBe(true);
});

test('a time that vinyl could not find again is not written', needs('Tarantool 3'), async () => {
  expect(await codeOf('addDatetimeDay(input: { at: "1969-12-31T23:59:59.5Z" })')).toBe('BAD_USER_INPUT');
});

test('check names a hash index that cannot be served', async () => {
  expect(await problems()).toContainEqual(expect.stringMatching(/decimal_hashes.*a hash index misses/));
});

test('a UUID of the reserved variant is stored, or is an error of the input', async () => {
  const [usual, reserved] = ['8', 'e'].map((variant) => `"12345678-1234-1234-${variant}234-123456789abc"`);
  const outcome = engine === 'tarantool3' ? 'applied' : 'BAD_USER_INPUT';
  expect(await codeOf(`addToken(input: { code: ${usual} })`)).toBe('applied');
  expect(await codeOf(`updateToken(input: { id: ${usual}, other: ${reserved} })`)).toBe(outcome);
  expect(await codeOf(`addTokens(input: { tokens: [{ code: ${reserved} }] })`)).toBe(outcome);
  expect(await codeOf(`removeToken(input: { id: ${reserved} })`)).toBe(outcome);
  expect(await pageOf(role, `tokens(filter: { code: { in: [${usual}, ${reserved}] } })`)).toMatchObject({
    totalCount: 1,
  });
  expect(await role.ask(`{ token(id: ${reserved}) { id } }`)).toEqual({ token: null });
});

test('a decimal of more than 38 digits is not written', async () => {
  expect(await codeOf(`addAmount(input: { id: 50, at: "1e40" })`)).toBe('BAD_USER_INPUT');
  const outcome = hasLongDecimals ? 'DECIMAL_READING_NOT_FOUND' : 'BAD_USER_INPUT';
  expect(await codeOf('removeDecimalReading(input: { id: "1:1e40" })')).toBe(outcome);
});

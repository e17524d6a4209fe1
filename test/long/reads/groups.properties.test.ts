import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { z } from 'zod';
import { kinds, type Keep } from '../../cluster/cases/kinds.js';
import { startWithTokens, type Caller } from '../../support/callers.js';
import type { TestCluster } from '../../support/cluster.js';
import { scaleCases } from '../../support/full-size.js';
import { seed } from '../../support/setup/seed.js';
import { ShardedCluster } from '../../support/sharded-cluster.js';
import { findTestTarantool } from '../../support/tarantool.js';
import { groupsOf, keysOf, totalOf, type OrderStep, type Total } from './expected-groups.js';
import {
  columns,
  compare,
  drawSales,
  normalOf,
  Random,
  shopNameOf,
  spacesOf,
  type Column,
  type Sale,
  type Value,
} from './sales.js';

/* Generated requests for groups, totals and offsets get the answers of an independent evaluation, in every kind of space. */

const { engine } = await findTestTarantool();
const rounds = process.env['FULL_SIZE'] === '1' ? 80 : scaleCases(16, 4);
// Each of two shards has more rows than one call examines.
const sales = drawSales(new Random(seed), 4_400);
const timeZones =
  'UTC Europe/Berlin America/Sao_Paulo America/St_Johns Asia/Kathmandu Australia/Lord_Howe Pacific/Apia Africa/Monrovia +05:30 -09:45'.split(
    ' ',
  );

interface World {
  readonly random: Random;
  readonly used: readonly Column[];
  /** `tenants` is null for a caller that sees all rows. */
  readonly callers: readonly { readonly caller: Caller; readonly tenants: readonly string[] | null }[];
}

const enumOf = ({ name }: { name: string }) => name.replace(/[A-Z]/g, '_$&').toUpperCase();
const directionOf = (sign: number) => `direction: ${sign > 0 ? 'ASC' : 'DESC'}`;
const isIndexed = ({ declared }: Column) => declared['index'] === true || 'references' in declared;

interface Filter {
  readonly text: string;
  readonly matches: (sale: Sale) => boolean;
}

const ranges = { gt: [1], gte: [0, 1], lt: [-1], lte: [-1, 0] };

function drawCondition(column: Column, random: Random): Filter {
  const { name, draw, declared, totals } = column;
  const [a, b] = [draw(random), draw(random)];
  const literal = (value: Value) =>
    'values' in declared ? String(value).replace('-', '_') : JSON.stringify(value);
  const orderTo = (value: Value, sale: Sale) =>
    compare(normalOf(column, sale[name]), normalOf(column, value));
  const bound = (value: Value, operator: keyof typeof ranges): Filter => ({
    text: `${operator}: ${literal(value)}`,
    matches: (sale) => sale[name] !== null && ranges[operator].includes(orderTo(value, sale)),
  });
  const [lower, upper] = [bound(a, random.of(['gt', 'gte'])), bound(b, random.of(['lt', 'lte']))];
  const isNull = random.of([true, false]);
  const choices: Filter[] = [{ text: `eq: ${literal(a)}`, matches: (sale) => orderTo(a, sale) === 0 }];
  if (declared.type !== 'boolean')
    choices.push({
      text: `in: [${literal(a)}, ${literal(b)}]`,
      matches: (sale) => orderTo(a, sale) * orderTo(b, sale) === 0,
    });
  if (declared['is_nullable'] === true)
    choices.push({ text: `isNull: ${isNull}`, matches: (sale) => (sale[name] === null) === isNull });
  if (totals !== undefined)
    choices.push(lower, upper, {
      text: `${lower.text}, ${upper.text}`,
      matches: (sale) => lower.matches(sale) && upper.matches(sale),
    });
  const { text, matches } = random.of(choices);
  return { text: `${name}: { ${text} }`, matches };
}

/** Its first condition has an index, which nodes without the role need. */
function drawFilter({ random, used }: World): Filter {
  const indexed = random.some(used.filter(isIndexed), 2);
  const others =
    indexed.length === 1
      ? random.some(
          used.filter((each) => !isIndexed(each)),
          1,
        )
      : [];
  const parts = [...indexed, ...others].map((column) => drawCondition(column, random));
  const texts = parts.map(({ text }) => text);
  return indexed.length === 2 && random.next() < 0.3
    ? {
        text: `or: [{ ${texts.join(' }, { ')} }]`,
        matches: (sale) => parts.some(({ matches }) => matches(sale)),
      }
    : { text: texts.join(', '), matches: (sale) => parts.every(({ matches }) => matches(sale)) };
}

/** A list at the root or of a relation, with its rows as one of the callers has them. */
function drawList(world: World) {
  const { caller, tenants } = world.random.of(world.callers);
  const [filter, shop] = [drawFilter(world), world.random.next() < 0.15 ? world.random.of([1, 3, 10]) : null];
  const isListed = (sale: Sale) =>
    (tenants?.includes(String(sale['tenant'])) ?? true) && (shop === null || sale['shopId'] === shop);
  return {
    rows: sales.filter((sale) => isListed(sale) && filter.matches(sale)),
    ask: async (args: string, selection: string) => {
      const list = `sales(filter: { ${filter.text} } ${args}) { totalCount ${selection} }`;
      const query = shop === null ? `{ ${list} }` : `{ shop(id: ${shop}) { ${list} } }`;
      const { data, errors } = await caller.post<{ sales?: unknown; shop?: { sales: unknown } }>(query);
      return {
        list: data?.sales ?? data?.shop?.sales,
        errors,
        about: `seed ${seed}, tenants ${String(tenants)}: ${query}`,
      };
    },
  };
}

const totalsOf = (column: Column): readonly Total[] =>
  (['sum', 'average', 'min', 'max'] as const)
    .slice(column.totals === undefined ? 4 : column.totals === 'extremes' ? 2 : 0)
    .map((kind) => ({ kind, column }));

const isInexact = ({ kind, column }: Total) =>
  column.totals === 'inexact' && ['sum', 'average'].includes(kind);

function textOfOrder([step, ...rest]: readonly OrderStep[]): string {
  if (step === undefined) return 'null';
  const value = step.kind === 'count' ? 'true' : enumOf(step.kind === 'by' ? step.key : step.column);
  return `{ ${step.kind}: ${value}, ${directionOf(step.sign)}, thenBy: ${textOfOrder(rest)} }`;
}

function drawGroups({ random, used }: World) {
  const keys = used.flatMap(keysOf);
  // Periods and indexed fields have ways of their own.
  const preferred = [
    keys,
    keys.filter(({ name }) => /^(at|due)./.test(name)),
    used.filter(isIndexed).flatMap(keysOf),
  ];
  const names = Array.from(
    { length: random.of([0, 1, 1, 1, 2, 2, 3]) },
    () => random.of(random.of(preferred)).name,
  );
  const by = [...new Set(names)].flatMap((name) => keys.filter((key) => key.name === name));
  const possible = random.next() < 0.3 ? [] : used.flatMap(totalsOf);
  const steps = [
    ...random.some(
      possible.filter((total) => !isInexact(total)),
      1,
    ),
    ...random.some([{ kind: 'count' } as const], 1),
    ...random.some(by, 1).map((key) => ({ kind: 'by', key }) as const),
  ];
  return {
    by,
    timeZone: used.some(({ name }) => name === 'at') ? random.of(timeZones) : 'UTC',
    order: steps.map((step) => ({ ...step, sign: random.of([1, -1]) })),
    totals: random.some(possible, 8),
    first: random.of([null, null, 1, 3, 20, 2_000]),
  };
}

const values = z.record(z.string(), z.union([z.string(), z.number(), z.boolean(), z.null()]));
const groupsReply = z.object({
  totalCount: z.number(),
  groups: z.array(
    z.object({ count: z.number(), by: values.default({}), related: z.unknown().optional() }).catchall(values),
  ),
});

/** Exact sums are compared as texts, with their zeros. */
const comparable = (total: Total, value: Value | undefined) =>
  total.kind === 'sum' && !isInexact(total) ? value : normalOf(total.column, value);

async function checkGroups(world: World): Promise<void> {
  const [{ rows, ask }, question] = [drawList(world), drawGroups(world)];
  const { by, timeZone, order, totals, first } = question;
  const shopAt = by.findIndex(({ name }) => name === 'shopId');
  const { list, errors, about } = await ask(
    '',
    `groups(by: [${by.map(enumOf).join()}], orderBy: ${textOfOrder(order)}, first: ${first}${timeZone === 'UTC' ? '' : `, timeZone: "${timeZone}"`}) {
      count ${by.map(({ name }) => `by { ${name} }`).join(' ')} ${shopAt < 0 ? '' : 'related: by { shop { name } }'}
      ${totals.map(({ kind, column }) => `${kind} { ${column.name} }`).join(' ')} }`,
  );
  const all = groupsOf(rows, question);
  const isTooLong = first === null && all.length > 2_000;
  expect(
    errors?.map(({ message }) => message),
    about,
  ).toEqual(isTooLong ? [expect.stringContaining('give first')] : undefined);
  if (isTooLong) return;
  const { totalCount, groups } = groupsReply.parse(list);
  const shown = all.slice(0, first ?? all.length);
  expect([totalCount, groups.length], about).toEqual([rows.length, shown.length]);
  for (const [at, { by: key, sales: members }] of shown.entries()) {
    const [group, shop] = [groups[at], key[shopAt]];
    expect(
      {
        by: by.map((each) => normalOf(each, group?.by[each.name])),
        count: group?.count,
        related: group?.related,
        totals: totals.map((total) => comparable(total, group?.[total.kind]?.[total.column.name])),
      },
      `group ${at}, ${about}`,
    ).toEqual({
      by: key,
      count: members.length,
      related: shop === undefined ? undefined : { shop: shop && { name: shopNameOf(String(shop)) } },
      totals: totals.map((total) => {
        const value = comparable(total, totalOf(members, total));
        return isInexact(total) && value !== null ? expect.closeTo(Number(value), 4) : value;
      }),
    });
  }
}

async function checkOffset(world: World): Promise<void> {
  const [{ random, used }, { rows, ask }] = [world, drawList(world)];
  const id = { name: 'id', normal: Number };
  // The first fields of an index over several are followed by its others.
  const column = random.of([
    id,
    ...used.filter((each) => isIndexed(each) && !['tenant', 'status'].includes(each.name)),
  ]);
  const [sign, first] = [random.of([1, -1]), random.of([1, 20, 200])];
  const offset = Math.max(
    0,
    random.of([
      1,
      20,
      random.between(0, rows.length),
      rows.length - first,
      rows.length - 1,
      rows.length,
      rows.length + 5,
    ]),
  );
  const { list, errors, about } = await ask(
    `offset: ${offset}, first: ${first}, orderBy: { field: ${enumOf(column)}, ${directionOf(sign)} }`,
    'nodes { id } pageInfo { hasNextPage hasPreviousPage }',
  );
  const ordered = rows
    .map((sale) => ({ id: Number(sale['id']), value: normalOf(column, sale[column.name]) }))
    .toSorted((a, b) => sign * (compare(a.value, b.value) || a.id - b.id));
  expect({ errors, list }, about).toEqual({
    list: {
      totalCount: rows.length,
      nodes: ordered.slice(offset, offset + first).map((each) => ({ id: String(each.id) })),
      pageInfo: { hasNextPage: offset + first < rows.length, hasPreviousPage: offset > 0 && rows.length > 0 },
    },
  });
}

/** config.yaml cannot have rows with integers beyond 2^53. Even and odd ids are on different shards. */
async function addSales(caller: Caller): Promise<void> {
  const inputs = sales.map((sale) => ({ ...sale, status: String(sale['status']).replace('-', '_') }));
  for (let from = 0; from < inputs.length; from += 200) {
    const [odd, even] = [0, 1].map((rest) =>
      inputs.slice(from, from + 200).filter((_, at) => at % 2 === rest),
    );
    const { errors } = await caller.post(
      `mutation ($odd: AddSalesInput!, $even: AddSalesInput!) {
        a: addSales(input: $odd) { bookmark } b: addSales(input: $even) { bookmark } }`,
      { odd: { sales: odd }, even: { sales: even } },
    );
    expect(errors).toBeUndefined();
  }
}

/** Makes some rows older than the field `level`: they have no value, and show its default. */
const forgetDefaults = `
  local format, place = box.space.sales:format(), nil
  for i, field in ipairs(format) do
    if field.name == 'level' then place, field.is_nullable = i, true end
  end
  box.space.sales:format(format)
  box.atomic(function()
    for _, row in ipairs(box.space.sales:select()) do
      if row[place] == 3 and row[1] % 3 == 0 then box.space.sales:update(row[1], {{'=', place, box.NULL}}) end
    end
  end)`;

describe.each(kinds)('$name', ({ name, traits, start }) => {
  const running: { stop(): Promise<void> }[] = [];
  const keep: Keep = (each) => {
    running.unshift(each);
    return each;
  };
  const hasTimes = engine === 'tarantool3' || !traits.includes('existing');
  const used = columns.filter(({ declared }) => hasTimes || declared.type !== 'datetime');
  let [cluster, callers]: [TestCluster | undefined, World['callers']] = [undefined, []];
  /** Each test has its own requests, whichever others run. */
  const worldOf = (part: number): World => ({
    random: new Random(seed + 10 * kinds.findIndex((kind) => kind.name === name) + part),
    used,
    callers,
  });

  beforeAll(async () => {
    const isExisting = traits.includes('existing');
    cluster = await start(spacesOf(isExisting ? sales : [], used), keep);
    const gateway = keep(await startWithTokens(cluster, { MAX_COST: '100000', REQUEST_TIMEOUT_MS: '60000' }));
    const all = { caller: await gateway.as({}, 'sales:all'), tenants: null };
    if (!isExisting) await addSales(all.caller);
    if (!traits.includes('plain'))
      for (const node of cluster.names) await cluster.evaluate(node, forgetDefaults);
    const restricted = [['acme'], ['bolt', 'core']].map(async (tenants) => ({
      caller: await gateway.as({ tenant: tenants }),
      tenants,
    }));
    callers = [all, all, ...(await Promise.all(restricted))];
  });
  afterAll(async () => {
    for (const each of running) await each.stop();
  });

  test('groups and totals', async () => {
    const world = worldOf(1);
    for (let round = 0; round < rounds; round += 1) await checkGroups(world);
  });

  test('offsets', async () => {
    const world = worldOf(2);
    for (let round = 0; round < rounds / 2; round += 1) await checkOffset(world);
  });

  if (name === 'sharded')
    test('each row counts once while buckets move', async () => {
      if (cluster === undefined) throw new Error('The cluster has not started');
      const [shards, world] = [new ShardedCluster(cluster), worldOf(3)];
      const check = () => Promise.all([checkGroups(world), checkGroups(world), checkOffset(world)]);
      const checkUntil = async (move: Promise<void>) => {
        const state = { isMoving: true };
        const checking = async () => {
          while (state.isMoving) await check();
        };
        await Promise.all([move.finally(() => (state.isMoving = false)), checking()]);
      };
      // At these stages both shards have the rows of the bucket. The first bucket is pinned.
      for (const [bucket, to, stage] of [
        [3, 'shard-b', 'sending'],
        [2, 'shard-a', 'arrived'],
      ] as const) {
        const finish = await shards.pauseMove(bucket, to, stage);
        for (let round = 0; round < rounds / 8; round += 1) await check();
        await checkUntil(finish());
      }
      for (const bucket of [3, 4]) await checkUntil(shards.moveBucket(bucket, 'shard-a'));
      for (const bucket of [2, 3, 4]) await checkUntil(shards.moveBucket(bucket, 'shard-b'));
    });
});

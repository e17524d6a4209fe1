import { SeededRandom } from '../../../tools/testkit/random.js';
import type { Spaces } from '../../cluster/cases/table.js';

/* The rows of groups.properties.test.ts, and what their values mean. It shares no code with the gateway. */

export type Value = string | number | boolean | null;
/** By the names of GraphQL. */
export type Sale = Readonly<Record<string, Value>>;
/** Equal for values that are one group, and ordered as they are. */
export type Normal = bigint | number | string | null;

export class Random extends SeededRandom {
  of<T>(choices: readonly T[]): T {
    const choice = choices[this.between(0, choices.length - 1)];
    if (choice === undefined) throw new Error('There is no choice');
    return choice;
  }

  /** Up to `max` different ones. */
  some<T>(choices: readonly T[], max: number): T[] {
    const length = choices.length === 0 ? 0 : this.between(0, max);
    return [...new Set(Array.from({ length }, () => this.of(choices)))];
  }
}

export const scaleOf = (text: Value): number => String(text).split('.')[1]?.length ?? 0;

/** More digits behind the point than any value or average has. */
export const maxScale = 30;

export function scaled(text: Value): bigint {
  const [whole = '', fraction = ''] = String(text).split('.');
  return BigInt(whole + fraction.padEnd(maxScale, '0'));
}

function nanosecondsOf(time: Value): bigint {
  const [seconds, fraction = ''] = String(time).slice(0, -1).split('.');
  return BigInt(Date.parse(`${seconds}Z`)) * 1_000_000n + BigInt(fraction.padEnd(9, '0'));
}

/** Changes of daylight saving, also at midnight; a day that Samoa skipped; ends of months and years; times before 1970. */
const days =
  '2026-03-29 2026-10-25 2018-11-04 2018-02-18 2025-10-05 2011-12-30 2024-03-01 2026-01-01 1972-01-07 1960-01-01 2099-07-01'.split(
    ' ',
  );

/** At a quarter of an hour, where a day of some zone begins, or just before. */
function drawTime(random: Random): string {
  const at = Date.parse(random.of(days)) + random.between(-60, 60) * 900_000;
  const fraction = random.of(['', '', '.999', '.999999999']);
  return `${new Date(at - (fraction === '' ? 0 : 1_000)).toISOString().slice(0, 19)}${fraction}Z`;
}

export interface Column {
  /** In GraphQL. */
  readonly name: string;
  readonly declared: { readonly type: string; readonly [key: string]: unknown };
  readonly draw: (random: Random) => Value;
  readonly normal: (value: Value) => Normal;
  /** Which totals it has. Sums of `inexact` floats depend on the order of the rows. */
  readonly totals?: 'exact' | 'float' | 'inexact' | 'extremes';
}

const oneOf =
  (...values: readonly Value[]) =>
  (random: Random) =>
    random.of(values);
const optional = { is_nullable: true };
const exact = { normal: scaled, totals: 'exact' } as const;

export const columns: readonly Column[] = [
  {
    name: 'tenant',
    declared: { type: 'string', index: true },
    draw: oneOf('acme', 'acme', 'acme', 'bolt', 'core'),
    normal: String,
    totals: 'extremes',
  },
  {
    name: 'status',
    declared: { type: 'string', values: ['open', 'in-progress', 'in_review', 'DONE'], index: true },
    draw: oneOf('open', 'in-progress', 'in_review', 'DONE'),
    normal: (value) => String(value).replace('in_progress', 'in-progress'),
  },
  {
    name: 'city',
    declared: { type: 'string', collation: 'unicode_ci', index: true, ...optional },
    draw: oneOf(
      'Zürich',
      'zurich',
      'ZURICH',
      'aachen',
      'Århus',
      'arhus',
      'Évora',
      'Essen',
      'Straße',
      'strasse',
    ),
    normal: (value) => String(value).normalize('NFD').replace(/\p{M}/gu, '').toLowerCase().replace('ß', 'ss'),
    totals: 'extremes',
  },
  {
    name: 'code',
    declared: { type: 'string', ...optional },
    // UTF-16 orders the last two differently.
    draw: oneOf('Z', 'a', 'A', 'a b', 'null', '10', '9', 'é', 'ｚ', '😀'),
    normal: String,
    totals: 'extremes',
  },
  {
    name: 'quantity',
    declared: { type: 'integer', index: true, ...optional },
    draw: (random) => random.of([2 ** 31 - 1, ...Array<number>(9).fill(random.between(-5, 12))]),
    normal: Number,
    totals: 'exact',
  },
  {
    name: 'level',
    declared: { type: 'unsigned', default: 3 },
    draw: oneOf(0, 3, 3, 10),
    normal: Number,
    totals: 'exact',
  },
  {
    name: 'balance',
    declared: { type: 'integer', min: -(2n ** 63n), max: 2n ** 63n - 1n, ...optional },
    draw: (random) =>
      String(
        random.of([-1n, 1n]) *
          (random.of([3n, 10n ** 14n, 2n ** 53n, 2n ** 63n - 2n]) + BigInt(random.between(-1, 1))),
      ),
    ...exact,
  },
  {
    name: 'bytes',
    declared: { type: 'unsigned', max: 2n ** 64n - 1n, index: true },
    draw: (random) =>
      String(random.of([2n, 2n ** 53n, 2n ** 63n + 1n, 2n ** 64n - 1n]) - BigInt(random.between(0, 2))),
    ...exact,
  },
  {
    name: 'price',
    declared: { type: 'decimal', index: true, ...optional },
    draw: oneOf('0', '0.00', '1.5', '1.50', '-1.500', '0.99', '10', '9.99', '100', '-0.05', '19.999'),
    ...exact,
  },
  {
    name: 'assets',
    declared: { type: 'decimal', ...optional },
    // Their sums have more digits than a decimal of Tarantool.
    draw: oneOf(
      '9'.repeat(38),
      `-${'9'.repeat(37)}8`,
      '0.000000000000000001',
      '12345678901234567890.123456789',
      '-7',
    ),
    ...exact,
  },
  {
    name: 'weight',
    declared: { type: 'double', ...optional },
    // No whole ones: Tarantool 2.6 cannot move them to another shard.
    draw: (random) => (2 * random.between(-4, 12) + 1) / 8,
    normal: Number,
    totals: 'float',
  },
  {
    name: 'ratio',
    declared: { type: 'number' },
    draw: oneOf(0, 0.1, 0.3, 0.1 + 0.2, -2, 7, 1e-7, 123_456.789),
    normal: Number,
    totals: 'inexact',
  },
  { name: 'paid', declared: { type: 'boolean', ...optional }, draw: oneOf(true, false), normal: Number },
  {
    name: 'token',
    declared: { type: 'uuid', ...optional },
    draw: (random) =>
      `${random.of(['00000100', '00000001', 'f47ac10b'])}-58cc-4372-a567-0e02b2c3d47${random.between(0, 1)}`,
    normal: String,
  },
  {
    name: 'shopId',
    declared: { type: 'unsigned', references: 'shops', ...optional },
    draw: oneOf(1, 2, 9, 10),
    normal: Number,
  },
  {
    name: 'due',
    declared: { type: 'date', ...optional },
    draw: oneOf(...days, '2025-12-31', '2024-02-29', '0999-12-31'),
    normal: String,
    totals: 'extremes',
  },
  {
    name: 'at',
    declared: { type: 'datetime', index: true, ...optional },
    draw: drawTime,
    normal: nanosecondsOf,
    totals: 'extremes',
  },
];

const known = new Map<Column['normal'], Map<Value, Normal>>();

/** Cached: few values occur in many rows. */
export function normalOf({ normal }: Pick<Column, 'normal'>, value: Value | undefined): Normal {
  if (value == null) return null;
  const ofColumn = known.get(normal) ?? new Map<Value, Normal>();
  const found = ofColumn.get(value) ?? normal(value);
  known.set(normal, ofColumn.set(value, found));
  return found;
}

/** Null first; texts by their bytes. */
export function compare(a: Normal, b: Normal): number {
  if (a === b) return 0;
  if (a === null || b === null) return a === null ? -1 : 1;
  if (typeof a === 'string' && typeof b === 'string') return Buffer.compare(Buffer.from(a), Buffer.from(b));
  return a < b ? -1 : 1;
}

export const drawSales = (random: Random, length: number): Sale[] =>
  Array.from({ length }, (_, at) => ({
    id: at + 1,
    ...Object.fromEntries(
      columns.map(({ name, declared, draw }) => [
        name,
        declared['is_nullable'] === true && random.next() < 0.2 ? null : draw(random),
      ]),
    ),
  }));

export const shopNameOf = (id: Value): string => `Shop ${id}`;

export function spacesOf(sales: readonly Sale[], used: readonly Column[]): Spaces {
  const id = { name: 'id', type: 'unsigned' };
  return {
    shops: {
      fields: [id, { name: 'name', type: 'string' }],
      rows: [1, 2, 3, 9, 10].map((each) => [each, shopNameOf(each)]),
    },
    sales: {
      sharding_key: ['id'],
      read: { or: [{ permission: 'sales:all' }, { tenant: { claim: 'tenant' } }] },
      indexes: [
        ['tenant', 'status', 'quantity'],
        ['status', 'city'],
      ],
      write: true,
      fields: [id, ...used.map(({ name, declared }) => ({ name, ...declared }))],
      rows: sales.map((sale) => [sale['id'], ...used.map(({ name }) => sale[name])]),
    },
  };
}

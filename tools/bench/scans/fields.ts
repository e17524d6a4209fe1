import type { Cell } from '../../testkit/generated-table.js';
import type { SeededRandom } from '../../testkit/random.js';
import { generateName } from './orders.js';

/* Fields of many types and their random values, for the wide table and for the varied queries. */

interface FieldKind {
  /** The keys of the field in config.yaml. */
  readonly keys: { readonly type: string; readonly [key: string]: unknown };
  readonly sqlType: string;
  readonly generate: (random: SeededRandom) => Cell;
}

export interface Field extends FieldKind {
  /** Lower case without underscores, so that GraphQL has the same name. */
  readonly name: string;
  readonly isNullable: boolean;
}

const nullShare = 0.2;
const states = ['NEW', 'ACTIVE', 'PAUSED', 'CLOSED'] as const;
const words = [
  'delivery',
  'invoice',
  'delayed',
  'warehouse',
  'доставка',
  'Склад',
  'счет',
  'παράδοση',
  '配送',
  '倉庫',
  'فاتورة',
  '📦',
] as const;

const generateDigits = (random: SeededRandom, length: number, radix = 10): string =>
  Array.from({ length }, () => random.between(0, radix - 1).toString(radix)).join('');
const generateWords = (random: SeededRandom, length: number): string =>
  Array.from({ length }, () => random.pick(words)).join(' ');
const generateTime = (random: SeededRandom): string =>
  new Date(random.between(Date.UTC(1965, 0, 1), Date.UTC(2030, 0, 1))).toISOString();

function generateUuid(random: SeededRandom): string {
  const hex = (length: number) => generateDigits(random, length, 16);
  return `${hex(8)}-${hex(4)}-4${hex(3)}-a${hex(3)}-${hex(12)}`;
}

const kinds = {
  level: { keys: { type: 'unsigned' }, sqlType: 'int', generate: (random) => random.between(0, 300) },
  delta: {
    keys: { type: 'integer' },
    sqlType: 'int',
    generate: (random) => random.between(-100_000, 100_000),
  },
  amount: {
    keys: { type: 'decimal' },
    sqlType: 'numeric',
    generate: (random) => (random.between(-5e7, 5e7) / 1e4).toFixed(random.pick([0, 2, 2, 4])),
  },
  balance: {
    keys: { type: 'decimal' },
    sqlType: 'numeric',
    generate: (random) =>
      `${random.between(-1e6, 1e6) || 1}${generateDigits(random, 10)}.${generateDigits(random, 12)}`,
  },
  score: {
    keys: { type: 'double' },
    sqlType: 'float8',
    generate: (random) => (random.next() - 0.25) * 1_000,
  },
  weight: {
    keys: { type: 'number' },
    sqlType: 'float8',
    generate: (random) => random.between(-400, 4_000) / 4,
  },
  token: { keys: { type: 'uuid' }, sqlType: 'uuid', generate: generateUuid },
  flag: { keys: { type: 'boolean' }, sqlType: 'boolean', generate: (random) => random.next() < 0.3 },
  state: {
    keys: { type: 'string', values: states },
    sqlType: 'text',
    generate: (random) => random.pick(states),
  },
  person: { keys: { type: 'string', collation: 'unicode_ci' }, sqlType: 'text', generate: generateName },
  topic: { keys: { type: 'string' }, sqlType: 'text', generate: (random) => generateWords(random, 2) },
  seen: { keys: { type: 'datetime' }, sqlType: 'timestamptz', generate: generateTime },
  due: { keys: { type: 'date' }, sqlType: 'date', generate: (random) => generateTime(random).slice(0, 10) },
  note: {
    keys: { type: 'string', max: 1_000 },
    sqlType: 'text',
    generate: (random) => generateWords(random, random.between(1, 50)),
  },
} satisfies Record<string, FieldKind>;

/** `level1` to `note1` are required. The same kinds follow as nullable fields, from `level2` to `note3`. */
export const allFields: readonly Field[] = [1, 2, 3].flatMap((series) =>
  Object.entries(kinds).map(([name, kind]) => ({
    ...kind,
    name: `${name}${series}`,
    isNullable: series > 1,
  })),
);

/** The fields in config.yaml, after an id. */
export const declareFields = (fields: readonly Field[]): readonly object[] => [
  { name: 'id', type: 'unsigned' },
  ...fields.map(({ name, keys, isNullable }) => ({ name, ...keys, is_nullable: isNullable })),
];

export function generateValues(fields: readonly Field[], random: SeededRandom): Record<string, Cell> {
  const values: Record<string, Cell> = {};
  for (const { name, isNullable, generate } of fields)
    values[name] = isNullable && random.next() < nullShare ? null : generate(random);
  return values;
}

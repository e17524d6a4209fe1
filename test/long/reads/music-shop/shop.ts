import type { SeededRandom } from '../../../../tools/testkit/random.js';
import type { Kind, Keep } from '../../../cluster/cases/kinds.js';
import type { Field, Space } from '../../../cluster/cases/table.js';
import type { TestCluster } from '../../../support/cluster.js';

/* A generated music shop with the spaces, references and sizes of Luis Rocha's Chinook database: 15,607 rows. */

export type Value = string | number | null;
export type Item = Readonly<Record<string, Value>>;

export interface Column {
  readonly name: string;
  readonly type: 'unsigned' | 'number' | 'string' | 'date';
  /** `at` counts the rows from 0. */
  readonly draw: (random: SeededRandom, at: number) => Value;
  readonly is_nullable?: true;
  readonly index?: true;
  readonly references?: string;
}

export interface Table {
  readonly name: string;
  readonly columns: readonly Column[];
  readonly key: readonly string[];
  readonly rows: readonly Item[];
}

const sizes = {
  artists: 275,
  albums: 347,
  genres: 25,
  formats: 5,
  tracks: 3_503,
  playlists: 18,
  playlist_tracks: 8_715,
  employees: 8,
  customers: 59,
  invoices: 412,
  invoice_lines: 2_240,
};
type Name = keyof typeof sizes;

const keys: Readonly<Record<string, readonly string[]>> = {
  playlist_tracks: ['playlist_id', 'track_id'],
  invoice_lines: ['invoice_id', 'line'],
};
const onHomeShard = new Set(['genres', 'formats', 'playlists', 'employees']);

/** From 1 to `max`. Low numbers are the most frequent: a third of all tracks have the first genre. */
const skewed = (random: SeededRandom, max: number): number => 1 + Math.floor(max * random.next() ** 3);

const syllables = ['an', 'bel', 'cor', 'da', 'el', 'fi', 'go', 'hu', 'is', 'jo', 'ka', 'lu'] as const;
const word = (number: number): string =>
  number === 0 ? '' : `${syllables[number % syllables.length]}${word(Math.floor(number / syllables.length))}`;

const text = (name: string, distinct: number): Column => ({
  name,
  type: 'string',
  draw: (random) => word(distinct < 100 ? skewed(random, distinct) : random.between(1, distinct)),
});
const whole = (name: string, max: number): Column => ({
  name,
  type: 'unsigned',
  draw: (random) => random.between(1, max),
});
const day = (name: string): Column => ({
  name,
  type: 'date',
  draw: (random) => new Date(Date.UTC(2021, 0, random.between(1, 1_800))).toISOString().slice(0, 10),
});
const price: Column = {
  name: 'unit_price',
  type: 'number',
  draw: (random) => (random.next() < 0.94 ? 0.99 : 1.99),
};
const id: Column = { name: 'id', type: 'unsigned', draw: (_, at) => at + 1 };
const indexed = (column: Column): Column => ({ ...column, index: true });
const optional = (column: Column): Column => ({
  ...column,
  is_nullable: true,
  draw: (random, at) => (random.next() < 0.2 ? null : column.draw(random, at)),
});

function columnsOf(count: (name: Name) => number): Record<Name, readonly Column[]> {
  const to = (references: Name, name = `${references.slice(0, -1)}_id`): Column => ({
    ...whole(name, count(references)),
    references,
  });
  const mostlyTo = (references: Name): Column => ({
    ...to(references),
    draw: (random) => skewed(random, count(references)),
  });
  /** With `roundOf`, each pair is another. */
  const inTurn = (references: Name): Column => ({
    ...to(references),
    draw: (_, at) => (at % count(references)) + 1,
  });
  const roundOf = (at: number, name: Name) => Math.floor(at / count(name));
  const name = indexed(text('name', 20_000));
  return {
    artists: [id, name],
    albums: [id, indexed(text('title', 20_000)), mostlyTo('artists')],
    genres: [id, name],
    formats: [id, name],
    tracks: [
      id,
      name,
      optional(to('albums')),
      mostlyTo('formats'),
      mostlyTo('genres'),
      optional(text('composer', 850)),
      indexed(whole('milliseconds', 600_000)),
      whole('bytes', 9_000_000),
      price,
    ],
    playlists: [id, name],
    playlist_tracks: [
      {
        ...to('playlists'),
        draw: (random, at) => 1 + 6 * (skewed(random, count('playlists') / 6) - 1) + roundOf(at, 'tracks'),
      },
      inTurn('tracks'),
    ],
    employees: [id, name, text('title', 5), optional(to('employees', 'manager_id')), day('hired_on')],
    customers: [
      id,
      name,
      optional(text('company', 20_000)),
      text('city', 53),
      indexed(text('country', 24)),
      to('employees'),
    ],
    invoices: [
      id,
      to('customers'),
      indexed(day('day')),
      text('country', 24),
      indexed({ name: 'total', type: 'number', draw: (random) => skewed(random, 25) - 0.5 }),
    ],
    invoice_lines: [
      inTurn('invoices'),
      { name: 'line', type: 'unsigned', draw: (_, at) => roundOf(at, 'invoices') + 1 },
      to('tracks'),
      price,
      whole('quantity', 3),
    ],
  };
}

/** Above a `scale` of 1, every field has an index. */
export function createShop(random: SeededRandom, scale: number): readonly Table[] {
  const counts = new Map(Object.entries(sizes).map(([name, size]) => [name, size * scale]));
  return Object.entries(columnsOf((name) => sizes[name] * scale)).map(([name, given]) => {
    const columns = given.map((column) =>
      scale > 1 && column !== id && !column.references ? indexed(column) : column,
    );
    const rowAt = (_: unknown, at: number) =>
      Object.fromEntries(columns.map((column) => [column.name, column.draw(random, at)]));
    return {
      name,
      columns,
      key: keys[name] ?? ['id'],
      rows: Array.from({ length: counts.get(name) ?? 0 }, rowAt),
    };
  });
}

const valuesOf = ({ rows }: Table): Value[][] => rows.map((row) => Object.values(row));

function fieldOf(column: Column): Field {
  const { draw: _, ...field } = column;
  return field;
}

const declarationOf = ({ name, columns, key }: Table): Space => ({
  fields: columns.map(fieldOf),
  ...(key.length > 1 && { key }),
  ...(!onHomeShard.has(name) && { sharding_key: key.slice(0, 1) }),
});

/** Keeps the rows of this node's buckets. The first field is the sharding key, and `kinds.ts` has four buckets. */
const insert = `
  local name, rows, is_sharded = ...
  local space, buckets = box.space[name], box.space._bucket
  box.begin()
  for _, row in ipairs(rows) do
      local bucket = is_sharded and row[1] % 4 + 1 or 1
      local status = buckets and (buckets:get(bucket) or {}).status
      if buckets == nil or status == 'active' or status == 'pinned' then
          row[#row + 1] = is_sharded and bucket or nil
          space:insert(row)
      end
  end
  require('replicaset.leadership').commit(5)`;

/** `rules` are the `read` rules, by space. */
export async function startShop(
  tables: readonly Table[],
  { kind, keep, rules }: { kind: Kind; keep: Keep; rules: Readonly<Record<string, object>> },
): Promise<TestCluster> {
  const isSelectOnly = kind.traits.includes('plain');
  const spaces = tables.map((table) => {
    const access = Object.keys(rules).length > 0 && { read: rules[table.name] ?? true, write: true };
    return [
      table.name,
      { ...declarationOf(table), ...access, ...(isSelectOnly && { rows: valuesOf(table) }) },
    ] as const;
  });
  const cluster = await kind.start(Object.fromEntries(spaces), keep);
  for (const table of isSelectOnly ? [] : tables) {
    const [rows, isSharded] = [
      valuesOf(table),
      kind.traits.includes('sharded') && !onHomeShard.has(table.name),
    ];
    while (rows.length > 0) {
      const batch = rows.splice(0, 2_000);
      await Promise.all(
        cluster.names.map((node) => cluster.evaluate(node, insert, table.name, batch, isSharded)),
      );
    }
  }
  return cluster;
}

import { expect, test } from 'vitest';
import { parseRows, type Row } from '../../../src/records/model/row.js';
import { findField, findSpace } from '../../../src/records/model/space.js';
import {
  intersectFilters,
  uniteFilters,
  createCompoundFilter,
  createRowMatcher,
  negateFilter,
  listFieldOperators,
  type RowFilter,
} from '../../../src/records/query/filter.js';
import { WatchIndex } from '../../../src/records/store/watches/watch-index.js';
import type { FieldSpan } from '../../../src/records/store/watches/watch-keys.js';
import type { StoredValue } from '../../../src/records/values/stored-value.js';
import { Random } from '../../long/reads/sales.js';
import { seed } from '../../support/setup/seed.js';
import { declare } from '../../support/spaces.js';

const long = 'x'.repeat(70);
const wide = ['9007199254740992', '9007199254740993', '9223372036854775807'];
const times = [
  '1960-01-01T00:00:00',
  '1969-12-31T23:59:59.999',
  '1970-01-01T00:00:00',
  '2026-01-31T12:00:00',
];

/** Neighbors, and different spellings of one value. */
const columns: readonly (readonly [declared: object, values: readonly StoredValue[]])[] = [
  [{ type: 'unsigned' }, [0, 1, 2, 15, 16, 17, 1_000]],
  [{ type: 'unsigned', default: 16 }, [0, 15, 16, 17]],
  [{ type: 'unsigned', max: 1e19 }, [0, 7, ...wide]],
  [{ type: 'integer' }, [-17, -16, -15, -1, 0, 1, 16]],
  [{ type: 'number' }, [-1e300, -2.5, -2.25, -0, 0, 5e-324, 0.3, 0.1 + 0.2, 2.5]],
  [{ type: 'double' }, [-2.5, -2.25, -2, 0, 2, 2.25, 2.5]],
  [
    { type: 'decimal' },
    ['-1.50', '-1.5', '-1.25', '0', '0.00', '1.5', '1.500', '1.500000000000000000001', '10'],
  ],
  [
    { type: 'string' },
    ['', 'a', 'a\n', 'ab', 'abc', 'b', '\u00e9', 'e\u0301', 'ｚ', '😀', '😁', `${long}a`, `${long}b`],
  ],
  [{ type: 'string', collation: 'unicode_ci' }, ['a', 'A', 'Ab', 'ä', 'b']],
  [{ type: 'string', values: ['open', 'in-progress'] }, ['open', 'in-progress']],
  [{ type: 'boolean' }, [true, false]],
  [{ type: 'uuid' }, ['0', 'a', 'f'].map((digit) => `6a8f5a1e-52a4-4f8b-a0a1-d80c9f7b123${digit}`)],
  [{ type: 'date' }, ['0999-12-31', '2026-01-01', '2026-01-31', '2026-02-01']],
  [
    { type: 'datetime' },
    [...times, '2026-01-31T12:00:00.000000001', '2026-01-31T12:00:00.000'].map((each) => `${each}Z`),
  ],
  [{ type: 'varbinary' }, ['aGk=', 'aG8=']],
];

const fields = columns.map(([declared], at) => ({
  name: `f${at}`,
  is_nullable: !('default' in declared),
  ...declared,
}));
const space = findSpace(
  'things',
  declare({ things: { fields: [{ name: 'id', type: 'unsigned' }, ...fields] } }),
);
const known = columns.map(([, values], at) => ({ field: findField(`f${at}`, space), values }));

const ofRead = { space, onlyFields: null };

/** Nodes send integers above 2^53 as such. */
const asSent = (value: StoredValue) => (wide.includes(String(value)) ? BigInt(String(value)) : value);

function drawFilter(random: Random, depth: number): RowFilter {
  const { field, values } = random.of(known);
  const conditionOf = ({ name, operand }: ReturnType<typeof listFieldOperators>[number]): RowFilter => {
    const operands = {
      value: random.of(values),
      list: random.some(values, 3),
      flag: random.of([true, false]),
    };
    return { [field.name]: { [name]: operands[operand] } };
  };
  const own = intersectFilters(
    [random.of(listFieldOperators(field)), ...random.some(listFieldOperators(field), 1)].map(conditionOf),
  );
  if (depth === 0) return own;
  const [a, b] = [drawFilter(random, depth - 1), drawFilter(random, depth - 1)];
  return random.of([
    own,
    own,
    intersectFilters([own, a]),
    uniteFilters([a, b]),
    intersectFilters([own, uniteFilters([a, b])]),
    negateFilter(a),
  ]);
}

/** With the filter of the rows in it. */
function drawSpan(random: Random): readonly [FieldSpan, RowFilter] {
  const { field, values } = random.of(
    known.filter((each) => listFieldOperators(each.field).some(({ name }) => name === 'gte')),
  );
  const [gte, lte] = [random.of(values), random.of(values)];
  return [
    {
      field,
      ends: random.of([
        [gte, lte],
        [lte, gte],
      ]),
    },
    { [field.name]: { gte, lte } },
  ];
}

function foundBy<T>(index: WatchIndex<T>, row: Row): ReadonlySet<T> {
  const found = new Set<T>();
  index.forEachCandidate(row, null, (item) => found.add(item));
  return found;
}

test('a row finds every watch whose filter and span it matches, and none that was removed', () => {
  const [random, index] = [new Random(seed), new WatchIndex<number>()];
  const watches = Array.from({ length: 350 }, (_, at) => {
    const filter = drawFilter(random, at % 3);
    const [span, inSpan] = random.next() < 0.3 ? drawSpan(random) : [null, {}];
    const remove = index.add({ ...ofRead, filter, span }, at);
    return {
      at,
      filter,
      inSpan,
      remove,
      matches: createRowMatcher(space, intersectFilters([filter, inSpan])),
    };
  });
  const removed = watches.splice(0, 50);
  for (const { remove } of removed) remove();
  const draw = () => known.map(({ values }) => (random.next() < 0.1 ? null : asSent(random.of(values))));
  for (let id = 1; id <= 30; id++) {
    const values = [id, ...draw()];
    for (const row of parseRows(space, [values])) {
      const [found, matching] = [foundBy(index, row), watches.filter(({ matches }) => matches(row))];
      expect(matching.length).toBeGreaterThan(15);
      expect(
        matching.filter(({ at }) => !found.has(at)),
        values.join(),
      ).toEqual([]);
      expect(removed.filter(({ at }) => found.has(at))).toEqual([]);
    }
  }
});

const day = 86_400_000;
const sequences: readonly (readonly [type: string, valueAt: (at: number) => StoredValue])[] = [
  ['unsigned', (at) => at],
  ['integer', (at) => at - 5_000],
  ['double', (at) => at / 7],
  ['decimal', (at) => (at / 100).toFixed(2)],
  ['string', (at) => `user ${String(at).padStart(5, '0')}`],
  ['date', (at) => new Date(at * day).toISOString().slice(0, 10)],
  ['datetime', (at) => new Date(20_000 * day + at * 1_000).toISOString()],
];

test.for(sequences)(
  'a row finds few of 1,000 watches on other values and pages of type %s',
  ([type, valueAt]) => {
    const field = findField(`f${fields.findIndex((each) => Object(each).type === type)}`, space);
    const index = new WatchIndex<string>();
    for (let at = 0; at < 10_000; at += 20) {
      index.add({ ...ofRead, filter: { [field.name]: { eq: valueAt(at) } }, span: null }, `value ${at}`);
      index.add(
        { ...ofRead, filter: {}, span: { field, ends: [valueAt(at), valueAt(at + 19)] } },
        `page ${at}`,
      );
    }
    const random = new Random(seed);
    const rows = Array.from({ length: 100 }, () =>
      Object.assign([1], { [field.index]: valueAt(random.between(0, 9_999)) }),
    );
    const counts = parseRows(space, rows).map((row) => foundBy(index, row).size);
    expect(Math.min(...counts)).toBeGreaterThan(0);
    expect(Math.max(...counts)).toBeLessThan(50);
  },
);

const texts = findSpace(
  'texts',
  declare({
    texts: {
      search: ['exact', 'collated'],
      fields: [
        { name: 'id', type: 'unsigned' },
        { name: 'exact', type: 'string' },
        { name: 'collated', type: 'string', collation: 'unicode_ci' },
      ],
    },
  }),
);
const textFilters: Readonly<Record<string, (text: string) => RowFilter>> = {
  contains: (contains) => ({ exact: { contains } }),
  startsWith: (starts_with) => ({ exact: { starts_with } }),
  'contains by a collation': (contains) => ({ collated: { contains } }),
  'startsWith by a collation': (starts_with) => ({ collated: { starts_with } }),
  search: (text) => createCompoundFilter({ $search: { text, fields: ['exact', 'collated'] } }, {}),
};

test.for(Object.entries(textFilters))('a row finds each watch with %s that it matches', ([, filterOf]) => {
  const [random, index] = [new Random(seed), new WatchIndex<number>()];
  const pieces = [
    ...Array.from('aAb1 -’ßéйΣς漢한😀ﬁ²\n'),
    'e\u0301',
    'ss',
    'fi',
    "'",
    'a long piece of a text',
  ];
  const drawText = (length: number) => Array.from({ length }, () => random.of(pieces)).join('');
  const values = Array.from({ length: 60 }, () => drawText(random.between(1, 4)));
  const matchers = [...values, ...values.map((each) => each.toUpperCase()), ...pieces].map((text, at) => {
    index.add({ space: texts, onlyFields: null, filter: filterOf(text), span: null }, at);
    return createRowMatcher(texts, filterOf(text));
  });
  for (const text of values.flatMap((each) => [each + drawText(1), drawText(1) + each.normalize('NFD')]))
    for (const row of parseRows(texts, [[1, text, text]])) {
      const found = foundBy(index, row);
      expect(matchers.filter((matches, at) => matches(row) && !found.has(at)).length, text).toBe(0);
    }
});

test.for(Object.entries(textFilters))('a row finds one of 1,000 watches with %s', ([, filterOf]) => {
  const index = new WatchIndex<number>();
  for (let at = 1_000; at < 2_000; at++)
    index.add({ space: texts, onlyFields: null, filter: filterOf(`Team${at}`), span: null }, at);
  const rows = parseRows(texts, [[1, 'Team1234 in Oslo', 'téam1234 in Oslo']]);
  expect(rows.map((row) => [...foundBy(index, row)])).toEqual([[1_234]]);
});

test('a change finds no watch of a relation whose fields it leaves alone', () => {
  const index = new WatchIndex<string>();
  index.add({ space: texts, onlyFields: [1], filter: {}, span: null }, 'found');
  const found: unknown[] = [];
  for (const row of parseRows(texts, [[1, 'a', 'b']]))
    for (const changed of [[2], [1, 2], null])
      index.forEachCandidate(row, changed, () => found.push(changed));
  expect(found).toEqual([[1, 2], null]);
});

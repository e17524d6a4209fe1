import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import {
  createCompoundFilter,
  everyRow,
  flattenAnd,
  flattenFilter,
  isFlat,
  listRelationFilters,
  mapFilter,
  noRow,
  omitNestedFilters,
  toRelationFilter,
  type RelationFilter,
  type RowFilter,
} from '../../../src/records/query/filter.js';

/* The walks of filters are compared with a model that takes a filter for plain JSON, and each condition for a boolean variable. */

const variables = ['a', 'b', 'c', 'related_a', 'related_b'];
const isSet = fc.record({ eq: fc.boolean() }, { noNullPrototype: true });
const someKeys = { requiredKeys: [], noNullPrototype: true };
const conditions = fc.record({ a: isSet, b: isSet, c: isSet }, someKeys);

function createFilters(depth: number): fc.Arbitrary<RowFilter> {
  const flat = fc.oneof(fc.constantFrom(everyRow, noRow), conditions, conditions);
  if (depth === 0) return flat;

  const nested = createFilters(depth - 1);
  const list = fc.array(nested, { maxLength: 2 });
  const relation = fc
    .tuple(fc.constantFrom('related_a', 'related_b'), nested)
    .map(([space, filter]) => toRelationFilter({ space, by: 'parent_id', isList: false }, filter));
  const $related = fc.array(relation, { minLength: 1, maxLength: 2 });
  const combinations = fc.record({ $and: list, $or: list, $not: nested, $related }, someKeys);
  const compound = fc
    .tuple(combinations, conditions)
    .map(([keys, own]) => createCompoundFilter(keys, { ...own }));
  return fc.oneof(flat, compound, compound);
}

const filters = createFilters(3);
const trueVariables = fc.subarray(variables).map((names) => new Set(names));

function matches(filter: RowFilter, truths: ReadonlySet<string>): boolean {
  const { $and = [], $or, $not, $related = [] } = filter;
  const matchesNested = (nested: RowFilter) => matches(nested, truths);
  return (
    variables.every((name) => filter[name] === undefined || filter[name]['eq'] === truths.has(name)) &&
    $and.every(matchesNested) &&
    ($or === undefined || $or.some(matchesNested)) &&
    ($not === undefined || !matchesNested($not)) &&
    $related.every(({ space }) => truths.has(space))
  );
}

/** Lists the objects that a path of these keys leads to, in the order of the keys. */
function listReachable(value: object, keys: readonly string[]): readonly object[] {
  const children: object[] = keys.flatMap((key) => Reflect.get(value, key) ?? []);
  return [value, ...children.flatMap((child) => listReachable(child, keys))];
}

const keepRelation = (related: RelationFilter) => createCompoundFilter({ $related: [related] });

test('a walk lists each subfilter after its parent, and enters no relation', async () => {
  await fc.assert(
    fc.property(filters, (filter) => {
      const reachable = listReachable(filter, ['$and', '$or', '$not']);
      expect(flattenFilter(filter)).toEqual(reachable);
      expect(flattenAnd(filter)).toEqual(listReachable(filter, ['$and']));
      expect(listRelationFilters(filter)).toEqual(
        reachable.flatMap((part) => Reflect.get(part, '$related') ?? []),
      );
      expect(isFlat(omitNestedFilters(filter))).toBe(true);
    }),
  );
});

test('a filter whose parts are replaced by equivalent ones matches the same rows', async () => {
  await fc.assert(
    fc.property(filters, trueVariables, fc.boolean(), (filter, truths, simplifies) => {
      const mapped = mapFilter(filter, {
        field: (name, { eq }) => (eq === truths.has(name) ? everyRow : noRow),
        relation: ({ space }) => ({ [space]: { eq: true } }),
        simplifies,
      });
      expect(listRelationFilters(mapped)).toEqual([]);
      expect(matches(mapped, truths)).toBe(matches(filter, truths));
    }),
  );
});

test('constants that follow the negations give an upper and a lower bound of a filter', async () => {
  await fc.assert(
    fc.property(filters, trueVariables, fc.boolean(), (filter, truths, simplifies) => {
      const assume = (plain: RowFilter, negated: RowFilter) =>
        mapFilter(filter, {
          relation: (_related, { isNegated }) => (isNegated ? negated : plain),
          simplifies,
        });
      const results = [assume(noRow, everyRow), filter, assume(everyRow, noRow)].map((each) =>
        Number(matches(each, truths)),
      );
      expect(results).toEqual(results.toSorted((a, b) => a - b));
    }),
    { numRuns: 500 },
  );
});

test('a part is negated inside an odd number of `$not`', async () => {
  const relation = toRelationFilter({ space: 'related_a', by: 'parent_id', isList: false }, everyRow);
  await fc.assert(
    fc.property(fc.array(fc.constantFrom('$and', '$or', '$not'), { maxLength: 6 }), (keys) => {
      let filter = createCompoundFilter({ $related: [relation] }, { a: { eq: true } });
      for (const key of keys)
        filter = createCompoundFilter(key === '$not' ? { $not: filter } : { [key]: [filter] });

      const seen: boolean[] = [];
      const record = ({ isNegated }: { isNegated: boolean }) => {
        seen.push(isNegated);
        return everyRow;
      };
      mapFilter(filter, {
        field: (_name, _conditions, polarity) => record(polarity),
        relation: (_related, polarity) => record(polarity),
        simplifies: false,
      });
      const isOdd = keys.filter((key) => key === '$not').length % 2 === 1;
      expect(seen).toEqual([isOdd, isOdd]);
    }),
  );
});

test('a filter of constants is simplified to a constant', async () => {
  await fc.assert(
    fc.property(filters, (filter) => {
      const mapped = mapFilter(filter, { field: () => everyRow, relation: () => noRow, simplifies: true });
      expect([everyRow, noRow]).toContain(mapped);
    }),
  );
});

test('a filter that is not simplified keeps all its relations, and stays the same object if it has none', async () => {
  await fc.assert(
    fc.property(filters, (filter) => {
      const relations = listRelationFilters(filter);
      const mapped = mapFilter(filter, { relation: keepRelation, simplifies: false });
      expect(new Set(listRelationFilters(mapped))).toEqual(new Set(relations));
      expect(mapped === filter).toBe(relations.length === 0);
    }),
  );
});

test('a search is kept, and is not taken for a field', () => {
  const search = createCompoundFilter({ $search: { fields: ['a'], text: 'word' } });
  expect(mapFilter(search, { field: () => noRow, relation: keepRelation, simplifies: true })).toEqual(search);
});

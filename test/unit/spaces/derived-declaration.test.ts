import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { parseDeclaration } from '../../../src/records/declaration/declaration.js';
import { derivedKeys } from '../../../src/records/declaration/derived-keys.js';
import { listConstraintPermissions } from '../../../src/records/model/constraints.js';
import { findField, findSpace } from '../../../src/records/model/space.js';
import { findTreeViolations, maxAncestors } from '../../../src/records/model/tree.js';
import { fieldsOf } from '../../support/existing-spaces.js';

/** Parses a firm whose space `workers` has further keys, and whose reference `boss_id` has other keys. */
function parseFirm(keys: object, boss: object = {}) {
  return parseDeclaration({
    offices: { fields: fieldsOf('id:unsigned city:string'), derived: { size: { count: 'workers' } } },
    workers: {
      fields: fieldsOf(
        'id:unsigned boss_id:unsigned? office_id:unsigned? pay:decimal? days:unsigned? custom:map?',
        {
          boss_id: { references: 'workers', inverse: 'reports', tree: true, ...boss },
          office_id: { references: 'offices' },
          pay: { permission: 'pay:read' },
        },
      ),
      ...keys,
    },
    trips: {
      sharding_key: ['id'],
      fields: fieldsOf('id:unsigned worker_id:unsigned', { worker_id: { references: 'workers' } }),
    },
  });
}

const parseFormula = (yaml: string) => parseFirm({ derived: { value: parse(`{ ${yaml} }`) } });

describe('a derived field', () => {
  test.each([
    ['from: boss.office.city', 'string', ['offices:read', 'workers:read']],
    ['from: office.size', 'integer', ['offices:read', 'workers:read']],
    ['from: custom.sizes.shoe, type: unsigned', 'unsigned', []],
    ['count: descendants, filter: { pay: { gt: 1 } }', 'integer', ['pay:read', 'workers:read']],
    ['max: ancestors.pay', 'decimal', ['pay:read', 'workers:read']],
    ['subtract: [days, 30]', 'integer', []],
    ['multiply: [days, 0.5]', 'decimal', []],
  ])('with %s has the type %s, and needs %j', (yaml, type, permissions) => {
    const { spaces, problems } = parseFormula(yaml);
    expect(problems).toEqual([]);
    const field = findField('value', findSpace('workers', spaces));
    expect(field.type).toBe(type);
    expect(new Set(field.derivation?.permissions)).toEqual(new Set(permissions));
  });

  test.each([
    ['', 'must be a map'],
    ['count: reports, from: boss.pay', 'must have exactly one of'],
    ['count: reports, index: true', 'is not for a derived field, which is never stored'],
    ['count: boss', '"boss" must be a list of workers'],
    ['count: reports.pay', 'count must name only a list'],
    ['count: reports, filter: { days: { claim: sub } }', 'cannot test a claim'],
    ['count: trips', 'would cross shards at trips.worker_id'],
    ['from: pay', 'from must be a path'],
    ['from: reports.pay', 'reports is a list'],
    ['from: office.town', 'offices has no field "town"'],
    ['from: boss.boss.boss.boss.pay', 'can follow 3 relations at most'],
    ['from: boss.value', 'depends on itself'],
    ['from: boss.pay, type: string', 'remove type'],
    ['from: custom.shirt', 'needs the type of its JSON value'],
    ['sum: reports.office_id', 'office_id must be a number'],
    ['add: [pay]', 'must be a list of 2 to 20'],
    ['add: [pay, boss.pay]', 'declare boss.pay as a derived field'],
  ])('with { %s } is refused', (yaml, problem) => {
    expect(parseFormula(yaml).problems).toEqual([expect.stringContaining(problem)]);
  });

  test.each(['pay', 'boss', 'reports', 'ancestors', 'id'])('cannot have the taken name %s', (name) => {
    const { problems } = parseFirm({ derived: { [name]: { add: ['days', 1] } } });
    expect(problems).toEqual([expect.stringContaining('use another name')]);
  });

  test.each([
    [{ checks: { small: { level: { lt: 5 } } } }, {}],
    [{ checks: { small: { days: { lt: { field: 'level' } } } } }, {}],
    [{}, { same: ['level'] }],
  ])('is refused in the constraint %j %j', (keys, boss) => {
    const { problems } = parseFirm({ derived: { level: { count: 'ancestors' } }, ...keys }, boss);
    expect(problems).toEqual([expect.stringContaining('level is a derived field, which is computed')]);
  });

  test('is either parsed or reported, whatever its keys are', async () => {
    const name = fc.constantFrom(
      'boss',
      'office',
      'reports',
      'ancestors',
      'pay',
      'custom',
      'size',
      'a',
      'b',
      '',
      'constructor',
    );
    const path = fc.array(name, { minLength: 1, maxLength: 3 }).map((names) => names.join('.'));
    const value = fc.oneof(
      path,
      fc.array(fc.oneof(name, fc.double()), { maxLength: 3 }),
      fc.jsonValue({ maxDepth: 2 }),
    );
    const entry = fc.dictionary(fc.constantFrom(...Object.keys(derivedKeys)), value, {
      minKeys: 1,
      maxKeys: 2,
    });
    await fc.assert(
      fc.property(entry, (a) => {
        const { spaces, problems } = parseFirm({ derived: { a, b: { count: 'reports' } } });
        expect(findSpace('workers', spaces).derived).toHaveLength(problems.length === 0 ? 2 : 1);
        for (const problem of problems) expect(problem).toMatch(/^spaces\.workers\.derived\.a[.:]/);
      }),
      { numRuns: 100 },
    );
  });
});

describe('a tree', () => {
  test.each([
    [{}, { is_nullable: false }, 'tree: needs is_nullable: true'],
    [{}, { references: 'offices' }, 'tree: is for a reference to its own space'],
    [{}, { inverse_row: 'deputy' }, 'inverse_row: needs unique: true'],
    [{ sharding_key: ['id'] }, {}, 'tree: is not for a space with a sharding_key'],
    [{ read: { trips: {} } }, {}, 'workers.read: would cross shards at trips.worker_id'],
    [{ write: { not: { ancestors: { trips: {} } } } }, {}, 'workers.write: would cross shards'],
    [
      {
        rows: [
          [1, 2],
          [2, 1],
        ],
      },
      {},
      'rows[1][1]: would put the row below itself',
    ],
    [{ rows: [{ boss_id: 1 }] }, {}, 'rows[0][1]: would put the row below itself'],
  ])('with %j and %j is refused', (keys, boss, problem) => {
    expect(parseFirm(keys, boss).problems).toContainEqual(expect.stringContaining(problem));
  });

  test('can be renamed, and have a write rule that crosses shards outside its walk', () => {
    expect(parseFirm({ renamed_from: 'hands', write: { ancestors: {}, trips: {} } }).problems).toEqual([]);
  });

  test('with a hidden reference lets only its readers move rows, because a refusal reveals a descendant', () => {
    const space = findSpace('workers', parseFirm({}, { permission: 'bosses:read' }).spaces);
    expect(listConstraintPermissions(space, findField('boss_id', space), 'stored')).toEqual(['bosses:read']);
  });

  test('is violated by exactly the rows that are their own ancestors', async () => {
    await fc.assert(
      fc.property(fc.array(fc.option(fc.nat(10), { nil: undefined }), { maxLength: 10 }), (parents) => {
        const isOwnAncestor = (row: number) => {
          let ancestor = parents[row];
          for (let step = 0; step < parents.length && ancestor !== row; step++)
            ancestor = parents[ancestor ?? -1];
          return ancestor === row;
        };
        expect(findTreeViolations(parents)).toEqual(new Set([...parents.keys()].filter(isOwnAncestor)));
      }),
    );
  });

  test('is violated by the highest row with too many ancestors', () => {
    const parents = Array.from({ length: maxAncestors + 3 }, (_, row) => row + 1);
    expect([...findTreeViolations(parents)]).toEqual([2]);
  });
});

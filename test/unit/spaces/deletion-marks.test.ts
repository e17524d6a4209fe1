import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { proposeDeclaration } from '../../../src/admin/adopt/proposal.js';
import { renderAdoptionReport } from '../../../src/admin/adopt/report.js';
import type { SurveyedSpace } from '../../../src/admin/adopt/survey.js';
import { parseDeclaration } from '../../../src/records/declaration/declaration.js';

const storedFields = [
  { name: 'id', type: 'unsigned' },
  { name: 'code', type: 'string' },
];
const optional = (name: string, type = 'datetime') => ({ name, type, is_nullable: true });

/** Returns the warnings about a unique key of `code` and these fields. */
function warnOfKey(fields: readonly ReturnType<typeof optional>[], keys = {}): readonly string[] {
  const unique = [['code', ...fields.map(({ name }) => name)]];
  const { problems, warnings } = parseDeclaration({
    plans: { fields: [...storedFields, ...fields], unique, ...keys },
  });
  expect(problems).toEqual([]);
  return warnings;
}

const advice =
  'the unique key [code, deleted_at] accepts duplicates while deleted_at is null; ' +
  'to refuse them, write { fields: [code], where: { deleted_at: { is_null: true } } }';

test.each([{}, { existing: true }])('a unique key with deleted_at gets the key to write: %j', (keys) => {
  expect(warnOfKey([optional('deleted_at')], keys)).toEqual([`spaces.plans.unique: ${advice}`]);
});

const warnBeside = (fields: readonly string[], where: object) =>
  warnOfKey([optional('deleted_at')], { unique: [['code', 'deleted_at'], { fields, where }] });

test('a key has no warning beside its twin with a condition, as Django declares them', () => {
  expect(warnBeside(['code'], { deleted_at: { is_null: true } })).toEqual([]);
  expect(warnBeside(['code'], { code: { ne: '' } })).toHaveLength(1);
});

test.each([
  'removed_at',
  'archived_at',
  'discarded_at',
  'deletedAt',
  'DELETED_ON',
  'soft_deleted_at',
  'deleted',
  'date_deleted',
  'delete_time',
  'deletion_date',
  'row_deleted_at',
  'deleted_by',
])('%s is a mark of deletion', (name) => {
  expect(warnOfKey([optional(name)])).toEqual([expect.stringContaining(`{ ${name}: { is_null: true } }`)]);
});

test.each([
  'ended_at',
  'parent',
  'archive_name',
  'not_deleted',
  'undeleted_at',
  'removed_count',
  'delete_after',
])('%s is an ordinary field', (name) => {
  expect(warnOfKey([optional(name)])).toEqual([]);
});

test('a mark that cannot be null is no trap', () => {
  expect(warnOfKey([{ ...optional('deleted_at'), is_nullable: false }])).toEqual([]);
});

test.each([
  [
    [optional('deleted_at'), optional('archived_at')],
    '{ deleted_at: { is_null: true }, archived_at: { is_null: true } }',
  ],
  [
    [optional('is_deleted', 'boolean')],
    '{ or: [{ is_deleted: { is_null: true } }, { is_deleted: { eq: false } }] }',
  ],
  [[optional('deleted', 'boolean'), optional('archived', 'boolean')], '{ and: [{ or: [{ deleted: '],
])('the condition for %j is valid in checks', (fields, start) => {
  const [, key = ''] = warnOfKey(fields).join().split(', write ');
  expect(key).toContain(`where: ${start}`);
  const plans = { fields: [...storedFields, ...fields], checks: { live: parse(key).where } };
  expect(parseDeclaration({ plans }).problems).toEqual([]);
});

test('adopt notes a unique index with a mark of deletion', () => {
  const format = [...storedFields, optional('deleted_at')].map(({ name, type }) => ({
    name,
    type,
    isNullable: name === 'deleted_at',
  }));
  const parts = format.map(({ type, isNullable }, field) => ({ field, type, isNullable, collation: 0 }));
  const plans: SurveyedSpace = {
    id: 512,
    name: 'plans',
    engine: 'memtx',
    isSync: true,
    isReplicated: true,
    isReadable: true,
    format,
    indexes: [
      { id: 0, name: 'primary', kind: 'tree', isUnique: true, parts: parts.slice(0, 1) },
      { id: 1, name: 'code', kind: 'tree', isUnique: true, parts: parts.slice(1) },
    ],
    foreignKeys: [],
    ddl: { key: null, hasOtherFunction: false },
    tuples: [],
    sampleTypes: [],
  };
  const cluster = { user: 'reader', bucketCount: null, nodes: [], replicaSets: [] };
  const findings = { ...cluster, ...proposeDeclaration([plans], cluster) };
  expect(renderAdoptionReport(findings, [plans])).toContain(advice);
});

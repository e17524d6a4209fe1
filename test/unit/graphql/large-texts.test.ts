import { buildSchema, lexicographicSortSchema, printSchema } from 'graphql';
import { expect, test } from 'vitest';
import { splitJson } from '../../../src/base/sliced-json.js';
import { runAtOnce } from '../../../src/base/slices.js';
import { buildGatewaySchema } from '../../../src/graphql/build-schema.js';
import { printSdl } from '../../../src/graphql/sdl.js';
import { SpaceDescriptions } from '../../../src/http/pages/space-descriptions.js';
import { listPresetErrorCodes } from '../../../src/records/model/errors.js';
import { spaces } from '../../support/spaces.js';

test('a schema that is printed type by type is the sorted schema of graphql-js', () => {
  const schema = buildSchema(`
    directive @z(b: Int, a: Int) repeatable on QUERY | FIELD
    type Query implements B & A { x10: U "Two" x2("Of b" b: In, a: E = Z): Int @deprecated id(z: Int, a: Int): ID }
    interface B { id(z: Int, a: Int): ID } interface A { id: ID }
    type T10 { "First" a: S } type T9 { b: Int } union U = T10 | T9
    input In @oneOf { b: Int, a: Int } enum E { Z A } scalar S @specifiedBy(url: "https://example.com")`);
  expect(runAtOnce(printSdl(schema))).toBe(`${printSchema(lexicographicSortSchema(schema))}\n`);
});

test.each([0, 1, 2, 9])('JSON that is split at depth %i is the text of JSON.stringify', (depth) => {
  const value = { none: undefined, 'a"': [1, undefined, { date: new Date(0) }, []], b: {}, c: null };
  expect([...splitJson(value, depth)].join('')).toBe(JSON.stringify(value));
});

test('callers share the descriptions of spaces only if their permissions agree', async () => {
  const descriptions = new SpaceDescriptions({ spaces, schema: buildGatewaySchema(spaces) });
  const describeFor = (...permissions: string[]) => descriptions.serialize(new Set(permissions));
  const [ofReader, ofStranger] = await Promise.all([describeFor('employees:read'), describeFor()]);
  expect(String(ofReader)).toContain('"employees"');
  expect(String(ofStranger)).toBe('[]');
  expect(await describeFor('employees:read', 'unrelated')).toBe(ofReader);
  expect(await describeFor('employees:read', 'employees:write')).not.toEqual(ofReader);
});

test('hundreds of spaces add no series for errors that have not occurred', () => {
  const many = Array.from({ length: 400 }).flatMap(() => spaces);
  expect(listPresetErrorCodes(spaces)).toContain('EMPLOYEE_NOT_FOUND');
  expect(listPresetErrorCodes(many)).toEqual([]);
});

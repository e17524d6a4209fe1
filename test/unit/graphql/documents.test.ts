import { buildSchema } from 'graphql';
import { expect, test } from 'vitest';
import { createDocumentCache } from '../../../src/graphql/documents.js';
import { defaultLimits } from '../../../src/graphql/limits/limits.js';

const schema = buildSchema('type Query { name: String }');
const prepare = createDocumentCache(schema, {
  introspection: false,
  limits: { ...defaultLimits, tokens: 20 },
});
const codesOf = (text: string) => {
  const prepared = prepare(text);
  return 'errors' in prepared ? prepared.errors.map(({ extensions }) => extensions['code']) : [];
};

test('a valid document is parsed only once', () => {
  const { document } = prepare('{ name }');
  expect(document).not.toBeNull();
  expect(prepare('{ name }').document).toBe(document);
});

test('errors of an invalid document have a code', () => {
  expect(codesOf('{')).toEqual(['GRAPHQL_PARSE_FAILED']);
  expect(codesOf('{ salary }')).toEqual(['GRAPHQL_VALIDATION_FAILED']);
  expect(codesOf(`{ ${'name '.repeat(30)} }`)).toEqual(['LIMIT_EXCEEDED']);
});

test('introspection can be disabled', () => {
  expect(codesOf('{ __schema { types { name } } }')).toContain('GRAPHQL_VALIDATION_FAILED');
  expect(codesOf('{ __typename }')).toEqual([]);
});

test('the least recently used documents are removed when the cache is full', () => {
  const first = prepare('{ first: name }').document;
  const second = prepare('{ second: name }').document;
  // 180,000 of 200,000 characters.
  prepare(`{ name } # ${'x'.repeat(89_950)}`);
  prepare(`{ name } # ${'z'.repeat(89_950)}`);
  expect(prepare('{ first: name }').document).toBe(first);
  prepare(`{ name } # ${'y'.repeat(20_100)}`);
  expect(prepare('{ first: name }').document).toBe(first);
  expect(prepare('{ second: name }').document).not.toBe(second);
});

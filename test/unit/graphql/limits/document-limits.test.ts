import { parse } from 'graphql';
import { describe, expect, test } from 'vitest';
import { defaultLimits, type OperationLimits } from '../../../../src/graphql/limits/limits.js';
import { checkDocumentLimits } from '../../../../src/graphql/limits/document-limits.js';

/** Returns the extensions of the error, or null. */
function violationOf(text: string, limits: Partial<OperationLimits>): unknown {
  try {
    checkDocumentLimits(parse(text), { ...defaultLimits, ...limits });
    return null;
  } catch (error) {
    return error instanceof Error && 'extensions' in error ? error.extensions : error;
  }
}

describe('the limits of a document', () => {
  test.each<[string, string, Partial<OperationLimits>]>([
    ['fields at the maximum depth', '{ a { b { c } } }', { depth: 3 }],
    [
      'the depth of several operations is that of the deepest',
      'query A { a } query B { b { c } }',
      { depth: 2 },
    ],
    ['inline fragments add no depth', '{ ... { ... on Q { a { b } } } }', { depth: 2 }],
    ['the same root field twice counts once', '{ a ...F } fragment F on Q { a }', { rootFields: 1 }],
    [
      'a fragment that is spread twice in one selection set counts once',
      '{ ...F ...F } fragment F on Q { a: b }',
      { aliases: 1, overlaps: 0 },
    ],
    [
      'a fragment that spreads itself, which validation rejects',
      '{ ...F } fragment F on Q { a ...F }',
      { selections: 4 },
    ],
    [
      'two fragments that spread each other, which validation rejects',
      '{ ...F } fragment F on Q { ...G } fragment G on Q { ...F }',
      { selections: 3 },
    ],
    ['an unknown fragment, which validation rejects', '{ ...F }', {}],
    ['fields with different response keys do not overlap', '{ a { x } b: a { x } }', { overlaps: 0 }],
  ])('allow %s', (_name, text, limits) => {
    expect(violationOf(text, limits)).toBeNull();
  });

  test.each<[string, string, Partial<OperationLimits>]>([
    [
      'depth, also through fragments',
      '{ a { ...F } } fragment F on A { b { ...G } } fragment G on B { c }',
      { depth: 2 },
    ],
    ['depth, in an operation that is not executed', 'query A { a } query B { b { c } }', { depth: 1 }],
    ['rootFields, also through fragments', '{ a ...F } fragment F on Q { b c }', { rootFields: 2 }],
    [
      'aliases, for each spread of a fragment',
      '{ a { ...F } b { ...F } } fragment F on A { x: y }',
      { aliases: 1 },
    ],
    [
      'selections, for each spread of a fragment',
      '{ a { ...F } b { ...F } } fragment F on A { x }',
      { selections: 5 },
    ],
    ['overlaps, also inside merged fields', '{ a { x } a { x } }', { overlaps: 1 }],
    [
      'overlaps, in the first of two fragments with the same name',
      '{ ...F } fragment F on Q { a a } fragment F on Q { b }',
      { overlaps: 0 },
    ],
    ['operations', 'query A { a } query B { b }', { operations: 1 }],
    ['operationName', 'query Long { a }', { operationName: 3 }],
  ])('are exceeded by %s', (name, text, limits) => {
    const [limit, max] = Object.entries(limits)[0] ?? [];
    expect(name).toMatch(new RegExp(`^${limit}`));
    expect(violationOf(text, limits)).toMatchObject({ code: 'LIMIT_EXCEEDED', limit, max });
  });
});

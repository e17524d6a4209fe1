import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { parseDeclaration } from '../../../../src/records/declaration/declaration.js';
import { describeValidValues, parseValueToStore } from '../../../../src/records/model/values.js';
import { readClaimInputs } from '../../../../src/records/query/rule-filter.js';
import { toLowercase } from '../../../../src/records/values/lowercase.js';
import { fieldWith } from '../declared.js';

const id = { name: 'id', type: 'unsigned' };
const problemsOf = (keys: object, spaceKeys: object = {}) =>
  parseDeclaration({ things: { fields: [id, { name: 'value', type: 'string', ...keys }], ...spaceKeys } })
    .problems;
const store = (value: string, keys: object) => () =>
  parseValueToStore(value, fieldWith({ type: 'string', ...keys }), 'input.value');

describe('a pattern', () => {
  test('is violated with the name of its constraint, and a reason for a form', () => {
    expect(store('b', { pattern: '^a' })).toThrow(
      expect.objectContaining({
        message: 'input.value must match the pattern ^a',
        errors: [
          {
            field: 'input.value',
            code: 'VIOLATED',
            constraint: 'value.pattern',
            reason: 'does not have the required format',
          },
        ],
      }),
    );
  });

  test('matches anywhere, unless it has anchors', () => {
    expect(store('bab', { pattern: 'a' })).not.toThrow();
    expect(store('bab', { pattern: '^a$' })).toThrow('must match');
  });

  test.each(['a\n', 'a\nb', 'b\na'])('with anchors does not match one line of %j', (text) => {
    expect(store(text, { pattern: '^a$', multiline: true, trim: false })).toThrow('must match');
  });

  test('applies to the trimmed, composed and lower-case string', () => {
    expect(store(' E\u0301 ', { pattern: '^é$', lowercase: true })).not.toThrow();
  });

  test('that would make RegExp backtrack for ever has a result', () => {
    expect(store(`${'a'.repeat(50_000)}!`, { pattern: '^(a+)+$', max: 100_000 })).toThrow('must match');
  });

  test.each([
    ['^(?=a)', 'lookahead and lookbehind are not supported'],
    ['(?<!a)b', 'lookahead and lookbehind are not supported'],
    [String.raw`(a)\1`, 'backreferences are not supported'],
    [String.raw`\u00e9`, String.raw`\x{e9}`],
    ['(a', 'missing closing ) in (a'],
    ['a{1,900}b{1,900}', 'is too complex'],
  ])('such as %s is refused in the declaration', (pattern, reason) => {
    expect(problemsOf({ pattern, default: 'a' })).toEqual([expect.stringContaining(reason)]);
  });

  test('applies to the default and to seed rows', () => {
    expect(problemsOf({ pattern: '^a', default: 'b' })).toEqual([
      'spaces.things.fields[1].default: must match the pattern ^a',
    ]);
    expect(problemsOf({ pattern: '^a' }, { rows: [{ value: 'b' }] })).toEqual([
      'spaces.things.rows[0][1]: must match the pattern ^a',
    ]);
  });
});

describe('lower case', () => {
  test.each([
    ['Ann@X.org', 'ann@x.org'],
    ['E\u0301MILE', 'émile'],
    ['ΟΔΟΣ', 'οδοσ'],
    ['İI', 'İi'],
    ['J\u030c', 'ǰ'],
  ])('of %s is %s', (text, expected) => {
    expect(toLowercase(text)).toBe(expected);
  });

  test('does not change again', async () => {
    const unit = fc.constantFrom('I', 'J', 'İ', 'Α', 'Σ', '\u212a', '\u0307', '\u030c', '\u0323', '\u0345');
    await fc.assert(
      fc.property(fc.string({ unit }), (text) => toLowercase(toLowercase(text)) === toLowercase(text)),
    );
  });

  test('ignores a claim that would become another letter', () => {
    const field = fieldWith({ type: 'string', lowercase: true });
    const email = ['Kim@x.org', '\u212aim@x.org', ' kim@x.org'];
    expect(readClaimInputs({ email }, 'email', field)).toEqual(['Kim@x.org']);
  });

  const subjectProblem = [
    expect.stringContaining('things.fields[1].lowercase: is not for a field that holds'),
  ];
  const isSubject = { value: { claim: 'sub' } };

  test('is refused for a field that is preset from sub, or compared with it', () => {
    expect(problemsOf({ lowercase: true, default: { claim: 'sub' } })).toEqual(subjectProblem);
    expect(problemsOf({ lowercase: true }, { read: { or: [{ not: isSubject }] } })).toEqual(subjectProblem);
    expect(problemsOf({ lowercase: true }, { read: { value: { claim: 'email' } } })).toEqual([]);
  });

  test('is refused if the rule of another space makes that comparison', () => {
    const { problems } = parseDeclaration({
      things: { fields: [id, { name: 'value', type: 'string', lowercase: true }] },
      parts: {
        read: { thing: isSubject },
        fields: [id, { name: 'thing_id', type: 'unsigned', references: 'things' }],
      },
    });
    expect(problems).toEqual(subjectProblem);
  });
});

test.each([
  [
    { type: 'string', lowercase: true, pattern: '@' },
    '1 to 200 characters, not blank, no control characters. Stored in lower case. Must match the pattern `@`.',
  ],
  [{ type: 'varbinary', max: 16 }, 'Must have at most 16 bytes, before the encoding in Base64.'],
  [{ type: 'varbinary' }, null],
])('the schema describes the input of %j', (keys, description) => {
  expect(describeValidValues(fieldWith(keys))).toBe(description);
});

import { describe, expect, test } from 'vitest';
import { createCheck, isCorrect } from '../../../../tools/bench/harness/check-response.js';

const expected = '{"data":{"employee":{"id":"7","name":"Ada"}}}';
const request = { body: '{}', expected };
const response = (text: string, status = 200) => ({ status, chunks: [Buffer.from(text)] });

const added = (id: string) => `{"data":{"addEmployee":{"employee":{"id":${id},"name":"Ada"}}}}`;

describe('A response is correct', () => {
  test.each([
    ['as expected', expected],
    ['with a newline', `${expected}\n`],
    ['with extensions', `${expected.slice(0, -1)},"extensions":{"tracing":{}}}`],
  ])('%s', (_, text) => {
    expect(isCorrect(text, expected)).toBe(true);
  });

  test.each([
    ['another value', expected.replace('Ada', 'Bob')],
    ['an error in addition to the data', `${expected.slice(0, -1)},"errors":[]}`],
    ['another order of fields', '{"data":{"employee":{"name":"Ada","id":"7"}}}'],
    ['no JSON', 'Bad gateway'],
    ['nothing', ''],
  ])('but not with %s', (_, text) => {
    expect(isCorrect(text, expected)).toBe(false);
  });

  test('with any id of a new employee', () => {
    expect(isCorrect(added('"1000923"'), added('"1000001"'))).toBe(true);
    expect(isCorrect(added('null'), added('"1000001"'))).toBe(false);
  });
});

describe('The check of successive responses', () => {
  test('finds the first incorrect one', () => {
    const check = createCheck();
    expect(check(response(expected), request)).toBeNull();
    expect(check(response('{"errors":[]}'), request)).toMatch(/status 200, \{"errors":\[\]\}/);
  });

  test('compares responses of another length than usual, and every 64th, completely', () => {
    const check = createCheck();
    const wrong = response(expected.replace('Ada', 'Bob'));
    expect(check(response(`${expected}\n`), request)).toBeNull();
    expect(check(wrong, request)).not.toBeNull();
    const later = Array.from({ length: 63 }, () =>
      check(response(`${expected.replace('Ada', 'Bob')}\n`), request),
    );
    expect(later.filter((problem) => problem !== null)).toHaveLength(1);
  });

  test('accepts no other status', () => {
    expect(createCheck()(response(expected, 500), request)).toMatch(/status 500/);
  });
});

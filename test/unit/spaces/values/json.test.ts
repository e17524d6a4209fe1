import { parseValue } from 'graphql';
import { expect, test } from 'vitest';
import { jsonScalar, parseStoredJson } from '../../../../src/records/values/json.js';

test.each(['9007199254740993', '-9223372036854775808', '18446744073709551615'])(
  'the integer %s is read as text, and refused as a number',
  (digits) => {
    expect(parseStoredJson(`{"a":[true,${digits}]}`)).toEqual({ a: [true, digits] });
    expect(() => jsonScalar.parseValue([Number(digits)])).toThrow('as strings');
    expect(() => jsonScalar.parseLiteral(parseValue(`{a: ${digits}}`), {})).toThrow('as strings');
  },
);

test('other numbers, and digits in texts, stay as they are', () => {
  const value = [2 ** 53 - 1, 0.1 + 0.2, 1e20, '" 9007199254740993 \\', { '9007199254740993': false }];
  expect(parseStoredJson(JSON.stringify(jsonScalar.parseValue(value)))).toEqual(value);
});

import * as fc from 'fast-check';
import { GraphQLFloat, GraphQLID, GraphQLInt, GraphQLList } from 'graphql';
import { CompactSign } from 'jose';
import { expect, test } from 'vitest';
import { verifyToken } from '../../../../src/auth/verify-token.js';
import { parseTarantoolYaml } from '../../../../src/config/tarantool-yaml.js';
import { parseTaskArguments } from '../../../../src/extensions/tasks/task-arguments.js';
import { compareExactly } from '../../../../src/records/values/exact-number.js';
import {
  getUnroundedPart,
  markInexactNumbers,
  parseUnrounded,
} from '../../../../src/records/values/json-numbers.js';
import { bigIntScalar, decimalScalar, isAcceptedBy } from '../../../../src/records/values/scalars.js';

const runs = { numRuns: 500 };
const digits = fc.string({ unit: fc.constantFrom('0', '1', '9', '0000000', '99999999'), maxLength: 5 });
const numbers = fc
  .tuple(
    fc.constantFrom('', '-'),
    fc.oneof(
      fc.constant('0'),
      digits.map((rest) => `1${rest}`),
    ),
    fc.oneof(
      fc.constant(''),
      digits.map((rest) => `.${rest}1`),
    ),
    fc.constantFrom('', '', 'e0', 'E+9', 'e-7', 'e22', 'e-400', 'e400'),
  )
  .map((parts) => parts.join(''));
const texts = fc.string({
  unit: fc.constantFrom('"', '\\', ':', ',', '[', ' ', '12345678901234567891', '1e400'),
});

test('only the numbers that parsing could change become strings, and no string changes', async () => {
  const property = fc.property(texts, numbers, fc.constantFrom('', ' ', '\n'), (text, number, space) => {
    const json = `[${JSON.stringify(text)},${space}${number},{${JSON.stringify(text)}:${space}${number}}]`;
    const isExact =
      compareExactly(number, String(Number(number))) === 0 && Math.abs(Number(number)) < 2 ** 53;
    expect(parseUnrounded(json)).toEqual(isExact ? undefined : [text, number, { [text]: number }]);
  });
  await fc.assert(property, runs);
});

test.each([GraphQLID, GraphQLInt, bigIntScalar, decimalScalar])(
  'a number is exact or refused as %s',
  async (scalar) => {
    const property = fc.property(numbers, (number) => {
      const json = `[${number}]`;
      const marked = markInexactNumbers(JSON.parse(json), parseUnrounded(json), new GraphQLList(scalar));
      const item = getUnroundedPart(marked, 0);
      return (
        !isAcceptedBy(scalar, item) || compareExactly(String(scalar.coerceInputValue(item)), number) === 0
      );
    });
    await fc.assert(property, runs);
  },
);

test('every finite number is a float', async () => {
  const property = fc.property(
    numbers.filter((number) => Number.isFinite(Number(number))),
    (number) => {
      expect(markInexactNumbers(JSON.parse(number), parseUnrounded(number), GraphQLFloat)).toBe(
        Number(number),
      );
    },
  );
  await fc.assert(property, runs);
});

const parse = (scalarName: string, item: string) =>
  parseTaskArguments(`{"list":[${item}]}`, {
    name: 'job',
    place: 'job.ts',
    args: { list: { kind: 'list', max: 1, of: { kind: 'scalar', name: scalarName } } },
  });

test.each([
  ['ID', '1.0000000000000000001'],
  ['Int', '1e-400'],
  ['BigInt', '9007199254740993'],
  ['Decimal', '2.500000000000000001'],
  ['JSON', '{"a":123456789012345678901234}'],
])('the argument of a task is not rounded: %s %s', (name, json) => {
  expect(() => parse(name, json)).toThrow('list[0] has a number that would be rounded');
  expect(parse('Float', '2.500000000000000001')).toEqual({ list: [2.5] });
});

test('the claims of a token keep their digits', async () => {
  const key = new Uint8Array(32);
  const payload =
    '{"iss":"i","aud":"a","sub":"ann","exp":2000,"org":{"ids":[9007199254740993,7]},"limit":2.500000000000000001}';
  const token = await new CompactSign(Buffer.from(payload)).setProtectedHeader({ alg: 'HS256' }).sign(key);
  const { claims } = await verifyToken(token, {
    keys: { version: 1, find: () => key, refreshIfStale() {} },
    rules: { issuers: ['i'], audiences: ['a'], algorithms: ['HS256'], clockToleranceMs: 0 },
    now: new Date(0),
  });
  expect(claims).toMatchObject({
    exp: 2000,
    org: { ids: ['9007199254740993', 7] },
    limit: '2.500000000000000001',
  });
});

test.each([
  ['2.500000000000000001', 1],
  ['1.0000000000000000001', 1],
  ['1e-400', 1],
  ["'2.500000000000000001'", 0],
  ['2.500000000000000000', 0],
  ['0.10000000000000001', 0],
  ['3.14159265358979323846', 0],
  ['18446744073709551615', 0],
  ['0x1000000000000e', 0],
])('the number %s in config.yaml has %i problems', (number, count) => {
  expect(parseTarantoolYaml(`default: ${number}`).problems).toHaveLength(count);
  expect(parseTarantoolYaml(`app: { cfg: { a: ${number} } }`).problems).toEqual([]);
});

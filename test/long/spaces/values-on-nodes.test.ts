// @module-tag tarantool-2: both versions must pass these tests.
import { execFile } from 'node:child_process';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { isDeepStrictEqual, promisify } from 'node:util';
import * as fc from 'fast-check';
import { beforeAll, describe, expect, test } from 'vitest';
import { packageRoot } from '../../../src/base/package-root.js';
import { hasType, toEqualityKey, normalizeFieldValue, toStored } from '../../../src/records/model/values.js';
import { dateTimeScalar } from '../../../src/records/values/date-time.js';
import { isExactNumber } from '../../../src/records/values/exact-number.js';
import type { TypeName } from '../../../src/records/values/field-types.js';
import { normalizeText } from '../../../src/records/values/texts.js';
import { findTestTarantool } from '../../support/tarantool.js';
import { fieldWith } from '../../unit/spaces/declared.js';

/* The gateway and values/types.lua, with generated values: what goes in comes out equal. */

const { path, engine } = await findTestTarantool();

/** Reads [type, value] pairs; writes for each [is valid, text for the gateway], and for texts [stored form, key, forms]. */
const script = `
  local json, types, texts = require('json'), require('records.values.types'), require('records.values.texts')
  local results = {}
  for i, case in ipairs(json.decode(io.open(os.getenv('CASES')):read('*a'))) do
      local name, value = case[1], case[2]
      local kind = name == 'text_time' and types.datetime.as_text or types[name]
      local parsed = kind.parse(value)
      if name == 'string' then
          results[i] = {texts.normal(value), kind.key(value), texts.forms(value)}
      elseif parsed == nil then
          results[i] = {false}
      else
          results[i] = {true, (kind.text or tostring)(parsed)}
      end
  end
  print(json.encode(results))
  os.exit()
`;

type Case = readonly [type: TypeName | 'text_time', value: string | number];

async function onNode(cases: readonly Case[]): Promise<readonly (readonly unknown[])[]> {
  const directory = await mkdtemp(join(tmpdir(), 'values-'));
  try {
    const file = join(directory, 'cases.json');
    await writeFile(file, JSON.stringify(cases));
    const { stdout } = await promisify(execFile)(path, ['-e', script], {
      cwd: `${packageRoot}cluster/instances.enabled/employees`,
      env: { CASES: file },
      maxBuffer: 2 ** 26,
    });
    return JSON.parse(stdout);
  } finally {
    await rm(directory, { recursive: true });
  }
}

const sample = <T>(arbitrary: fc.Arbitrary<T>, numRuns: number): Promise<readonly T[]> =>
  fc.sample(arbitrary, { numRuns });

const digits = (max: number) => fc.stringMatching(new RegExp(`^\\d{1,${max}}$`));
const decimals = fc
  .tuple(
    fc.constantFrom('', '-', '+', ' ', '\u00a0-'),
    fc.oneof(digits(19), fc.constant('')),
    fc.option(fc.oneof(digits(19), fc.constant(''))),
    fc.option(fc.integer({ min: -9, max: 9 })),
  )
  .map(([sign, whole, fraction, exponent]) => {
    return `${sign}${whole}${fraction === null ? '' : `.${fraction}`}${exponent === null ? '' : `E${exponent}`}`;
  });
const times = fc
  .tuple(
    fc.date({ noInvalidDate: true, min: new Date(-8e14), max: new Date(8e14) }),
    fc.integer({ min: 0, max: 999_999 }),
  )
  .map(([date, rest]) => date.toISOString().replace('Z', `${String(rest).padStart(6, '0')}Z`));

describe('a value is equal after its way to a node and back', async () => {
  const cases: readonly Case[] = [
    ...(await sample(decimals, 500)).map((value): Case => ['decimal', value]),
    // As config.yaml has them.
    ...(await sample(fc.double({ noNaN: true, noDefaultInfinity: true }).filter(isExactNumber), 50)).map(
      (value): Case => ['decimal', value],
    ),
    ...(await sample(fc.integer(), 50)).map((value): Case => ['decimal', value / 100]),
    ...(await sample(fc.uuid(), 50)).map((value): Case => ['uuid', value.toUpperCase()]),
    ...(await sample(fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n }), 50)).map((value): Case => [
      'integer',
      String(value),
    ]),
    ...(engine === 'tarantool3' ? (await sample(times, 300)).map((value): Case => ['datetime', value]) : []),
  ];
  let results: readonly (readonly unknown[])[];
  beforeAll(async () => {
    results = await onNode(cases);
  });

  test.each(['decimal', 'uuid', 'integer', 'datetime'] as const)('%s', (type) => {
    for (const [index, [each, value]] of cases.entries()) {
      if (each !== type) continue;
      const [isValid, text] = results[index] ?? [];
      expect(isValid, `${type} ${value}`).toBe(hasType(value, type));
      if (isValid === false) continue;
      const read = type === 'integer' ? String(text).replace(/U?LL$/, '') : String(text);
      expect(toEqualityKey(read, fieldWith({ type })), `${type} ${value}`).toBe(
        toEqualityKey(value, fieldWith({ type })),
      );
    }
  });
});

const number = (max: number, width = 2) => fc.nat(max).map((each) => String(each).padStart(width, '0'));

test('a node that stores times and days as texts has the calendar of the gateway', async () => {
  const days = fc.tuple(number(9999, 4), number(13), number(31)).map((parts) => parts.join('-'));
  const zones = fc
    .tuple(fc.constantFrom('+', '-'), number(14), number(59))
    .map(([sign, ...parts]) => sign + parts.join(':'));
  const texts = fc
    .tuple(days, number(23), number(59), number(59), digits(9), fc.oneof(zones, fc.constant('Z')))
    .map(
      ([day, hour, minute, second, fraction, zone]) =>
        `${day}T${hour}:${minute}:${second}.${fraction}${zone}`,
    );
  const leapDays = ['1900-02-29', '2000-02-29', '2024-02-29', '2100-02-29', '0000-02-29'];
  const cases = [
    ...[...leapDays, ...(await sample(days, 300))].map((day) => ['date', day] as const),
    ...(await sample(texts, 600)).map((text) => ['text_time', text] as const),
  ];
  const expected = cases.map(([name, value]) => {
    if (!hasType(value, name === 'date' ? name : 'datetime')) return [false];
    const text =
      name === 'date' ? value : dateTimeScalar.parseValue(value).toISOString().replace('.000Z', 'Z');
    return /^\d{4}-/.test(text) ? [true, text] : [false];
  });
  expect(await onNode(cases)).toEqual(expected);
});

test('both forms of times take the end of a day, and refuse a malformed time', async () => {
  const malformed = [
    '24:00:00.1Z',
    '23:60:00Z',
    '23:59:60Z',
    '12:00:001Z',
    '12:00:00.Z',
    '12:00:00',
    '12:00:00.1234567891Z',
    '12:00:00+24:00',
    '12:00:00+01:60',
    '12:00:00+0100',
    '12:00:00ZZ',
  ];
  const endsOfDay = ['24:00:00z', '22:30:00.0-01:30'];
  const types: readonly Case[0][] = engine === 'tarantool3' ? ['datetime', 'text_time'] : ['text_time'];
  for (const type of types) {
    const results = await onNode([...endsOfDay, ...malformed].map((time) => [type, `2024-02-29T${time}`]));
    expect(results).toEqual([
      ...endsOfDay.map(() => [true, '2024-03-01T00:00:00Z']),
      ...malformed.map(() => [false]),
    ]);
  }
});

describe('texts have the same stored form on nodes and gateways', async () => {
  const letters = [
    'a',
    'e',
    'É',
    'ê',
    'ệ',
    'Å',
    'ß',
    'й',
    'ش',
    'ّ',
    'َ',
    'ש',
    'ּ',
    'ׁ',
    'カ',
    '゙',
    '神',
    '가',
    '각',
    '한',
    'क',
    '़',
    'ி',
  ];
  const marks = [
    '\u0301',
    '\u0302',
    '\u0323',
    '\u0308',
    '\u0327',
    '\u1161',
    '\u11a8',
    '\u1100',
    '\u212b',
    '\u0344',
  ];
  const others = [
    ' ',
    ' ',
    '\n',
    '\r',
    '\r\n',
    '\t',
    '\u00a0',
    '\u200b',
    '\u200d',
    '\u200e',
    '\u2028',
    '\ufeff',
    '👩‍💻',
    '🇩🇪',
    '\0',
    '\u0085',
    '\v',
    '\f',
  ];
  const text = fc
    .array(fc.constantFrom(...letters, ...marks, ...others), { maxLength: 8 })
    .map((parts) => parts.join(''));
  const everyChar = Array.from({ length: 0xfffe }, (_, code) => String.fromCharCode(code))
    // Not those that Unicode 14 did not have yet: Node.js knows more marks.
    .filter((char) => !/\p{Cs}/u.test(char) && !(char >= '\u1acf' && char <= '\u1aff'));
  const given = [...(await sample(text, 5000)), ...everyChar.flatMap((char) => [char, `x${char}`])];
  let results: readonly (readonly unknown[])[];
  beforeAll(async () => {
    results = await onNode(given.map((value): Case => ['string', value]));
  });

  /** One `expect` for each of so many texts would take seconds. */
  const failing = (holds: (value: string, result: readonly unknown[]) => boolean) =>
    given.filter((value, index) => !holds(value, results[index] ?? [])).map((value) => escape(value));

  test('which is NFC, without spaces at the ends', () => {
    expect(failing((value, [stored]) => stored === normalizeText(value))).toEqual([]);
    expect(failing((value) => normalizeText(value) === normalizeText(value).normalize('NFC').trim())).toEqual(
      [],
    );
  });

  test('a look-up has the text as it was sent, the stored form, and NFD', () => {
    const different = failing((value, [, , forms]) => {
      const wanted = new Set([value, normalizeText(value), normalizeText(value).normalize('NFD')]);
      return isDeepStrictEqual(new Set([forms].flat()), wanted);
    });
    expect(different).toEqual([]);
  });
});

test('every way in gives one stored value: a default, a row and a variable', () => {
  expect(normalizeFieldValue(' Cafe\u0301 ', fieldWith({ type: 'string' }))).toBe('Café');
  expect(normalizeFieldValue(1e-7, fieldWith({ type: 'decimal' }))).toBe('0.0000001');
  expect(normalizeFieldValue('2026-01-01T01:00:00.000001+01:00', fieldWith({ type: 'datetime' }))).toBe(
    toStored(dateTimeScalar.parseValue('2026-01-01T00:00:00.000001Z')),
  );
});

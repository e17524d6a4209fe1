import { describe, expect, test } from 'vitest';
import { parseTarantoolYaml } from '../../../src/config/tarantool-yaml.js';

/* Tarantool 2.6 and 3.3 gave these results. test/cluster/config/tarantool-yaml.test.ts compares others with the Tarantool that is installed. */

function read(text: string): unknown {
  const { value, problems } = parseTarantoolYaml(text);
  expect(problems).toEqual([]);
  return value;
}

const valueOf = (spelling: string): unknown => Object(read(`key: ${spelling}`)).key;

describe('a value of config.yaml', () => {
  const texts = [
    'True|tRue|Yes|YES|No|NO|on|On|ON|Off|OFF|y|Y|n|N|t|f|False|Null|nil|none|0o17|0b101|1_000|1,000|1_|_1|685_230.15|1e1_0|1a|1-2',
    '-.inf|.Inf|.INF|.nan|.NaN|infinit|12:30|12:30:45|1:20|2026-12-19|2026-12-19T10:00:00Z|2026-12-19 10:00:00|1.2.3|127.0.0.1:3301',
    '=|<<|-a|a b|a#b|é|日本|--|---x|+|..|1e|e1|0x|0xG|0x1F_|--1|+-1|?b|b]',
  ];
  test.each(texts.flatMap((list) => list.split('|')))('is the text %s', (spelling) => {
    expect(valueOf(spelling)).toBe(spelling);
  });

  test.each<[string, unknown]>([
    ['true', true],
    ['yes', true],
    ['false', false],
    ['no', false],
    ['null', null],
    ['~', null],
    ['', ''],
    ['""', ''],
    ["''", ''],
    ['" "', ' '],
    ['0', 0],
    ['+0', 0],
    ['00', 0],
    ['007', 7],
    ['08', 8],
    ['010', 10],
    ['0x1F', 31],
    ['0X1f', 31],
    ['-0x1f', -31],
    ['0x1p3', 8],
    ['0x1.8', 1.5],
    ['-1', -1],
    ['1.000', 1],
    ['1.', 1],
    ['0.', 0],
    ['.5', 0.5],
    ['-.5', -0.5],
    ['+.5', 0.5],
    ['1e3', 1_000],
    ['1E3', 1_000],
    ['1e+3', 1_000],
    ['1e-3', 0.001],
    ['1.5e3', 1_500],
    ['+12e03', 12_000],
    ['1e400', Infinity],
    ['Infinity', Infinity],
    ['-inf', -Infinity],
    ['nan', NaN],
    ['NaN', NaN],
    ['4294967296', 4_294_967_296],
    ['18446744073709551616', 2 ** 64],
    ['123456789012345678901234567890', 2 ** 64],
    ['-9223372036854775809', -(2 ** 63)],
    ['0.30000000000000004', 0.30000000000000004],
    ['5000.50', 5000.5],
    ['"12"', '12'],
    ["'yes'", 'yes'],
    ['"null"', 'null'],
    ['!!str 12', '12'],
    ['!!str yes', 'yes'],
    ['!!int "12"', 12],
    ['!!int 0x1f', 0],
    ['!!float "1.5"', 1.5],
    ['!!float abc', 0],
    ['!!bool "yes"', true],
    ['!!bool x', false],
    ['!!null ""', ''],
    ['!!timestamp 2026-12-19', '2026-12-19'],
    ['!other 5', 5],
    ['! 5', 5],
    ['&a b', 'b'],
    ['"a\\tb"', 'a\tb'],
    ["'it''s'", "it's"],
    ['"\\x41"', 'A'],
    ['a # b', 'a'],
    ['>', ''],
    ['[1, 2]', [1, 2]],
    ['[a,]', ['a']],
    ['{}', {}],
    ['{ a, b: }', { a: '', b: '' }],
    ['\n  - \n  - 1', ['', 1]],
    ['a\n  b\n\n  c', 'a b\nc'],
    ['|\n  a\n  b\n', 'a\nb\n'],
    ['|\n  a\n  b', 'a\nb'],
    ['>-\n  a\n  b\n', 'a b'],
  ])('%j is %j', (spelling, value) => {
    expect(valueOf(spelling)).toEqual(value);
  });

  test.each(['@a', '`a`', '%a', '*a', '[a, , b]', 'a: b', '-', '"\\q"', "'a'b"])(
    'cannot be %s',
    (spelling) => {
      expect(parseTarantoolYaml(`key: ${spelling}`).problems).toEqual([
        expect.stringMatching(/^line 1, column \d+: /),
      ]);
    },
  );
});

describe('a config.yaml', () => {
  test('can have the line ends of every system', () => {
    for (const end of ['\n', '\r\n', '\r'])
      expect(read(['a: 1', 'b:', '  - c', ''].join(end))).toEqual({ a: 1, b: ['c'] });
  });

  test('can have aliases of maps, lists and texts', () => {
    expect(read('a: &a { b: &b [1] }\nc: *a\nd: *b\ne: &e text\nf: *e')).toMatchObject({
      c: { b: [1] },
      d: [1],
      f: 'text',
    });
  });

  test('is its first document', () => {
    expect(read('--- \na: 1\n---\na: 2')).toEqual({ a: 1 });
    expect(read('# empty')).toBeNull();
  });

  test.each([
    [
      'an alias of a number, which Tarantool does not know',
      'a: &a 5\nb: *a',
      'line 2, column 4: unknown alias',
    ],
    ['a key that is here twice', 'a: 1\nb: 1\na: 2', 'line 3, column 1: this key is here twice'],
    ['a merge key', 'a: &a { b: 1 }\nc:\n  <<: *a', 'line 3, column 3: Tarantool has no merge keys'],
    [
      'a number as a key',
      'a:\n  2020: x',
      'line 2, column 3: this key is a number, not a string: put quotes around it',
    ],
    ['a boolean as a key', 'no: x', 'line 1, column 1: this key is a boolean, not a string'],
    [
      'a list as a key',
      '[a]: x',
      'line 1, column 1: a key must be a string: put quotes around one that begins with {{ or [',
    ],
    [
      'a no-break space after a key',
      'a:\n  b:\u00A0c\n  d: e',
      'line 2, column 4: replace the no-break space',
    ],
    [
      'a variable without quotes',
      'a: {{ b }}',
      'column 5: a key must be a string: put quotes around one that begins with {{',
    ],
    [
      'a variable and a port without quotes',
      'a: {{ b }}:3301',
      'column 4: put quotes around a string that begins with {{',
    ],
    ['a tab as indentation', 'a:\n\tb: 1', 'line 2, column 1: '],
  ])('is rejected with %s', (_what, text, problem) => {
    expect(parseTarantoolYaml(text).problems.join('; ')).toContain(problem);
  });

  test('can have any keys in the settings of other roles and of applications', () => {
    const text = 'roles_cfg: { other: { 1: a, <<: b } }\napp: { cfg: { no: c } }\n';
    expect(parseTarantoolYaml(text).problems).toEqual([]);
    expect(parseTarantoolYaml('roles_cfg: { roles.records: { 1: a } }').problems).toHaveLength(1);
  });

  test('never has a password in a problem', () => {
    for (const password of [
      '*hidden',
      '@hidden',
      '"\\hidden"',
      '[hidden',
      'a: hidden',
      "'hidden'hidden",
      '%hidden',
      '!!hidden hidden: x',
    ])
      expect(parseTarantoolYaml(`users: { a: { password: ${password} } }\n`).problems.join()).not.toContain(
        'hidden',
      );
  });
});

import { execFileSync } from 'node:child_process';
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  type Arbitrary,
  array,
  bigInt,
  constantFrom,
  double,
  letrec,
  oneof,
  sample,
  string,
  tuple,
  uniqueArray,
} from 'fast-check';
import { expect, test } from 'vitest';
import { parseTarantoolYaml } from '../../../src/config/tarantool-yaml.js';
import { asObject } from '../../../src/base/json.js';
import { fieldKeys } from '../../../src/records/declaration/field-key-definitions.js';
import { hashDeclaration } from '../../../src/records/declaration/hash.js';
import { computeVariant } from '../../../src/records/declaration/variant.js';
import { needs } from '../../support/needs.js';
import { extractOlderApplication } from '../../support/older-versions.js';
import { findTestTarantool } from '../../support/tarantool.js';

/* Clusters have stored the hashes that the nodes of 0.11.0 have computed in Lua, so the gateway must get the same for any declaration. */

const tarantool = await findTestTarantool();

/** Returns the lines that a script prints for these texts, with the modules of 0.11.0. */
function runOnOlderNode(source: string, input: readonly string[]): readonly string[] {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'older-'));
  const cwd = extractOlderApplication('0.11.0', folder.path);
  const options = { cwd, input: JSON.stringify(input), encoding: 'utf8' } as const;
  return execFileSync(tarantool.path, ['-e', source], options).split('\n');
}

const script = `
local hash = require('records.declaration.hash')
for _, text in ipairs(require('json').decode(io.read('*a'))) do
    local spaces = require('yaml').decode(text)
    print(require('records.declaration.variant').compute(spaces, hash.compute(spaces)))
end
os.exit(0)
`;

function hashOnGateway(text: string): string {
  const { value, problems } = parseTarantoolYaml(text);
  expect(problems, text).toEqual([]);
  return hashDeclaration(value);
}

const variantOnGateway = (text: string) =>
  computeVariant(parseTarantoolYaml(text).value, hashOnGateway(text));

const quoted = string({ unit: constantFrom(...Array.from('ab1 :#"\\\n\0éя日😀')), maxLength: 5 }).map(
  (text) => JSON.stringify(text),
);
const words =
  `null ~ true no True '' [] {} é日😀 0 -0 -0.0 1.0 0.1 1e3 1e400 5e-324 0x1F 010 .5 inf -inf nan -nan
  9007199254740993 9223372036854775808 18446744073709551615 -9223372036854775808`.split(/\s+/);
const scalar = oneof(
  constantFrom(...words),
  quoted,
  bigInt({ min: -(2n ** 65n), max: 2n ** 65n }).map(String),
  double().map(String),
);
const key = constantFrom('a', 'b', 'rows', 'label', 'fields', 'é', '日本', '"1"', '""', '__proto__');
const mapOf = (value: Arbitrary<string>) =>
  uniqueArray(tuple(key, value), { selector: ([name]) => name, maxLength: 4 }).map(
    (entries) => `{${entries.map((entry) => entry.join(': ')).join(', ')}}`,
  );
const { value } = letrec<{ value: string }>((tie) => ({
  value: oneof(
    { maxDepth: 3 },
    scalar,
    array(tie('value'), { maxLength: 4 }).map((items) => `[${items.join(', ')}]`),
    mapOf(tie('value')),
  ),
}));
const declaration = tuple(mapOf(value), mapOf(value), value).map(
  ([shared, other, last]) =>
    `a: &shared ${shared}\nb: *shared\nc: ${other}\nd:\n  empty:\n  in: [*shared]\n  last: ${last}\n`,
);

const withKey = (entry: string) => `a: {fields: [{type: string, ${entry}}]}`;
const operators = ['eq', 'ne', 'gt', 'gte', 'lt', 'lte', 'starts_with', 'contains'];
const conditions = ['', 'in: [a]', "in: [a, '']", ...operators.map((name) => `${name}: ''`)];
const otherKeys = Object.keys(fieldKeys).filter((name) => name !== 'type');
const singleChanges = [
  '',
  "default: ''",
  ...otherKeys.flatMap((name) => ['false', '0', 'a', '[]'].map((given) => `${name}: ${given}`)),
  ...conditions.map((condition) => `read: {b: {${condition}}}`),
].map(withKey);

test('each key of a field changes the variant by itself, and so does an empty default or operand', () => {
  const variants = singleChanges.map(variantOnGateway);
  expect(singleChanges.filter((text, index) => variants.indexOf(variantOnGateway(text)) !== index)).toEqual(
    [],
  );
});

test('an empty default or operand keeps the hash that version 0.7.0 computes', () => {
  expect(hashOnGateway(withKey("default: '', read: {b: {ne: ''}}"))).toBe(
    hashOnGateway(withKey('read: {b: {}}')),
  );
});

const texts = [
  ...singleChanges,
  ...words.map((word) => `a: {b: ${word}}`),
  'a:',
  'a: null',
  'a: 1',
  'a: [1]',
  '[a]',
  '{}',
  'null',
  'a: {b: !!binary w6k=}',
  'a: {b: !!binary /w==}',
  // Enough for LuaJIT to compile the loop.
  `a: {b: [${(await sample(bigInt({ min: 2n ** 63n, max: 2n ** 64n }), { numRuns: 1_000 })).join(', ')}]}`,
  ...(await sample(declaration, { numRuns: 300 })),
];

test('the hash and the variant are those of 0.11.0', needs('the Git history'), () => {
  const hashes = runOnOlderNode(script, texts);
  expect(texts.filter((text, index) => variantOnGateway(text) !== hashes[index])).toEqual([]);
});

const accessScript = `
local hash = require('records.declaration.hash')
for _, text in ipairs(require('json').decode(io.read('*a'))) do
    local settings = require('yaml').decode(text)
    print(hash.compute(settings.spaces, settings.access))
end
os.exit(0)
`;

const withAccess = (access: string) => `spaces: {a: {b: 1}}\naccess: ${access}\n`;

function hashWithAccess(text: string): string {
  const { spaces, access } = asObject(parseTarantoolYaml(text).value);
  return hashDeclaration(spaces, access);
}

test('so is the hash with access', needs('the Git history'), async () => {
  const written = [
    '',
    'null',
    '{}',
    '[]',
    '{visitors: []}',
    '{visitors: }',
    "{roles: {'1': ['*:read'], é: }}",
  ];
  const files = [...written, ...(await sample(mapOf(value), { numRuns: 50 }))].map(withAccess);
  const hashes = runOnOlderNode(accessScript, files);
  expect(files.filter((text, index) => hashWithAccess(text) !== hashes[index])).toEqual([]);
});

test('access counts, unless the key has no value', () => {
  const hashes = ['', '{}', '{visitors: []}', '{users: []}'].map(withAccess).map(hashWithAccess);
  expect(hashes[0]).toBe(hashOnGateway('a: {b: 1}'));
  expect(new Set(hashes).size).toBe(hashes.length);
});

test('the order of keys, the first rows and a label do not count, but the order of a list does', () => {
  const hash = hashOnGateway('a: {b: 1, c: [1, 2]}');
  expect(hashOnGateway('a: {c: [1, 2], rows: [[1]], label: [x], b: 1}')).toBe(hash);
  expect(hashOnGateway('a: {b: 1, c: [2, 1]}')).not.toBe(hash);
  expect(hashOnGateway('a: {b: "1", c: [1, 2]}')).not.toBe(hash);
});

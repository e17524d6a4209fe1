import { spawnSync } from 'node:child_process';
import { array, constantFrom, oneof, sample, string } from 'fast-check';
import { expect, test } from 'vitest';
import { parseTarantoolYaml } from '../../../src/config/tarantool-yaml.js';

/* Random values and documents, as the installed Tarantool reads them and as the gateway does. */

/** Prints what each document of a list means; false for an error. */
const script = `
local json, yaml = require('json'), require('yaml')
local function describe(value)
    if type(value) == 'table' then
        local copy = setmetatable({}, getmetatable(value))
        for key, member in pairs(value) do copy[key] = describe(member) end
        return copy
    end
    local number = type(value) ~= 'string' and tonumber(value)
    return number and {number = ('%.17g'):format(number)} or value
end
for _, text in ipairs(json.decode(io.read('*a'))) do
    local done, value = pcall(function() return json.encode({describe((yaml.decode(text)))}) end)
    print(done and value or '[false]')
end
os.exit(0)
`;

function readByTarantool(texts: readonly string[]): readonly unknown[] {
  const binary = process.env['TARANTOOL'] ?? 'tarantool';
  const { stdout } = spawnSync(binary, ['-e', script], {
    input: JSON.stringify(texts),
    encoding: 'utf8',
    timeout: 20_000,
  });
  return stdout
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line)[0] ?? null);
}

/** As the script describes it. */
function describeValue(value: unknown): unknown {
  if (typeof value === 'number') return { number: value };
  if (Array.isArray(value)) return value.map(describeValue);
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(Object.entries(value).map(([key, member]) => [key, describeValue(member)]));
}

function numbersIn(value: unknown): unknown {
  return JSON.parse(JSON.stringify(value), (_key, member: unknown) => {
    const { number } = Object(member);
    return typeof number === 'string' ? { number: Number(number.replace('inf', 'Infinity')) } : member;
  });
}

const characters = string({
  unit: constantFrom(...Array.from('0123456789+-._eExXpPfFaAnNiIlusytr~ #:,\'"é')),
  maxLength: 7,
});
const words = constantFrom(
  'yes',
  'No',
  'null',
  'Null',
  'inf',
  'nan',
  'true',
  '0x1f',
  '1e5',
  '~',
  '""',
  "''",
  '12',
  'text',
);
const scalar = oneof(characters, words);

test('a value has the same meaning for the gateway as for Tarantool', async () => {
  const texts = (await sample(scalar, { numRuns: 3_000 })).map((spelling) => `key: ${spelling}\n`);
  const wanted = readByTarantool(texts);
  for (const [index, text] of texts.entries()) {
    const { value, problems } = parseTarantoolYaml(text);
    const meaning = problems.length === 0 ? describeValue(value) : false;
    expect([text, meaning]).toEqual([text, numbersIn(wanted[index])]);
  }
});

const tokens = constantFrom(
  ...Array.from('\n\n\n{}[]"\'\tab1'),
  ...'yes|: |:|, |- |? |  |  | # c|&x |*x|!!str |>-\n'.split('|'),
  '|\n',
);
const structure = array(tokens, { maxLength: 14 }).map((parts) => parts.join(''));

test('a document that both accept has the same meaning for both', async () => {
  const texts = await sample(structure, { numRuns: 5_000 });
  const wanted = readByTarantool(texts);
  for (const [index, text] of texts.entries()) {
    const { value, problems } = parseTarantoolYaml(text);
    const meaning = numbersIn(wanted[index]);
    if (problems.length === 0 && meaning !== false)
      expect([text, describeValue(value)]).toEqual([text, meaning]);
  }
});

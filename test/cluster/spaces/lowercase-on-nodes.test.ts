import { execFileSync } from 'node:child_process';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { bundledApplicationDir } from '../../../src/node-setup/node-command.js';
import { toLowercase } from '../../../src/records/values/lowercase.js';
import { findTestTarantool } from '../../support/tarantool.js';

/* A node stores the lower case of a string, and the gateway looks for it. So both must compute the same string. */

const { path } = await findTestTarantool();

const script = `
  local json, lowercase = require('json'), require('records.values.lowercase')
  print(json.encode(require('fun').map(lowercase.convert, json.decode(io.read('*a'))):totable()))
  os.exit()
`;

function listDifferences(texts: readonly string[]): readonly string[] {
  const options = { cwd: bundledApplicationDir, input: JSON.stringify(texts), maxBuffer: 2 ** 26 };
  const onNode: readonly string[] = JSON.parse(execFileSync(path, ['-e', script], options).toString());
  return texts.filter((text, index) => onNode[index] !== toLowercase(text));
}

test('a node and the gateway agree on each character that has a case', () => {
  const characters = Array.from({ length: 0x20000 }, (_, code) => String.fromCodePoint(code));
  const cased = characters.filter((character) => /[\p{Cased}\p{Changes_When_Lowercased}]/u.test(character));
  expect(cased.length).toBeGreaterThan(4_000);
  expect(listDifferences(cased)).toEqual([]);
});

test('they agree on strings with accents, spaces and line breaks', async () => {
  const letters = ['a', 'I', 'J', 'İ', 'ı', 'Σ', 'ς', 'Α', 'ẞ', 'É', '\u212a', '\u212b', '한', '𐐀'];
  const others = ['\u0301', '\u0307', '\u030c', '\u0323', '\u0345', ' ', '\r', '\n', '\u2028', '@'];
  const texts = fc.string({ unit: fc.constantFrom(...letters, ...others), maxLength: 6 });
  expect(listDifferences(await fc.sample(texts, { numRuns: 3_000 }))).toEqual([]);
});

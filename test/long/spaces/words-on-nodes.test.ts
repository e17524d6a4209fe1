// @module-tag tarantool-2: both versions must pass these tests.
import { execFileSync } from 'node:child_process';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { packageRoot } from '../../../src/base/package-root.js';
import {
  toSearchableText,
  createWordSearch,
  splitIntoSearchWords,
} from '../../../src/records/values/words.js';
import { findTestTarantool } from '../../support/tarantool.js';

/* The gateway and values/words.lua must find the same words, and an index must miss no text that has them. */

const { path } = await findTestTarantool();

/** Applies the body of a Lua function to each case, which is its argument `case`. */
function onNode(body: string, cases: readonly unknown[]): readonly unknown[] {
  const script = `
    local fun, json, words = require('fun'), require('json'), require('records.values.words')
    print(json.encode(fun.map(function(case) ${body} end, json.decode(io.read('*a'))):totable()))
    os.exit()`;
  const cwd = `${packageRoot}cluster/instances.enabled/employees`;
  const options = { cwd, input: JSON.stringify(cases), maxBuffer: 2 ** 24, encoding: 'utf8' } as const;
  return JSON.parse(execFileSync(path, ['-e', script], options));
}

test('each character of the planes with letters makes the same words', () => {
  const codes = Array.from({ length: 0x20100 }, (_, code) => code).filter(
    (code) => code >> 11 !== 0xd800 >> 11,
  );
  const texts = codes.map((code) => `a${String.fromCodePoint(code)}b`);
  const found = onNode(
    "return table.concat(fun.map(function(term) return term.word end, words.terms_of(case)):totable(), ' ')",
    texts,
  );
  const differences = codes.filter((_, at) => found[at] !== splitIntoSearchWords(texts[at] ?? '').join(' '));
  expect(differences.map((code) => code.toString(16))).toEqual([]);
});

const pieces = [
  ...Array.from("abABäÉßsSıİ1 ,-'’\n\x01\x02\u0301\u00adяЁς東京夜がか\u3099กา한😀Ａ𠮷"),
  'x'.repeat(15),
  'é'.repeat(15),
];
const text = fc.array(fc.constantFrom(...pieces), { maxLength: 16 });
/** The search is often a part of the text. */
const pair = fc
  .tuple(text, fc.nat(8), fc.nat(8), fc.oneof(text, fc.constant([]), fc.constant([])))
  .map(([whole, start, length, more]) => ({
    text: whole.join(''),
    search: [...more.slice(0, 2), ...whole.slice(start, start + length)].join(''),
  }));

test('a generated search matches on both sides or on none, and the index has each text that it matches', async () => {
  const pairs = await fc.sample(pair, { numRuns: 5_000 });
  const found = onNode(
    `local terms, keys = words.terms_of(case.search), words.collect_keys(case.text)
    local function is_found(lookup)
        return keys[lookup.key] or lookup.is_prefix and fun.any(function(key) return key:startswith(lookup.key) end, keys)
    end
    return words.match(terms, case.text) and (fun.all(is_found, words.list_lookups(terms)) or 'missed')`,
    pairs,
  );
  expect(
    pairs.filter((each, at) => found[at] !== createWordSearch(each.search)(toSearchableText(each.text))),
  ).toEqual([]);
  expect(found.filter((matches) => matches === true).length).toBeGreaterThan(500);
});

test('a text is found by itself in another case and normal form', async () => {
  await fc.assert(
    fc.property(text, (parts) => {
      const given = `word ${parts.join('')}`;
      return createWordSearch(given.toUpperCase().normalize('NFD'))(toSearchableText(given));
    }),
  );
});

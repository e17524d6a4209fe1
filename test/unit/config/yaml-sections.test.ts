import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { stringify } from 'yaml';
import { runAtOnce } from '../../../src/base/slices.js';
import { createMessageLocator } from '../../../src/config/message-locations.js';
import { valueAt } from '../../../src/config/scopes.js';
import { parseTarantoolYaml } from '../../../src/config/tarantool-yaml.js';
import { parseYamlInSections } from '../../../src/config/yaml-sections.js';
import { asObject } from '../../../src/base/json.js';

const parseInTinySections = (text: string) => runAtOnce(parseYamlInSections(text, 0));

const contents = [
  ['a:', 'b:', 'c:', 'app:', 'yes:', '1:', 'a: # note', '__proto__:', '"d":', '? e', '<<: *x'],
  ['a: 1', 'b: text', 'c: 0x1f', 'd: ~', 'e: [1,', '2]', 'f: {', '}', 'g: "one', 'two"', 'plain'],
  ['h: |', 'i: |+', 'j: >-', 'k: |2', 'l: &x', 'm: &x [1]', 'n: *x', 'o: !!str'],
  ['- 1', '- a: 1', '-', '# note', '', '\t', '\tp: 1', '---', '...', '%YAML 1.1'],
].flat();
const line = fc
  .tuple(fc.constantFrom('', '', ' ', '  ', '  ', '    '), fc.constantFrom(...contents))
  .map((parts) => parts.join(''));
const ending = fc.constantFrom('', '\n', '\r\n');

test('any lines have the same value and problems in sections as in one piece', async () => {
  const property = fc.property(fc.array(line, { maxLength: 5 }), ending, (lines, end) => {
    for (const opening of ['', 'top:\n', 'top:\n  a: 1\n']) {
      const text = opening + lines.join('\n') + end;
      expect(parseInTinySections(text)).toEqual(parseTarantoolYaml(text));
    }
  });
  await fc.assert(property, { numRuns: 60 });
});

function writeLargeConfig(lastType: string): string {
  const spaces = Array.from({ length: 200 }, (_, index) => {
    const type = index === 199 ? lastType : 'string';
    return [
      `space${index}`,
      {
        fields: [
          { name: 'id', type: 'unsigned' },
          { name: 'title', type },
        ],
      },
    ];
  });
  return `# A comment\n${stringify({ roles_cfg: { 'roles.records': { spaces: Object.fromEntries(spaces) } } })}`;
}

test('after a save, only the changed space of a large file is parsed again', () => {
  const [before, after] = ['string', 'text'].map((type) => {
    const { value } = runAtOnce(parseYamlInSections(writeLargeConfig(type)));
    expect(value).toEqual(parseTarantoolYaml(writeLargeConfig(type)).value);
    return asObject(valueAt(asObject(value), 'roles_cfg', 'roles.records', 'spaces'));
  });
  expect(after?.['space0']).toBe(before?.['space0']);
  expect(after?.['space199']).not.toEqual(before?.['space199']);
});

test('a message about a space of a large file has its line', () => {
  const text = writeLargeConfig('txet');
  const lineNumber = text.split('\n').findIndex((content) => content.includes('txet')) + 1;
  const message = 'spaces.space199.fields[1].type: is unknown';
  expect(createMessageLocator(text)(message)).toBe(`line ${lineNumber}, field title: ${message}`);
});

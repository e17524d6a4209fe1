import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { packageRoot } from '../../../src/base/package-root.js';
import { parseDeclaration } from '../../../src/records/declaration/declaration.js';
import { declarableTypes } from '../../../src/records/declaration/field-key-definitions.js';

const read = (path: string): Promise<string> => readFile(join(packageRoot, path), 'utf8');
const page = await read('docs/spaces.md');

/** The names in the first column of the table with this heading, in the order of the alphabet. */
function namesIn(heading: string): readonly string[] {
  const [, rows = ''] = page.split(`| ${heading} `)[1]?.split(/^\| -+ .*\n/m) ?? [];
  const [table = ''] = rows.split('\n\n');
  return [...table.matchAll(/^\| (?<cell>[^|]+)\|/gm)]
    .flatMap(({ groups }) => [...(groups?.['cell'] ?? '').matchAll(/`(?<name>\w+)`/g)])
    .map(({ groups }) => groups?.['name'] ?? '')
    .toSorted();
}

test('docs/spaces.md lists exactly the types', () => {
  expect(namesIn('Type')).toEqual(declarableTypes);
});

test('the declaration in docs/spaces.md is valid', () => {
  const [, yaml = ''] = /```yaml spaces\n([^]*?)```/.exec(page) ?? [];
  const { spaces, problems } = parseDeclaration(parse(yaml));
  expect(problems).toEqual([]);
  expect(spaces.map(({ name }) => name)).toEqual(['members', 'teams']);
});

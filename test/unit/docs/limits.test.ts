/* No limit lacks a test: compares docs/limits.md and the sources with the tables of test/long/limits. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { packageRoot } from '../../../src/base/package-root.js';
import { defaultLimits } from '../../../src/graphql/limits/limits.js';
import { exemptions } from '../../long/limits/exemptions.js';
import { declarationStories } from '../../long/limits/stories/declarations.js';
import { stories } from '../../long/limits/stories/stories.js';

const read = (path: string): string => readFileSync(join(packageRoot, path), 'utf8');
const readSection = (text: string, title: string): string =>
  text.split(`\n## ${title}\n`)[1]?.split('\n## ')[0] ?? '';

const page = read('docs/limits.md');
const settings = readSection(read('docs/configuration.md'), 'Limits');
const entries = [...stories, ...declarationStories, ...exemptions];

const units: Readonly<Record<string, number>> = { KiB: 2 ** 10, MiB: 2 ** 20, million: 1e6 };

function parseNumbers(text: string): readonly number[] {
  const matches = text.matchAll(/(\d+(?:,\d{3})*)(?: (KiB|MiB|million))?/g);
  return [...matches].map(
    ([, digits = '', unit = '']) => Number(digits.replaceAll(',', '')) * (units[unit] ?? 1),
  );
}

/** The rows of the tables of a text, without their headers. `name` is the first cell with its closing bar. */
function parseRows(text: string): readonly { name: string; numbers: readonly number[] }[] {
  const rows = text.replace(/ +/g, ' ').matchAll(/^\| (.+? \|) (.+?) \|.*\n(?!\| -)/gm);
  return [...rows]
    .map(([, name = '', limit = '']) => ({ name, numbers: parseNumbers(limit) }))
    .filter(({ name }) => !name.startsWith('-'));
}

const fixedRows = parseRows(readSection(page, 'Fixed limits'));
const settingRows = parseRows(settings)
  .filter(({ numbers }) => numbers.length > 0)
  .map(({ name, numbers }) => ({ name: name.replaceAll('`', ''), numbers }));
const rows = [...fixedRows, ...settingRows];

/** The ways in which the sources give `extensions.limit` its value. */
const namePatterns = [
  /\blimit(?::| =) '(\w+)'/gi,
  /\b(?:createLimitError|BytesExceededError|TooManyDependentsError)\(\s*'(\w+)'/g,
  /\bcreateReadLimitError\([^;]*?'(\w+)',\s*[\w.#]+,?\s*\)/g,
];

function findLimitNames(): ReadonlySet<string> {
  const paths = ['src', 'cluster/instances.enabled/employees/records'].flatMap((folder) =>
    readdirSync(join(packageRoot, folder), { recursive: true, encoding: 'utf8' }).map((name) =>
      join(folder, name),
    ),
  );
  const sources = paths.filter((path) => /\.(ts|lua)$/.test(path)).map(read);
  const code = sources.join('\n').replace(/^\s*(--|\/\/|\/?\*).*$/gm, '');
  const names = namePatterns.flatMap((pattern) => [...code.matchAll(pattern)].map(([, name = '']) => name));
  return new Set([...Object.keys(defaultLimits), ...names]);
}

test('each number in the tables of limits has a story or an exemption', () => {
  const untested = rows.flatMap(({ name, numbers }) => {
    const maxima = entries.filter(({ stated }) => name.startsWith(stated)).map(({ max }) => max);
    if (maxima.length === 0) return [name];
    if (maxima.includes(undefined)) return [];
    return numbers.filter((number) => !maxima.includes(number)).map((number) => `${name} ${number}`);
  });
  expect(fixedRows.length).toBeGreaterThan(70);
  expect(untested).toEqual([]);
});

test('each story and exemption is about a stated limit', () => {
  const prose = page.replace(/^\|.*$/gm, '').replace(/\s+/g, ' ');
  const isStated = (stated: string) =>
    prose.includes(stated) || rows.some(({ name }) => name.startsWith(stated));
  expect(entries.map(({ stated }) => stated).filter((stated) => !isStated(stated))).toEqual([]);
});

test('the names of limits in the sources are those that are tested, and docs/limits.md has each', () => {
  const refused = stories.map(({ refusal }) => ('limit' in refusal ? refusal.limit : undefined));
  const tested = [...refused, ...exemptions.map(({ limit }) => limit)].filter((name) => name !== undefined);
  const names = findLimitNames();
  expect(names).toEqual(new Set(tested));
  // `connections` belongs to RATE_LIMITED.
  expect([...names].filter((name) => !page.includes(`\`${name}\``))).toEqual(['connections']);
});

test('the tests to which exemptions point exist', () => {
  const pointers = exemptions
    .flatMap((exemption) => [exemption.test, ...(exemption.otherTests ?? [])])
    .filter((pointer) => pointer !== undefined);
  expect(pointers.filter(([file, name]) => !read(join('test', file)).includes(name))).toEqual([]);
});

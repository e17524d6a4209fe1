import { readdirSync, readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { warnOfOpenRows } from '../../../../src/admin/checks/open-rows.js';
import { warnOfUnguardedFields } from '../../../../src/admin/checks/settable-fields.js';
import { buildProjectConfigText } from '../../../../src/cli/project-config-text.js';
import { parseDeclaration } from '../../../../src/records/declaration/declaration.js';

function listWarnings(yaml: string): readonly string[] {
  const document = parse(yaml);
  const given = document.roles_cfg?.['roles.records'].spaces ?? document;
  const { spaces, problems } = parseDeclaration(given);
  const warnings = [
    ...warnOfUnguardedFields({ spaces, declaration: { given } }),
    ...(problems.length === 0 ? warnOfOpenRows(spaces) : []),
  ];
  return warnings.map(({ text, fix }) => `${text}: ${fix}`);
}

const own = '{ author: { claim: sub } }';
const fields = '[{ name: id, type: unsigned }, { name: author, type: string, default: { claim: sub } }]';

test.each([
  [`write: ${own}`, 0],
  [`read: { or: [${own}, { permission: 'posts:all' }] }`, 0],
  [`add: ${own}, update: { after: ${own} }`, 0],
  [`add: ${own}, update: false`, 0],
  [`add: ${own}`, 2],
  [`add: ${own}, update: { before: ${own} }`, 1],
  [`remove: ${own}`, 2],
  [`read: { or: [${own}, { id: { gt: 0 } }] }`, 2],
  [`write: { not: ${own} }`, 2],
])('with %s, a preset gets %d warnings', (rules, count) => {
  expect(listWarnings(`posts: { ${rules}, fields: ${fields} }`)).toHaveLength(count);
});

const declare = (line = '') => `posts:\n fields:\n - { name: id, type: unsigned }\n ${line}`;

test('the warning about a time has the line that ends it', () => {
  const [warning] = listWarnings(declare('- { name: at, type: datetime, default: now }'));
  const line = warning?.split('`')[1];
  expect(line).toBe('- { name: at, type: datetime, default: now, write: false }');
  expect(listWarnings(declare(line))).toEqual([]);
});

test.each(['blog', 'bookings', 'hr'])('the example %s has the safe forms', (name) => {
  expect(listWarnings(readFileSync(`examples/${name}/config.yaml`, 'utf8'))).toEqual([]);
});

test('the guides have the safe forms', () => {
  const pages = readdirSync('docs').filter((name) => name.endsWith('.md'));
  const text = pages.map((name) => readFileSync(`docs/${name}`, 'utf8')).join('');
  const declarations = [...text.matchAll(/```yaml (?:more-)?spaces\n(.*?)```/gs)];
  expect(declarations.length).toBeGreaterThan(20);
  expect(declarations.flatMap(([, yaml = '']) => listWarnings(yaml))).toEqual([]);
});

test('the sample space of init is valid and safe', async () => {
  const yaml = (await buildProjectConfigText()).replaceAll(/^( {6})# (?=expenses| )/gm, '$1');
  const { spaces, problems } = parseDeclaration(parse(yaml).roles_cfg['roles.records'].spaces);
  expect(spaces.map(({ name }) => name)).toEqual(['employees', 'expenses']);
  expect([...problems, ...spaces.flatMap(({ ruleMistakes }) => ruleMistakes), ...listWarnings(yaml)]).toEqual(
    [],
  );
});

const declareNotes = (rule = '') => `
  posts: { read: ${own}, fields: ${fields} }
  notes: { fields: [{ name: id, type: unsigned }, { name: post_id, type: unsigned, references: posts }], ${rule} }`;

test('the warning about the children of hidden rows has the rule that ends it', () => {
  const rule = listWarnings(declareNotes())[0]?.split('`')[1];
  expect(rule).toBe('read: { post: readable }');
  expect(listWarnings(declareNotes(rule))).toEqual([]);
});

test('the update rule of a field guards its preset in updates, but not in new rows', () => {
  const guarded = fields.replace('{ claim: sub }', '{ claim: sub }, update: false');
  expect(listWarnings(`posts: { add: ${own}, update: true, fields: ${guarded} }`)).toEqual([]);
  expect(listWarnings(`posts: { update: true, fields: ${guarded} }`)).toHaveLength(1);
});

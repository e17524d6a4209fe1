import { readdirSync, readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { buildProjectConfigText } from '../../../src/cli/project-config-text.js';
import { parseDeclaration } from '../../../src/records/declaration/declaration.js';
import { addMissingRules } from '../../../src/records/declaration/missing-rules.js';
import { summarizeRuleMistakes } from '../../../src/records/model/rule-mistakes.js';
import { alwaysHasTarget, findField, findSpace } from '../../../src/records/model/space.js';
import { Dice } from '../../support/dice.js';

type Declaration = Record<string, Record<string, unknown>>;

function readDeclaration(yaml: string): Declaration {
  const document = parse(yaml);
  return document.roles_cfg?.['roles.records'].spaces ?? document;
}

function parseSpaces(declaration: Declaration, { isSelectOnly = false } = {}) {
  const { spaces, problems } = parseDeclaration(declaration);
  expect(problems).toEqual([]);
  return addMissingRules({ spaces, declaration, isSelectOnly });
}

const listMistakes = (declaration: Declaration) =>
  parseSpaces(declaration).flatMap(({ ruleMistakes }) => ruleMistakes);

/** Returns the safe rules by their paths, such as `posts.read`. */
function listSafeRules(yaml: string, options = {}): Record<string, string> {
  const entries = parseSpaces(readDeclaration(yaml), options).flatMap(({ name, missingRules }) =>
    missingRules.map(({ kind, safeRule }) => [`${name}.${kind}`, safeRule]),
  );
  return Object.fromEntries(entries);
}

/** Pastes the lines of the message into the declaration, as a user would. */
function pasteSafeLines(declaration: Declaration): Declaration {
  const text = summarizeRuleMistakes(parseSpaces(declaration)).at(0)?.text ?? '';
  const lines: Declaration = parse(text.split('\n').slice(3).join('\n')) ?? {};
  return Object.fromEntries(
    Object.entries(declaration).map(([name, space]) => [name, { ...space, ...lines[name] }]),
  );
}

const own = '{ author: { claim: sub } }';
const author = '{ name: author, type: string }';
const preset = '{ name: author, type: string, default: { claim: sub } }';
const refer = (parent: string, keys = '') =>
  `{ name: ${parent}_id, type: unsigned, references: ${parent}s, ${keys} }`;
const referOptionally = (parent: string) => refer(parent, 'is_nullable: true');
const space = (name: string, keys: string, ...fields: readonly string[]) =>
  `${name}: { fields: [{ name: id, type: unsigned }, ${fields.join()}], ${keys} }\n`;
const ownSpace = (name: string) => space(name, `read: ${own}, write: ${own}`, author);
const tags = space('tags', '', '{ name: text, type: string }');

describe('each space needs its rules', () => {
  const open = 'read: true, write: true';

  test.each([
    ['a rule with a claim', `read: ${own}, write: true`, author],
    ['a rule with a value', 'read: { id: { lt: 5 } }, write: true', author],
    ['a rule with a permission', "read: true, write: { permission: 'posts:edit' }", author],
    ['a rule of one kind of write', `${open}, remove: ${own}`, author],
    ['a rule of the stored row', `${open}, update: { before: ${own} }`, author],
    ['a named rule', `${open}, rules: { own: ${own} }`, author],
    ['an invalid rule', 'read: { autor: { claim: sub } }, write: true', author],
    ['a rule that reads a field', open, `{ name: author, type: string, read: ${own} }`],
    ['a rule that writes a field', open, `{ name: author, type: string, write: ${own} }`],
    ['a rule that updates a field', open, `{ name: author, type: string, update: ${own} }`],
    ['a preset', open, preset],
  ])('after %s', (_, keys, field) => {
    expect(listSafeRules(space('posts', keys, field) + tags)).toEqual({
      'tags.read': 'false',
      'tags.write': 'false',
    });
  });

  test.each([
    ['no rule', '', author],
    ['true', 'read: true', author],
    ['false', 'read: false, remove: false', author],
    ['a combination of constants', 'write: { not: true }', author],
    ['a constant rule of a field', '', '{ name: author, type: string, write: false }'],
    ['a private field', '', "{ name: author, type: string, permission: 'authors:read' }"],
    ['its long form', '', "{ name: author, type: string, read: { permission: 'authors:read' } }"],
  ])('but not after %s', (_, keys, field) => {
    expect(listMistakes(parse(space('posts', keys, field) + space('likes', '', refer('post'))))).toEqual([]);
  });
});

test.each([
  ['', [author], ['read', 'write']],
  ['mutations: false', [author], ['read', 'write']],
  ['write: true', [author], ['read']],
  ['read: true, add: true, update: true', [author], ['remove']],
  ['read: true, remove: false', [author], ['add', 'update']],
  ['read: true, add: true, remove: false', [], []],
  ['read_only: true', [author], ['read']],
])('a space with "%s" and the fields %j lacks %j', (keys, fields, kinds) => {
  const paths = Object.keys(listSafeRules(ownSpace('posts') + space('notes', keys, ...fields)));
  expect(paths).toEqual(kinds.map((kind) => `notes.${kind}`));
});

test('select-only mode needs read rules, but none for writes', () => {
  const yaml = space('posts', `read: ${own}`, author) + space('comments', '', refer('post'));
  expect(listSafeRules(yaml, { isSelectOnly: true })).toEqual({ 'comments.read': '{ post: readable }' });
});

test('one message has the lines for all spaces', () => {
  const yaml =
    ownSpace('posts') + space('comments', '', refer('post')) + space('likes', '', refer('comment'));
  expect(summarizeRuleMistakes(parseSpaces(parse(yaml)))).toEqual([
    {
      spaceNames: ['comments', 'likes'],
      text: `spaces.comments.read: is missing, like 3 other rules
Once a rule or a preset depends on the caller or the row, each space must say who reads and writes it.
Add these safe lines, and widen those that are too strict. \`true\` allows all that the permissions of the space allow.
  comments:
    read: { post: readable } # or read: true
    write: { post: writable } # or write: true
  likes:
    read: { comment: readable } # or read: true
    write: { comment: writable } # or write: true`,
    },
  ]);
});

describe('the safe read rule', () => {
  const parents = ownSpace('posts') + ownSpace('teams') + space('kinds', 'read: true, write: false') + tags;
  const orNoTeam = 'or: [{ team_id: { is_null: true } }, { team: readable }]';

  test.each([
    [
      'inherits from each parent that hides rows',
      [refer('team'), refer('post'), refer('kind')],
      '{ team: readable, post: readable }',
    ],
    [
      'inherits from a parent that will hide rows',
      [refer('post'), refer('tag')],
      '{ post: readable, tag: readable }',
    ],
    ['also asks for the owner', [refer('post'), preset], '{ author: { claim: sub }, post: readable }'],
    [
      'lets a reference be null beside a required one',
      [refer('post'), referOptionally('team')],
      `{ post: readable, ${orNoTeam} }`,
    ],
    [
      'lets a reference be null beside an owner',
      [preset, referOptionally('team')],
      `{ author: { claim: sub }, ${orNoTeam} }`,
    ],
    ['hides a row whose only reference is null', [referOptionally('team')], '{ team: readable }'],
    ['ignores a reference to its own space', [refer('post'), referOptionally('note')], '{ post: readable }'],
    ['relies on no parent that the user may open', [refer('tag'), refer('kind')], 'false'],
  ])('%s', (_, fields, expected) => {
    expect(listSafeRules(parents + space('notes', '', ...fields))['notes.read']).toBe(expected);
  });

  test('is false if it would inherit itself', () => {
    const teams = space('teams', 'write: true', refer('post'), referOptionally('user'));
    const users = space('users', 'write: true, read: { team: readable }', refer('team'));
    expect(listSafeRules(ownSpace('posts') + teams + users)).toEqual({ 'teams.read': 'false' });
  });
});

describe('the safe write rule', () => {
  test.each([
    ['admits the author of a comment', own, `read: ${own}`, [refer('post'), preset], own],
    [
      'admits the owner whom the read rule names',
      own,
      `read: { or: [{ id: { lt: 5 } }, ${own}] }`,
      [author],
      own,
    ],
    ['admits no user whom the read rule excludes', own, `read: { not: ${own} }`, [author], 'false'],
    [
      'admits no recipient of an invitation',
      own,
      `read: ${own}`,
      [refer('post'), author],
      '{ post: writable }',
    ],
    [
      'lets no user add their own membership',
      `{ notes: ${own} }`,
      `read: ${own}`,
      [refer('post'), preset],
      '{ post: writable }',
    ],
    [
      'inherits from each parent',
      own,
      'read: true',
      [refer('post'), refer('team')],
      '{ post: writable, team: writable }',
    ],
  ])('%s', (_, parentRule, keys, fields, expected) => {
    const parents = space('posts', `read: ${parentRule}, write: ${own}`, author) + ownSpace('teams');
    expect(listSafeRules(parents + space('notes', keys, ...fields))).toEqual({ 'notes.write': expected });
  });
});

test('in drawn graphs of references, the safe lines are valid, and leave out no parent that can hide rows', () => {
  const names = ['post', 'team', 'note', 'room', 'task'];
  const lines = { false: 0, inheriting: 0 };
  for (let seed = 0; seed < 60; seed += 1) {
    const dice = new Dice(seed);
    const parentsByName = new Map(names.map((name) => [name, names.filter(() => dice.chance(0.2))]));
    const yaml = [...parentsByName].map(([name, parents]) => {
      const keys = dice.oneOf(['', '', `read: ${own}`, 'read: true', 'read: false', `add: ${own}`]);
      const references = parents.map((parent) => (dice.chance(0.5) ? refer : referOptionally)(parent));
      return space(`${name}s`, keys, dice.oneOf([author, author, preset]), ...references);
    });
    const declaration: Declaration = parse(ownSpace('users') + yaml.join(''));
    const completed = pasteSafeLines(declaration);
    expect(listMistakes(completed), `seed ${seed}`).toEqual([]);

    for (const [name, parents] of parentsByName) {
      if (declaration[`${name}s`]?.['read'] !== undefined) continue;
      const rule = JSON.stringify(completed[`${name}s`]?.['read']);
      lines[rule === 'false' ? 'false' : 'inheriting'] += 1;
      const hidingParents = parents.filter(
        (each) => each !== name && completed[`${each}s`]?.['read'] !== true,
      );
      const omitted = hidingParents.filter((parent) => !rule.includes(`"${parent}":"readable"`));
      expect(rule === 'false' ? [] : omitted, `seed ${seed}`).toEqual([]);
    }
  }
  expect(Math.min(lines.false, lines.inheriting)).toBeGreaterThan(20);
});

test('read: true leaves the relations to a space semantically non-null', () => {
  const spaces = parseSpaces(parse(space('tags', 'read: true') + space('notes', '', refer('tag'))));
  const notes = findSpace('notes', spaces);
  expect(alwaysHasTarget(notes, findField('tag_id', notes), findSpace('tags', spaces))).toBe(true);
});

test.each(['blog', 'bookings', 'hr'])('the example %s lacks no rule', (name) => {
  expect(listMistakes(readDeclaration(readFileSync(`examples/${name}/config.yaml`, 'utf8')))).toEqual([]);
});

test('the guides lack no rule', () => {
  const pages = readdirSync('docs').filter((name) => name.endsWith('.md'));
  const mistakes: string[] = [];
  let count = 0;
  for (const page of pages) {
    let declaration = readDeclaration(
      readFileSync('cluster/instances.enabled/employees/config.yaml', 'utf8'),
    );
    const blocks = readFileSync(`docs/${page}`, 'utf8').matchAll(/```yaml (more-)?spaces\n(.*?)```/gs);
    for (const [, isAddition, yaml = ''] of blocks) {
      const { roles_cfg: _, ...added } = readDeclaration(yaml);
      declaration = isAddition === undefined ? added : { ...declaration, ...added };
      mistakes.push(...listMistakes(declaration).map((mistake) => `${page}: ${mistake}`));
      count += 1;
    }
  }
  expect(count).toBeGreaterThan(20);
  expect(mistakes).toEqual([]);
});

test('the sample space of init is valid, and has its own rules', async () => {
  const yaml = (await buildProjectConfigText()).replaceAll(/^( {6})# (?=expenses| )/gm, '$1');
  expect(listMistakes(readDeclaration(yaml))).toEqual([
    'spaces.employees.read: is missing',
    'spaces.employees.write: is missing',
  ]);
});

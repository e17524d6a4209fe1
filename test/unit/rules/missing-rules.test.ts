import { readdirSync, readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { buildProjectConfigText } from '../../../src/cli/project-config-text.js';
import { parseDeclaration } from '../../../src/records/declaration/declaration.js';
import { addMissingRuleMistakes } from '../../../src/records/declaration/missing-rules.js';

function listMistakes(yaml: string, { isSelectOnly = false } = {}): readonly string[] {
  const document = parse(yaml);
  const { spaces } = parseDeclaration(document.roles_cfg?.['roles.records'].spaces ?? document);
  return addMissingRuleMistakes({ spaces, isSelectOnly }).flatMap(({ ruleMistakes }) => ruleMistakes);
}

/** Returns the quoted lines of each message, by the path at its beginning. */
const listLines = (yaml: string) =>
  Object.fromEntries(
    listMistakes(yaml).map((text) => [
      text.split(':')[0],
      text.split('`').filter((_, index) => index % 2 === 1),
    ]),
  );

const id = '{ name: id, type: unsigned }';
const own = '{ author: { claim: sub } }';
const declarePosts = (keys: string) => `posts: { ${keys}, fields: [${id}, { name: author, type: string }] }`;
const declareChild = (name: string, parent: string, keys = '', fieldKeys = '') =>
  `\n${name}: { fields: [${id}, { name: ${parent}_id, type: unsigned, references: ${parent}s, ${fieldKeys} }], ${keys} }`;

test.each([
  [`read: { or: [{ id: { lt: 5 } }, ${own}] }`, 'write', [`write: ${own}`, 'write: true']],
  [`read: { not: ${own} }`, 'write', ['write: false', 'write: true']],
  ['read: true', 'write', ['write: false', 'write: true']],
  ['add: true, update: true', 'remove', ['remove: false', 'remove: true']],
  ['remove: false, mutations: false', 'add', ['add: false', 'update: false', 'add: true', 'update: true']],
])('a space with %s lacks %s, and gets the safe line first', (keys, missing, lines) => {
  expect(listLines(declarePosts(keys))).toEqual({ [`spaces.posts.${missing}`]: lines });
});

test.each([
  'description: No rule',
  `write: ${own}`,
  `read: ${own}, write: true`,
  `read: ${own}, add: true, update: false, remove: false`,
  `read: ${own}, read_only: true`,
])('a space with %s lacks nothing', (keys) => {
  expect(listMistakes(declarePosts(keys))).toEqual([]);
});

test('rules of fields need no rule of their space, and a space with only a key needs none for updates', () => {
  expect(listMistakes(`posts: { fields: [${id}, { name: author, type: string, read: ${own} }] }`)).toEqual(
    [],
  );
  expect(listMistakes(`likes: { add: true, remove: false, fields: [${id}] }`)).toEqual([]);
});

const declareChain = (commentKeys = '', likeKeys = '') =>
  declarePosts(`read: ${own}, write: ${own}`) +
  declareChild('comments', 'post', commentKeys) +
  declareChild('likes', 'comment', likeKeys);

test('a whole chain of children of hidden rows is listed at once, and its safe lines end the list', () => {
  const lines = listLines(declareChain());
  expect(lines).toEqual({
    'spaces.comments.read': ['read: { post: readable }', 'read: true'],
    'spaces.comments.write': ['write: { post: writable }', 'write: true'],
    'spaces.likes.read': ['read: { comment: readable }', 'read: true'],
    'spaces.likes.write': ['write: { comment: writable }', 'write: true'],
  });

  const joinSafeLines = (name: string) =>
    ['read', 'write'].map((kind) => lines[`spaces.${name}.${kind}`][0]).join();
  expect(listMistakes(declareChain(joinSafeLines('comments'), joinSafeLines('likes')))).toEqual([]);
  expect(listMistakes(declareChain('read: true, write: true'))).toEqual([]);
});

test.each([
  ['the author of a comment', own, 'default: { claim: sub }', own],
  ['not the recipient of an invitation', own, '', '{ post: writable }'],
  [
    'not the user of a membership',
    '{ notes: { author: { claim: sub } } }',
    'default: { claim: sub }',
    '{ post: writable }',
  ],
])('the safe line under a parent admits %s', (_, parentRule, authorKeys, expected) => {
  const reference = '{ name: post_id, type: unsigned, references: posts }';
  const yaml = `${declarePosts(`read: ${parentRule}, write: ${own}`)}
notes: { read: ${own}, fields: [${id}, ${reference}, { name: author, type: string, ${authorKeys} }] }`;
  expect(listLines(yaml)).toEqual({ 'spaces.notes.write': [`write: ${expected}`, 'write: true'] });
});

test('a missing read stays open under a nullable reference, and under a space that hides nothing', () => {
  const optionalChild = declareChild('comments', 'post', '', 'is_nullable: true');
  expect(listMistakes(declarePosts(`read: ${own}, write: ${own}`) + optionalChild)).toEqual([]);
  expect(listMistakes(declarePosts(`read: true, write: ${own}`) + declareChild('comments', 'post'))).toEqual(
    [],
  );
});

test('select-only mode needs read rules, but none for writes', () => {
  const yaml = declarePosts(`read: ${own}`) + declareChild('comments', 'post');
  expect(listMistakes(yaml, { isSelectOnly: true })).toEqual([
    expect.stringMatching(/^spaces.comments.read: /),
  ]);
});

test.each(['blog', 'bookings', 'hr'])('the example %s lacks no rule', (name) => {
  expect(listMistakes(readFileSync(`examples/${name}/config.yaml`, 'utf8'))).toEqual([]);
});

test('the guides lack no rule', () => {
  const pages = readdirSync('docs').filter((name) => name.endsWith('.md'));
  const text = pages.map((name) => readFileSync(`docs/${name}`, 'utf8')).join('');
  const declarations = [...text.matchAll(/```yaml (?:more-)?spaces\n(.*?)```/gs)];
  expect(declarations.length).toBeGreaterThan(20);
  expect(declarations.flatMap(([, yaml = '']) => listMistakes(yaml))).toEqual([]);
});

test('the sample space of init is valid, and lacks no rule', async () => {
  const yaml = (await buildProjectConfigText()).replaceAll(/^( {6})# (?=expenses| )/gm, '$1');
  const { spaces, problems } = parseDeclaration(parse(yaml).roles_cfg['roles.records'].spaces);
  expect(spaces.map(({ name }) => name)).toEqual(['employees', 'expenses']);
  expect([...problems, ...listMistakes(yaml)]).toEqual([]);
});

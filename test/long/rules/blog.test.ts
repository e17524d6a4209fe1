import { execFileSync } from 'node:child_process';
import { mkdir, readFile, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { parse } from 'yaml';
import { defaultClusterConfigIn, packageRoot } from '../../../src/package-root.js';
import { callerOf, type Caller } from '../../support/callers.js';
import { Launched, Place } from '../../support/processes/launched.js';

/* examples/blog, set up as its README says. Each test continues the one before. */

const example = join(packageRoot, 'examples/blog');
const program = [process.execPath, join(packageRoot, 'dist/src/cli/employee-gateway.js')];
const readme = await readFile(join(example, 'README.md'), 'utf8');
const [setup = '', signUp = '', feed = '', publishing = '', clap = ''] = Array.from(
  readme.matchAll(/^```\w+\n(.*?)^```/gms),
  ([, text]) => text,
);

let place: Place;
let gateway: Launched;
let visitor: Caller;
let ann: Caller & { id: string };
let bob: Caller & { id: string };

beforeAll(async () => {
  place = await Place.create();
  await mkdir(join(place.directory, 'node_modules'));
  await symlink(packageRoot, join(place.directory, 'node_modules/employee-gateway'));
  execFileSync('sh', ['-ec', setup.replace(/^npx .*/m, '')], { cwd: place.directory });
  const config = await readFile(place.configPath, 'utf8');
  await writeFile(
    place.configPath,
    config.replaceAll(/:330(\d)/g, (_, number) => `:${place.ports[number - 1]}`),
  );
  gateway = new Launched([...program, 'start'], place.environment, place.directory);
  await gateway.waitForOutput(/Ctrl-C stops everything/);
  visitor = callerOf(place.url);
});
afterAll(async () => {
  gateway.signal('SIGTERM');
  await gateway.exit();
  await place.leave();
});

const codesOf = (caller: Caller, mutation: string) => caller.codesOf(`mutation { ${mutation} { bookmark } }`);

const typesIn = (folder: string) => readFile(join(folder, 'operations/spaces.d.ts'), 'utf8');

async function titlesOf(caller: Caller): Promise<readonly string[] | undefined> {
  const { data } = await caller.post<{ articles: { nodes: { title: string }[] } }>(
    '{ articles { nodes { title } } }',
  );
  return data?.articles.nodes.map(({ title }) => title);
}

test('the example has the cluster of a new project, and current types', async () => {
  const [blog, shipped] = await Promise.all(
    [join(example, 'config.yaml'), defaultClusterConfigIn(packageRoot)].map(async (path) => ({
      ...parse(await readFile(path, 'utf8')),
      roles_cfg: null,
    })),
  );
  expect(blog).toEqual(shipped);
  expect(await typesIn(example)).toBe(await typesIn(place.directory));
});

test('visitors sign up and sign in', async () => {
  const register = async (username: string) => {
    const variables = { username, email: `${username}@example.com`, password: 'long enough' };
    const { data } = await visitor.post<{ signUp: { user: { id: string } } }>(signUp, variables);
    const session = await visitor.post<{ signIn: { token: string } }>(
      `{ signIn(email: "${username}@EXAMPLE.com", password: "long enough") { token } }`,
    );
    return { ...callerOf(place.url, session.data?.signIn.token), id: data?.signUp.user.id ?? '' };
  };
  [ann, bob] = await Promise.all([register('ann'), register('bob')]);
  const wrong = ['ann', 'unknown'].map((name) =>
    visitor.codesOf(`{ signIn(email: "${name}@example.com", password: "a guess") { token } }`),
  );
  expect(await Promise.all(wrong)).toEqual([['WRONG_PASSWORD'], ['WRONG_PASSWORD']]);
  const again = await visitor.post(signUp, { username: 'Ann', email: 'a@b.c', password: 'long enough' });
  expect(again.errors?.[0]?.extensions.code).toBe('USER_EXISTS');
  expect(await ann.codesOf('{ accounts { nodes { email } } }')).toEqual(['FORBIDDEN']);
});

test('a user edits only the own profile', async () => {
  expect(await codesOf(ann, `updateUser(input: { id: ${ann.id}, bio: "Hello" })`)).toEqual([]);
  expect(await codesOf(bob, `updateUser(input: { id: ${ann.id}, bio: "No" })`)).toEqual(['USER_FORBIDDEN']);
  expect(await codesOf(bob, 'addUser(input: { username: "eve" })')).toEqual(['FORBIDDEN']);
});

test('only its author knows a draft, and changes an article', async () => {
  const add = 'addArticle(input: { title: "First", body: "Text" })';
  const publish = 'updateArticle(input: { id: 1, status: PUBLISHED })';
  expect([await codesOf(visitor, add), await codesOf(ann, add)]).toEqual([['FORBIDDEN'], []]);
  expect(await Promise.all([ann, bob, visitor].map(titlesOf))).toEqual([['First'], [], []]);
  for (const mutation of [publish, 'addFavorite(input: { articleId: 1 })'])
    expect(await codesOf(bob, mutation)).toEqual(['ARTICLE_NOT_FOUND']);
  expect(await codesOf(ann, publish)).toEqual([]);
  expect(await Promise.all([bob, visitor].map(titlesOf))).toEqual([['First'], ['First']]);
  expect(await codesOf(bob, 'removeArticle(input: { id: 1 })')).toEqual(['ARTICLE_FORBIDDEN']);
});

test('a comment is changed by its author, and removed also by the author of the article', async () => {
  for (const caller of [ann, bob, bob])
    expect(await codesOf(caller, 'addComment(input: { articleId: 1, body: "Well said" })')).toEqual([]);
  const refused = [
    await codesOf(bob, `addComment(input: { articleId: 1, authorId: ${ann.id}, body: "Forged" })`),
    await codesOf(ann, 'updateComment(input: { id: 2, body: "Brilliant" })'),
    await codesOf(bob, 'removeComment(input: { id: 1 })'),
  ];
  expect(refused.flat()).toEqual(['COMMENT_FORBIDDEN', 'COMMENT_FORBIDDEN', 'COMMENT_FORBIDDEN']);
  expect(await codesOf(ann, 'removeComment(input: { id: 2 })')).toEqual([]);
  expect(await codesOf(bob, 'updateComment(input: { id: 3, body: "Very well said" })')).toEqual([]);
});

test('users change only their own favorites and follows, which make the feed', async () => {
  expect(await codesOf(bob, 'addFavorite(input: { articleId: 1 })')).toEqual([]);
  expect(await codesOf(bob, `addFollow(input: { authorId: ${ann.id} })`)).toEqual([]);
  const { errors } = await ann.post(
    `mutation { removeFollow(input: { id: "${bob.id}:${ann.id}" }) { bookmark } }`,
  );
  expect(errors?.[0]?.message).toMatch(/cannot be written .*: it must match spaces.follows.write$/);
  const first = { title: 'First', author: { username: 'ann' }, favorites: { totalCount: 1 } };
  expect(await bob.post(feed, { me: bob.id })).toEqual({ data: { articles: { nodes: [first] } } });
  expect(await ann.post(feed, { me: ann.id })).toEqual({ data: { articles: { nodes: [] } } });
});

test('an article that is withdrawn takes its comments and favorites out of sight', async () => {
  const counts = '{ comments { totalCount } favorites { totalCount } }';
  const all = { data: { comments: { totalCount: 2 }, favorites: { totalCount: 1 } } };
  expect(await visitor.post(counts)).toEqual(all);
  await codesOf(ann, 'updateArticle(input: { id: 1, status: DRAFT })');
  expect(await visitor.post(counts)).toEqual({
    data: { comments: { totalCount: 0 }, favorites: { totalCount: 0 } },
  });
  expect(await ann.post(counts)).toEqual(all);
});

test('an article is added with its tags, and each clap counts', async () => {
  const { data } = await ann.post<{ addArticle: { article: { id: string } } }>(publishing, {
    title: 'Second',
    body: 'Text',
  });
  const article = data?.addArticle.article.id;
  expect(await visitor.post('{ tags { nodes { name } } }')).toEqual({
    data: { tags: { nodes: [{ name: 'travel' }] } },
  });
  const favorite = `${article}:${bob.id}`;
  await Promise.all(Array.from({ length: 20 }, () => bob.post(clap, { article, favorite })));
  expect(await bob.post(`{ favorite(id: "${favorite}") { claps } }`)).toEqual({
    data: { favorite: { claps: 20 } },
  });
});

test('an author removes an article with what others have added to it', async () => {
  expect(await codesOf(ann, 'removeArticle(input: { id: 1 })')).toEqual([]);
  expect(await bob.post('{ comments { totalCount } }')).toEqual({ data: { comments: { totalCount: 0 } } });
});

test('check finds nothing in the rules and the files', async () => {
  const check = new Launched(
    [...program, 'check', '--environment-file', '.env'],
    place.environment,
    place.directory,
  );
  expect(await check.exit()).toBe(0);
  expect(check.output).toMatch(/ok +rules/);
});

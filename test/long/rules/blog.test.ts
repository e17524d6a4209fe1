import { execFileSync } from 'node:child_process';
import { mkdir, readFile, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { parse } from 'yaml';
import { getDefaultClusterConfigPath, packageRoot } from '../../../src/base/package-root.js';
import { callerOf, type Caller } from '../../support/callers.js';
import { Launched, Place } from '../../support/processes/launched.js';

/* examples/blog, set up as its README says. Each test continues the one before. */

const example = join(packageRoot, 'examples/blog');
const program = [process.execPath, join(packageRoot, 'dist/src/cli/employee-gateway.js')];
const readme = await readFile(join(example, 'README.md'), 'utf8');
const [setup = '', signUp = '', feed = '', browse = '', publishing = '', clap = ''] = Array.from(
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

const typesIn = (folder: string) => readFile(join(folder, 'operations/spaces.d.ts'), 'utf8');

test('the example has the cluster of a new project, and current types', async () => {
  const [blog, shipped] = await Promise.all(
    [join(example, 'config.yaml'), getDefaultClusterConfigPath(packageRoot)].map(async (path) => ({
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

test('an article is added with its tags, and each clap counts', async () => {
  const { data } = await ann.post<{ addArticle: { article: { id: string } } }>(publishing, {
    title: 'First',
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

test('the feed has the articles of those whom a user follows', async () => {
  expect(await bob.codesOf(`mutation { addFollow(input: { authorId: ${ann.id} }) { bookmark } }`)).toEqual(
    [],
  );
  const article = { title: 'First', author: { username: 'ann' }, favorites: { totalCount: 1 } };
  expect(await bob.post(feed, { me: bob.id })).toEqual({ data: { articles: { nodes: [article] } } });
  expect(await ann.post(feed, { me: ann.id })).toEqual({ data: { articles: { nodes: [] } } });
});

test('a visitor finds published articles by their words, with page numbers and tags', async () => {
  const draft = 'title: "First draft", body: "Text", tags: [{ name: "secret" }, { name: "travel" }]';
  expect(await bob.codesOf(`mutation { addArticle(input: { ${draft} }) { bookmark } }`)).toEqual([]);
  expect(await visitor.post(browse, { words: 'FIR' })).toEqual({
    data: {
      articles: { totalCount: 1, nodes: [{ title: 'First' }] },
      tags: { groups: [{ by: { name: 'travel' }, count: 1 }] },
    },
  });
  expect(await bob.post(browse, { words: 'fir', offset: 1 })).toMatchObject({
    data: {
      articles: { totalCount: 2, nodes: [{ title: 'First' }] },
      tags: { groups: [{ count: 2 }, { by: { name: 'secret' } }] },
    },
  });
});

test('its own tests pass', async () => {
  const run = new Launched(
    [process.execPath, '--test', '--test-reporter=tap'],
    place.environment,
    place.directory,
  );
  expect(await run.exit(), run.output).toBe(0);
  expect(run.output).toContain('# pass 5');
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

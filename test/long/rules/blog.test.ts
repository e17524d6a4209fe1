import { afterAll, beforeAll, expect, test } from 'vitest';
import { callerOf, type Caller } from '../../support/callers.js';
import { ExampleProject, readCodeBlocks } from '../../support/processes/example-project.js';

/* examples/blog, set up as its README says. Each test continues the one before. */

const [, signUp = '', feed = '', browse = '', publishing = '', clap = ''] = await readCodeBlocks('blog');

let project: ExampleProject;
let visitor: Caller;
let ann: Caller & { id: string };
let bob: Caller & { id: string };

beforeAll(async () => {
  project = await ExampleProject.start('blog');
  visitor = callerOf(project.url);
});
afterAll(() => project.stop());

test('the example has the cluster of a new project, and current types', () => project.expectCurrentFiles());

test('visitors sign up and sign in', async () => {
  const register = async (username: string) => {
    const variables = { username, email: `${username}@example.com`, password: 'long enough' };
    const { data } = await visitor.post<{ signUp: { user: { id: string } } }>(signUp, variables);
    const session = await visitor.post<{ signIn: { token: string } }>(
      `{ signIn(email: "${username}@EXAMPLE.com", password: "long enough") { token } }`,
    );
    return { ...callerOf(project.url, session.data?.signIn.token), id: data?.signUp.user.id ?? '' };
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
  const run = project.launchTests();
  expect(await run.exit(), run.output).toBe(0);
  expect(run.output).toContain('# pass 5');
});

test('check finds nothing in the rules and the files', async () => {
  const check = project.launch(['check', '--environment-file', '.env']);
  expect(await check.exit()).toBe(0);
  expect(check.output).toMatch(/ok +rules/);
});

import { once } from 'node:events';
import { createServer } from 'node:http';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { findFreePorts } from '../../../tools/testkit/free-ports.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { useBrowser } from '../../support/browser/browser.js';
import { callerOf, type Caller } from '../../support/callers.js';
import { needs } from '../../support/needs.js';
import { ExampleProject, readCodeBlocks } from '../../support/processes/example-project.js';
import { startS3Server, type S3Server } from '../../support/processes/s3-server.js';

/* The pictures of examples/blog, as its README describes them. Each test continues the one before. */

const blocks = await readCodeBlocks('blog');
const findBlock = (text: string) => blocks.find((block) => block.includes(text)) ?? '';
const statusOf = async (url: string, request?: RequestInit) => (await fetch(url, request)).status;

const drawPicture = `(async () => {
  const canvas = new OffscreenCanvas(30, 20);
  canvas.getContext('2d').fillRect(0, 0, 10, 10);
  window.file = await canvas.convertToBlob({ type: 'image/png' });
  return file.size;
})()`;

const uploadPicture = (uploadUrl = '') =>
  `(async (uploadUrl) => { ${findBlock('fetch(uploadUrl')} })(${JSON.stringify(uploadUrl)})`;

const showPicture = (url: string) => `(async ([image]) => {
  image.src = ${JSON.stringify(url)};
  await image.decode();
  return image.naturalWidth;
})(document.images)`;

const announce = (user: Caller, bytes: number) =>
  user.post<{ addPicture: { id: string; uploadUrl: string } }>(findBlock('mutation AddPicture'), {
    article: 1,
    format: 'png',
    bytes,
  });

async function listUrls(user: Caller): Promise<readonly string[]> {
  const { data, errors } = await user.post<{ article: { pictures: { nodes: { url: string }[] } } | null }>(
    findBlock('query Pictures'),
    { article: 1 },
  );
  expect(errors).toBeUndefined();
  return data?.article?.pictures.nodes.map(({ url }) => url) ?? [];
}

const waitForDeletion = (url: string) =>
  waitFor('the file is deleted', async () => (await statusOf(url)) === 404);

describe('the pictures of the blog', needs('SeaweedFS', 'Chromium'), () => {
  const open = useBrowser();
  const site = createServer((_request, response) =>
    response.setHeader('content-type', 'text/html').end('<img>'),
  );
  let siteUrl: string;
  let s3: S3Server;
  let project: ExampleProject;
  let visitor: Caller;
  let ann: Caller;
  let bob: Caller;

  async function signUp(username: string): Promise<Caller> {
    const variables = { username, email: `${username}@example.com`, password: 'long enough' };
    const { data } = await visitor.post<{ signUp: { token: string } }>(
      findBlock('mutation SignUp'),
      variables,
    );
    return callerOf(project.url, data?.signUp.token);
  }

  beforeAll(async () => {
    const [port] = await findFreePorts(1);
    await once(site.listen(port, '127.0.0.1'), 'listening');
    siteUrl = `http://127.0.0.1:${port}`;
    s3 = await startS3Server();
    project = await ExampleProject.start('blog', [
      `S3_BUCKET_URL=${s3.bucketUrl}`,
      `S3_ACCESS_KEY_ID=${s3.accessKeyId}`,
      `S3_SECRET_ACCESS_KEY=${s3.secretAccessKey}`,
    ]);
    visitor = callerOf(project.url);
    ann = await signUp('ann');
    bob = await signUp('bob');
    await ann.post('mutation { addArticle(input: { title: "First", body: "Text" }) { bookmark } }');
  }, 120_000);
  afterAll(async () => {
    site.close();
    await Promise.all([project?.stop(), s3?.stop()]);
  });

  test('a browser uploads a picture, which visitors see once its article is published', async () => {
    const { page } = await open(siteUrl, { forgives: new RegExp(s3.bucketUrl) });
    const { data } = await announce(ann, await page.evaluate<number>(drawPicture));
    await page.evaluate(uploadPicture(data?.addPicture.uploadUrl));
    expect(await listUrls(visitor)).toEqual([]);

    await ann.post('mutation { updateArticle(input: { id: 1, status: PUBLISHED }) { bookmark } }');
    const [url = ''] = await listUrls(visitor);
    expect(await page.evaluate(showPicture(url))).toBe(30);
    expect(await statusOf(url.replace(/\?.*/, ''))).toBe(403);
  });

  test('only the author gets a URL, for the announced type and size', async () => {
    expect((await announce(bob, 4)).errors?.[0]?.extensions.code).toBe('PICTURE_FORBIDDEN');
    expect((await announce(ann, 10_000_001)).errors?.[0]?.extensions.code).toBe('BAD_USER_INPUT');

    const { id = '', uploadUrl = '' } = (await announce(ann, 4)).data?.addPicture ?? {};
    const put = (type: string, body: string) =>
      statusOf(uploadUrl, { method: 'PUT', headers: { 'content-type': type }, body });
    expect([
      await put('text/html', '1234'),
      await put('image/png', '12345'),
      await put('image/png', '1234'),
    ]).toEqual([403, 403, 200]);

    const url = (await listUrls(ann)).find((each) => each.includes(id)) ?? '';
    const removal = `mutation { removePicture(id: "${id}") }`;
    expect([await bob.codesOf(removal), await ann.codesOf(removal)]).toEqual([['PICTURE_FORBIDDEN'], []]);
    await waitForDeletion(url);
  });

  test('the removal of an article deletes its files', async () => {
    const [url = ''] = await listUrls(visitor);
    expect(await statusOf(url)).toBe(200);
    expect(await ann.codesOf('mutation { removeArticle(input: { id: 1 }) { bookmark } }')).toEqual([]);
    await waitForDeletion(url);
  });
});

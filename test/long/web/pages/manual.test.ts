import { afterAll, beforeAll, expect, test } from 'vitest';
import { type GatewayUnderTest, startGateway } from '../../../contract/http/gateway-under-test.js';
import { savePicture, useBrowser } from '../../../support/browser/browser.js';
import { seeText } from '../../../support/browser/editor-scenario.js';

/* The manual that the gateway serves. */

const open = useBrowser();
let gateway: GatewayUnderTest;
let manualUrl: string;
beforeAll(async () => {
  gateway = await startGateway();
  manualUrl = `${gateway.url}/pages/console/assets/manual`;
});
afterAll(() => gateway?.stop());

test('each reference of a guide is a link, and each link has its page and its heading', async () => {
  const htmlByUrl = new Map<string, string>();
  const links = new Set([`${manualUrl}/README.html`]);
  const problems: string[] = [];

  for (const link of links) {
    const [url = '', anchor] = link.split('#');
    if (!htmlByUrl.has(url)) {
      const response = await fetch(url);
      const html = await response.text();
      htmlByUrl.set(url, html);
      if (!response.ok) problems.push(`${response.status} for ${url}`);
      if (!url.startsWith(manualUrl)) continue;

      const isGuide = /\/(?:README|[a-z]+(?:-[a-z]+)*)\.html$/.test(url);
      if (isGuide) problems.push(...(html.match(/<a (?![^>]*href=)[^>]*>|href="[^"]*:4000/g) ?? []));
      for (const [, href = ''] of html.matchAll(/<(?:a [^>]*href|img src)="([^"]+)"/g)) {
        const target = new URL(href, url);
        if (target.origin === gateway.url) links.add(target.href);
      }
    }
    const hasAnchor =
      anchor === undefined || htmlByUrl.get(url)?.includes(`id="${decodeURIComponent(anchor)}"`);
    if (hasAnchor !== true) problems.push(`no heading for ${link}`);
  }
  expect(problems).toEqual([]);
  expect([...htmlByUrl.keys()]).toContain(`${manualUrl}/CHANGELOG.md.html`);
  expect([...htmlByUrl.keys()].filter((url) => /cluster--config|--\./.test(url))).toEqual([]);
});

test('a guide leads to its examples, to the serving gateway, and back to the console', async () => {
  const { page } = await open(`${manualUrl}/tutorial.html`);
  await savePicture(page, 'manual-guide');
  expect(await page.locator('main').textContent()).toContain(`curl ${gateway.url}/graphql`);
  const link = page.getByRole('link', { name: `${gateway.url}/graphiql` });
  expect(new URL((await link.getAttribute('href')) ?? '', page.url()).href).toBe(`${gateway.url}/graphiql`);

  await page.getByRole('link', { name: 'Contents' }).click();
  await page.getByRole('link', { name: 'a blog' }).click();
  await seeText(page, 'h1', /blog/i);

  await page.getByRole('link', { name: '← Console' }).click();
  await page.getByRole('link', { name: 'Add a space' }).waitFor();
});

test.each([
  { colorScheme: 'light', width: 1280 },
  { colorScheme: 'dark', width: 390 },
] as const)('the search finds a section, in a $colorScheme window of $width pixels', async (options) => {
  const { page } = await open(`${manualUrl}/spaces.html`, options);
  const search = page.getByRole('searchbox');
  await search.pressSequentially('How do I retry a mutation?');
  await seeText(page, '.results li:first-child', /Mutations › Retries/);
  await savePicture(page, `manual-search-${options.colorScheme}`);
  await search.press('Enter');
  await seeText(page, ':target', /^Retries$/);

  await search.fill('<xyzzy>');
  await seeText(page, '[role=status]', /No section has/);
  await search.fill('counters');
  await page.getByRole('link', { name: 'Mutations › Counters' }).click();
  await page.locator(':target', { hasText: 'Counters' }).waitFor();
});

test.each([
  { from: 'another guide', start: 'spaces.html' },
  { from: 'the guide of the result', start: 'writes.html' },
])('Back shows the results again, after a search on $from', async ({ start }) => {
  const { page } = await open(`${manualUrl}/${start}`, { width: 390 });
  await page.getByRole('searchbox').pressSequentially('update a row');
  await page.waitForURL(/search=update\+a\+row/);
  const results = page.locator('.results a');
  const titles = await results.allTextContents();
  const result = page.locator('.results a[href^="writes.html"]').last();
  await result.evaluate((link) => link.scrollIntoView());
  const scrollTop = await page.evaluate('scrollY');
  expect(scrollTop).toBeGreaterThan(0);
  await result.click();
  await page.locator(':target').waitFor();
  expect(await page.getByRole('searchbox').inputValue()).toBe('');

  await page.goBack();
  await results.first().waitFor();
  expect(await results.allTextContents()).toEqual(titles);
  expect(await page.getByRole('searchbox').inputValue()).toBe('update a row');
  expect(await page.evaluate('scrollY')).toBe(scrollTop);

  await page.getByRole('searchbox').clear();
  await page.locator('main').waitFor();
  await page.waitForURL(`${manualUrl}/${start}`);
});

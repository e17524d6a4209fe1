import { once } from 'node:events';
import { createServer } from 'node:http';
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { getServerUrl } from '../../../../src/base/address.js';
import { route } from '../../../../src/extensions/api.js';
import { startGateway, type GatewayUnderTest } from '../../../contract/http/gateway-under-test.js';
import { useBrowser } from '../../../support/browser/browser.js';
import { parseRoutes } from '../../../support/routes.js';

/* docs/routes.md, "Responses in a browser". A control server sends the same responses unchanged, to show that their scripts work. */

const script = `localStorage.setItem(document.contentType, 'ran')`;
const documents = {
  'text/html': `<p>shown</p><script>${script}</script>`,
  'image/svg+xml': `<svg xmlns="http://www.w3.org/2000/svg"><script>${script}</script></svg>`,
  'application/xml': `<a><script xmlns="http://www.w3.org/1999/xhtml">${script}</script></a>`,
  'application/xhtml+xml': `<html xmlns="http://www.w3.org/1999/xhtml"><script>${script}</script></html>`,
};
const permissiveHeaders = {
  'content-security-policy': "script-src 'unsafe-inline'",
  'x-content-type-options': 'none',
  'service-worker-allowed': '/',
  'set-cookie': 'a=b; Path=/',
};

/** The query of a request describes its response. */
function parseQuery(url: string) {
  const query = new URL(url, 'http://localhost').searchParams;
  const { body = '', status = '200', ...headers } = Object.fromEntries(query);
  return { body, status: Number(status), headers: { ...permissiveHeaders, ...headers } };
}
const toPath = (response: Readonly<Record<string, string>>) =>
  `/routes/any?${new URLSearchParams(response).toString()}`;

let postCount = 0;
const routes = parseRoutes({
  any: route({ method: 'GET', path: '/any', public: true }, (request) => {
    const { body, ...head } = parseQuery(request.url);
    return new Response(body, head);
  }),
  confirm: route(
    { method: ['GET', 'POST'], path: '/confirm', public: true, forms: true },
    async (request) => {
      const next = new URL(request.url).searchParams.get('next');
      if (request.method === 'POST' && next !== null) return Response.redirect(next, 303);
      const body =
        request.method === 'GET'
          ? `<form method="post"><button name="a" value="b">Yes</button></form><script>${script}</script>`
          : `<p>${await request.text()}</p>`;
      return new Response(body, { headers: { 'content-type': 'text/html' } });
    },
  ),
  echo: route({ method: 'POST', path: '/echo', public: true }, async (request) =>
    Response.json(await request.json()),
  ),
  count: route({ method: 'POST', path: '/count', public: true }, () => Response.json(++postCount)),
});
const control = createServer((request, response) => {
  const { body, status, headers } = parseQuery(request.url ?? '');
  response
    .writeHead(status, { 'content-type': 'text/html', ...headers, 'content-security-policy': '' })
    .end(body);
});

const visit = useBrowser();
const forgives = /./;
let gateway: GatewayUnderTest;
let controlUrl: string;
beforeAll(async () => {
  gateway = await startGateway({ routes });
  await once(control.listen(0, '127.0.0.1'), 'listening');
  controlUrl = getServerUrl(control, '127.0.0.1');
});
afterAll(async () => {
  control.close().closeAllConnections();
  await gateway.stop();
});

/** Opens a document of an origin that loads much faster than the console. */
const openOrigin = async (url: string): Promise<Page> => (await visit(`${url}/livez`, { forgives })).page;

/** Resolves to the types of the documents whose script has changed the storage of their origin. */
async function listRunningDocuments(url: string): Promise<readonly string[]> {
  const page = await openOrigin(url);
  for (const [type, body] of Object.entries(documents))
    await page.goto(url + toPath({ 'content-type': type, body }));
  await page.goto(`${url}/livez`);
  return page.evaluate('Object.keys(localStorage).sort()');
}

test('HTML, SVG and XML run no script', async () => {
  expect(await listRunningDocuments(controlUrl)).toEqual(Object.keys(documents).toSorted());
  expect(await listRunningDocuments(gateway.url)).toEqual([]);
});

test('a document is shown in an origin of its own, also after a redirect, and changes no storage', async () => {
  const page = await openOrigin(gateway.url);
  await page.evaluate(`localStorage.setItem('token', 'kept')`);
  const location = toPath({
    'content-type': 'text/html',
    'clear-site-data': '"*"',
    body: documents['text/html'],
  });
  await page.goto(gateway.url + toPath({ status: '302', location }));
  expect([await page.locator('p').innerText(), await page.evaluate('origin')]).toEqual(['shown', 'null']);

  await page.goto(`${gateway.url}/livez`);
  expect(await page.evaluate('({ ...localStorage })')).toEqual({ token: 'kept' });
  expect(await page.context().cookies()).toEqual([]);
});

/** Resolves to the ways in which a page has been able to run the file at a path. */
const listWaysToRun = (page: Page, path: string): Promise<string[]> =>
  page.evaluate(`(async (src) => {
    const ways = {
      script: () => new Promise((onload, onerror) =>
        document.head.append(Object.assign(document.createElement('script'), { src, onload, onerror }))),
      module: () => import(src),
      worker: () => new Promise((onmessage, onerror) => Object.assign(new Worker(src), { onmessage, onerror })),
      serviceWorker: () => navigator.serviceWorker.register(src),
    };
    const results = await Promise.allSettled(Object.values(ways).map((run) => run()));
    return Object.keys(ways).filter((name, index) => results[index].status === 'fulfilled');
  })(${JSON.stringify(path)})`);

test('the console can load no script, module, worker or service worker from a route', async () => {
  const body = `self.postMessage?.('ran')`;
  const scriptPath = toPath({ 'content-type': 'text/javascript', body });
  const allWays = ['script', 'module', 'worker', 'serviceWorker'];
  expect(await listWaysToRun(await openOrigin(controlUrl), scriptPath)).toEqual(allWays);

  const types = [
    'text/javascript',
    'Application/X-ECMAScript',
    'text/jscript',
    'text/plain, text/javascript',
    'text/html',
    '',
  ];
  const paths = [
    ...types.map((type) => toPath({ 'content-type': type, body })),
    toPath({ status: '302', location: scriptPath }),
    toPath({ status: '302', location: controlUrl + scriptPath }),
  ];
  const { page } = await visit(`${gateway.url}/`, { forgives });
  for (const path of paths) expect([path, await listWaysToRun(page, path)]).toEqual([path, []]);
});

test('the page of a route with forms posts its form, and still runs no script', async () => {
  const page = await openOrigin(gateway.url);
  await page.goto(`${gateway.url}/routes/confirm`);
  await page.getByRole('button').click();
  await page.getByText('a=b').waitFor();
  await page.goto(`${gateway.url}/livez`);
  expect(await page.evaluate('localStorage.length')).toBe(0);
});

test('a form can redirect to an application of CORS_ORIGINS, or on a local gateway to a local one', async () => {
  await using deployed = await startGateway({
    routes,
    settings: { hostNames: 'any', corsOrigins: [controlUrl] },
  });
  const next = controlUrl + toPath({ body: `<script>document.write('Back in ' + origin)</script>` });
  for (const { url } of [deployed, gateway]) {
    const { page } = await visit(`${url}/routes/confirm?next=${encodeURIComponent(next)}`, { forgives });
    await page.getByRole('button').click();
    await page.getByText('Back in').waitFor();
    expect(await page.locator('body').innerText()).toBe(`Back in ${controlUrl}`);
  }
});

test('a body that is no JSON is a bad request', async () => {
  const response = await fetch(`${gateway.url}/routes/echo`, { method: 'POST', body: '{' });
  expect([response.status, await response.text()]).toEqual([400, expect.stringContaining('not JSON')]);
});

test('a download works', async () => {
  const page = await openOrigin(gateway.url);
  const path = toPath({ 'content-disposition': 'attachment; filename="a.csv"', body: 'a,b' });
  const downloading = page.waitForEvent('download');
  await page.evaluate(`location.href = ${JSON.stringify(path)}`);
  expect((await downloading).suggestedFilename()).toBe('a.csv');
});

test('a page of another origin cannot post to a route without a preflight', async () => {
  const strictGateway = await startGateway({ routes, settings: { hostNames: 'any' } });
  onTestFinished(() => strictGateway.stop());
  const action = `${strictGateway.url}/routes/count`;
  const page = await openOrigin(controlUrl);
  await page.evaluate(`fetch('${action}', { method: 'POST', mode: 'no-cors', body: 'a' }).catch(() => {})`);
  await page.setContent(`<form method="post" action="${action}"><button>Send</button></form>`);
  const responding = page.waitForResponse(action);
  await page.getByRole('button').click();
  expect([(await responding).status(), postCount]).toEqual([403, 0]);
});

import type { Page } from 'playwright-core';
import { afterAll, beforeAll, beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import { systemClock } from '../../../../src/base/clock.js';
import { BatchWriter } from '../../../../src/import-export/import/batch-writer.js';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { savePicture, useBrowser, type VisitOptions } from '../../../support/browser/browser.js';
import { chooseFromMenu } from '../../../support/browser/console-page.js';
import { seeText } from '../../../support/browser/editor-scenario.js';
import { useCluster, withSettings } from '../../../support/cluster.js';
import { fieldsOf } from '../../../support/existing-spaces.js';
import { startGateway, type TestGateway } from '../../../support/gateway.js';
import { apiResource, logIn, OidcProvider } from '../../../support/hosts/oidc-provider.js';
import { type PrefixProxy, startPrefixProxy } from '../../../support/hosts/prefix-proxy.js';

/* Signing in at a real provider, to a console that a proxy serves below a path. */

const fields = fieldsOf('id:unsigned text:string');
const spaces = {
  notes: {
    fields,
    rows: [
      [1, 'First'],
      [2, 'Second'],
    ],
  },
  lines: { fields },
};
const access = {
  roles: { member: ['notes:read', 'notes:write', 'lines:read', 'lines:write', 'cluster:read'] },
};
const cluster = useCluster({ names: ['a1'], adjust: withSettings({ spaces, access }) });

let provider: OidcProvider;
let proxy: PrefixProxy;
let usualGateway: TestGateway;
let gateway: TestGateway;
/** The proxy spoils these tokens, so that the gateway refuses them at a moment that the test chooses. */
const expiredHeaders = new Set<string | undefined>();

const startWith = (settings: Readonly<Record<string, string>>) =>
  startGateway(cluster(), {
    ...provider.settings,
    CONSOLE_CLIENT_ID: `web?resource=${apiResource}`,
    RATE_LIMIT: '0',
    REQUEST_TIMEOUT_MS: '30000',
    ...settings,
  });

async function useSettings(settings: Readonly<Record<string, string>>): Promise<void> {
  const started = await startWith(settings);
  onTestFinished(() => started.stop());
  gateway = started;
}

beforeAll(async () => {
  proxy = await startPrefixProxy(({ headers }) => {
    headers['x-forwarded-host'] = headers.host;
    if (expiredHeaders.has(headers.authorization)) headers.authorization = 'Bearer expired';
    return new URL(gateway.url).origin;
  });
  provider = await OidcProvider.start({ redirectUri: `${proxy.url}/` });
  usualGateway = await startWith({});
});
beforeEach(() => {
  gateway = usualGateway;
  provider.tokenSeconds = 600;
  provider.issuesRefreshTokens = true;
  provider.isReachable = true;
  provider.grants.length = 0;
});
afterAll(async () => {
  await usualGateway?.stop();
  await proxy?.stop();
  await provider?.stop();
});
const open = useBrowser();

async function visit(url: string, options: VisitOptions = {}): Promise<Page> {
  const forgives = new RegExp(`^(request to|40\\d for) ${provider.issuer}|^401 |Failed to load resource`);
  const { page } = await open(url, { ...options, forgives });
  return page;
}

const button = (page: Page, name: string) => page.getByRole('button', { name, exact: true });
const readAlert = (page: Page) => page.locator('.sign-in [role=alert]').textContent();
const textInput = (page: Page) => page.locator('dialog [name=text]');
const untilRow = (page: Page, text: string) => page.locator('tbody .value').getByText(text).waitFor();
const readSession = (page: Page) =>
  page.evaluate<{ accessToken: string; refreshToken: string }>(
    'JSON.parse(sessionStorage["employee-gateway.session"])',
  );

async function signIn(fragment = '#space=notes', options: VisitOptions = {}): Promise<Page> {
  const page = await visit(`${proxy.url}/${fragment}`, options);
  await button(page, 'Sign in').click();
  await logIn(page, 'ann');
  await page.getByTestId('count').getByText(/\d/).waitFor();
  return page;
}

async function expireToken(page: Page): Promise<void> {
  const { accessToken } = await readSession(page);
  expiredHeaders.add(`Bearer ${accessToken}`);
}

async function beginNote(page: Page, text: string): Promise<void> {
  await button(page, 'Add note').click();
  await textInput(page).fill(text);
}

async function saveWithExpiredToken(page: Page, text: string): Promise<void> {
  await beginNote(page, text);
  await expireToken(page);
  // A read in the background can have covered the form already.
  await page.evaluate('document.querySelector("dialog form").requestSubmit()');
  await button(page, 'Sign in again').waitFor();
}

async function signInAgain(page: Page, name: string): Promise<void> {
  await page.context().clearCookies();
  const [window] = await Promise.all([
    page.context().waitForEvent('page'),
    button(page, 'Sign in again').click(),
  ]);
  await Promise.all([window.waitForEvent('close'), logIn(window, name)]);
}

test('a link leads through the sign-in to its view, survives a reload, and signing out ends the session at the provider', async () => {
  const page = await signIn('#space=notes&edit=1');
  expect(page.url()).toBe(`${proxy.url}/#space=notes&edit=1`);
  const response = await page.reload();
  expect(response?.headers()['content-security-policy']).toContain(`connect-src 'self' ${provider.issuer};`);
  expect(response?.headers()['cross-origin-opener-policy']).toBe('same-origin');
  expect(await textInput(page).inputValue()).toBe('First');
  await page.keyboard.press('Escape');
  await page.getByText('ann <Müller>').waitFor();
  expect(provider.grants).toEqual(['authorization_code']);

  const { accessToken, refreshToken } = await readSession(page);
  await button(page, 'Sign out').click();
  await button(page, 'Log out').click();
  await button(page, 'Sign in').waitFor();
  await savePicture(page, 'signed-out');
  expect(await page.evaluate('Object.keys(sessionStorage)')).toEqual(['employee-gateway.signed-out']);
  expect(await provider.useRefreshToken(refreshToken)).toBe(false);

  await button(page, 'Paste a token').click();
  await page.getByRole('textbox', { name: 'Access token' }).fill(accessToken);
  await page.keyboard.press('Enter');
  await button(page, 'Clear token').waitFor();
});

test('an open form and the live table outlast their token, as does a subscription in GraphiQL', async () => {
  await useSettings({ WEB_UIS: 'on', INTROSPECTION: 'on' });
  provider.tokenSeconds = 5;
  const page = await signIn();
  await beginNote(page, 'Renewed');
  const input = await textInput(page).elementHandle();
  await waitFor('the token is renewed', () => provider.grants.includes('refresh_token'), {
    timeoutMs: 30_000,
  });
  await page.getByTestId('link').getByText('Online').waitFor();
  await input?.press('Enter');
  await untilRow(page, 'Renewed');

  // Each connection begins with the same event, so a second event proves a reconnection.
  let events = 0;
  await page.getByRole('link', { name: 'GraphiQL' }).waitFor();
  page.on('websocket', (socket) => {
    socket.on('framereceived', ({ payload }) => {
      if (page.url().endsWith('/graphiql') && payload.includes('"CURRENT"')) events += 1;
    });
  });
  await page.getByRole('link', { name: 'GraphiQL' }).click();
  await page.locator('.graphiql-query-editor .monaco-editor').waitFor();
  await page.locator('.graphiql-tab-button', { hasText: 'WatchLeader' }).click();
  await page.locator('.graphiql-execute-button-primary').click();
  await seeText(page, '.graphiql-response', /"kind": "CURRENT"/);
  await waitFor('the subscription is renewed', () => events >= 2, { timeoutMs: 30_000 });
  expect(provider.grants).not.toContain('refused');
});

test('if the refresh token is used up, a form is saved after a sign-in in a second window', async () => {
  const page = await signIn();
  const { refreshToken } = await readSession(page);
  await provider.useRefreshToken(refreshToken);
  await saveWithExpiredToken(page, 'Signed in again');
  for (const key of ['Enter', 'Escape', 'Escape']) await page.keyboard.press(key);
  await savePicture(page, 'lapsed');
  expect(page.context().pages()).toHaveLength(1);
  await signInAgain(page, 'ann');
  await untilRow(page, 'Signed in again');
});

test('without a refresh token, a half-typed cell is neither saved nor lost by the next sign-in', async () => {
  provider.issuesRefreshTokens = false;
  const page = await signIn();
  await page.locator('tbody .value').getByText('Second').click();
  await page.keyboard.type('Ha');
  await expireToken(page);
  // An event, unlike the mouse, leaves the focus in the cell.
  await page.getByRole('search').dispatchEvent('submit');
  await signInAgain(page, 'ann');
  await page.locator('.editor :focus').waitFor();
  await page.keyboard.type('lf and whole\n');
  await untilRow(page, 'Half and whole');
});

test('if the browser blocks the window, a form survives the redirect', async () => {
  provider.issuesRefreshTokens = false;
  const page = await signIn('#space=notes', { script: 'window.open = () => null' });
  await saveWithExpiredToken(page, 'Redirected');
  await page.context().clearCookies();
  await button(page, 'Sign in again').click();
  await logIn(page, 'ann');
  expect(await textInput(page).inputValue()).toBe('Redirected');
});

test('another user neither sees nor sends the form of the previous user', async () => {
  provider.issuesRefreshTokens = false;
  const page = await signIn();
  await saveWithExpiredToken(page, 'Private');
  await signInAgain(page, 'bob');
  await page.getByText('bob <Müller>').waitFor();
  await page.goto(`${proxy.url}/#space=notes`);
  await untilRow(page, 'First');
  expect(await page.content()).not.toContain('Private');
  expect(await page.evaluate('JSON.stringify(sessionStorage)')).not.toContain('Private');
});

test('after an outage of the provider, the console continues by itself; a sign-out during an outage says what remains', async () => {
  const page = await signIn('#space=notes', { colorScheme: 'dark', width: 400 });
  provider.isReachable = false;
  await saveWithExpiredToken(page, 'After the outage');
  expect(await readAlert(page)).toContain(`The provider at ${provider.issuer} is unreachable`);
  await savePicture(page, 'outage');
  provider.isReachable = true;
  await untilRow(page, 'After the outage');
  await savePicture(page, 'narrow');

  provider.isReachable = false;
  await button(page, 'Sign out').click();
  expect(await readAlert(page)).toContain('signed out of the console, but not at the provider');
  provider.isReachable = true;
  await button(page, 'Sign in').click();
  await page.getByLabel('Login').waitFor();
});

test('an import whose token expires midway continues, and writes each row once', async () => {
  const page = await signIn('#space=lines');
  const buffer = Buffer.from(`text\n${'A line\n'.repeat(3_000)}`);
  await chooseFromMenu(page, 'Import');
  await page
    .getByLabel('A CSV, JSON or .xlsx file')
    .setInputFiles({ name: 'lines.csv', mimeType: 'text/csv', buffer });
  const uploads: string[] = [];
  await button(page, 'Import 3,000 rows').waitFor();
  page.on('request', (request) => {
    if (request.url().includes('/import/')) uploads.push(request.url());
  });

  // At the third batch, the gateway's clock jumps past the expiry of the first token, but not of the next token.
  provider.tokenSeconds = 3_600;
  const write = vi.spyOn(BatchWriter.prototype, 'write');
  vi.spyOn(systemClock, 'date').mockImplementation(() => {
    const aheadMs = write.mock.calls.length < 3 ? 0 : 601_000;
    return new Date(Date.now() + aheadMs);
  });
  onTestFinished(() => void vi.restoreAllMocks());

  await button(page, 'Import 3,000 rows').click();
  await page.locator('dialog').waitFor({ state: 'detached' });
  expect(uploads.length).toBeGreaterThan(1);
  await page.reload();
  await page.getByTestId('count').getByText('3,000').waitFor();
});

test.each([
  [
    'an opaque token',
    { CONSOLE_CLIENT_ID: 'web' },
    'ann',
    /opaque access token.*audience, resource or scope/,
  ],
  ['another audience', { JWT_AUDIENCE: 'other' }, 'ann', /refuses the provider's token.*another audience/],
  [
    'a denial, also to a visitor',
    { ANONYMOUS_PERMISSIONS: 'notes:read' },
    '',
    /refused the sign-in: access_denied/,
  ],
])('the sign-in page explains %s', async (_problem, settings, name, message) => {
  await useSettings(settings);
  const page = await visit(`${proxy.url}/`);
  if ('ANONYMOUS_PERMISSIONS' in settings) await button(page, 'Sign in').click();
  await page.locator('.sign-in .primary').click();
  await logIn(page, name);
  expect(await readAlert(page)).toMatch(message);
  expect(await page.evaluate('Object.keys(sessionStorage)')).toEqual([]);
});

test('the sign-in page explains a foreign response, a wrong redirect URI, a wrong provider and plain HTTP', async () => {
  const { origin } = new URL(gateway.url);
  const page = await visit(`${origin}/?code=1&state=2`, { intercepts: true });
  expect(await readAlert(page)).toContain('not started in this browser tab');

  await button(page, 'Sign in').click();
  await page.getByText('invalid_redirect_uri').waitFor();
  await page.goBack();
  expect(await readAlert(page)).toContain(`the client web with the redirect URI ${origin}/`);
  await savePicture(page, 'redirect-uri');

  for (const [issuer, advice] of [
    [origin, 'Check JWT_ISSUER'],
    [provider.issuer, `token_origin=${origin}`],
  ] as const) {
    const json = { issuer, token_endpoint: `${origin}/token` };
    await page.route('**/openid-configuration', (route) => route.fulfill({ json }), { times: 1 });
    await button(page, 'Sign in').click();
    await page.getByText(advice).waitFor();
  }

  await page.evaluate('void Object.defineProperty(window, "isSecureContext", { value: false })');
  await button(page, 'Sign in').click();
  await page.getByText('Signing in needs HTTPS').waitFor();
});

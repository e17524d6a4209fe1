import type { Page } from 'playwright-core';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { systemClock } from '../../../../src/base/clock.js';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { startGatewayWithIdentities } from '../../../contract/auth/gateway-with-identities.js';
import type { GatewayUnderTest } from '../../../contract/http/gateway-under-test.js';
import { useBrowser } from '../../../support/browser/browser.js';
import { employeeRows, untilLoaded } from '../../../support/browser/console-page.js';
import { seeText } from '../../../support/browser/editor-scenario.js';
import { TokenIssuer } from '../../../support/fakes/token-issuer.js';

/* The browser UIs of a gateway that requires tokens. */

let aheadMs = 0;
/** The time at which the gateway's wall clock stands still; null while it runs. */
let stoppedAt: number | null = null;
const clock = { ...systemClock, date: () => new Date((stoppedAt ?? Date.now()) + aheadMs) };
let issuer: TokenIssuer;
let gateway: GatewayUnderTest;
beforeAll(async () => {
  issuer = await TokenIssuer.start();
  ({ gateway } = await startGatewayWithIdentities({ JWT_JWKS_URL: issuer.url }, clock));
});
afterAll(async () => {
  await gateway?.stop();
  await issuer?.close();
});
const open = useBrowser();

// Browsers log responses with status 401.
const forgives = /UNAUTHENTICATED|\b401\b/;
const openConsole = async () => (await open(gateway.url, { forgives })).page;

const field = (page: Page) => page.getByRole('textbox', { name: 'Access token' });
const isFocused = 'document.activeElement?.id === "token"';
const stored = (page: Page) => page.evaluate('Object.values(sessionStorage)');

async function use(page: Page, token: string): Promise<void> {
  await field(page).fill(token);
  await page.keyboard.press('Enter');
}

async function untilLive(page: Page): Promise<void> {
  await page.locator('[data-testid=link]', { hasText: 'Online' }).waitFor();
  await untilLoaded(page);
}

test('the console asks for a token, and shows errors at its field', async () => {
  const page = await openConsole();
  await field(page).waitFor();
  expect(await page.evaluate(isFocused)).toBe(true);
  expect(await field(page).getAttribute('type')).toBe('password');
  expect(await page.locator('[role=alert]').count()).toBe(0);

  const expired = await issuer.token({ claims: { exp: Math.floor(Date.now() / 1_000) - 60 } });
  for (const [token, message] of [
    ['not a token', /^Invalid token\.$/],
    [expired, /^The token has expired\.$/],
  ] as const) {
    await use(page, token);
    await page.locator('[role=alert]', { hasText: message }).waitFor();
    expect(await field(page).getAttribute('aria-invalid')).toBe('true');
    expect(await field(page).getAttribute('aria-describedby')).toBe('token-problem');
    expect(await page.evaluate(isFocused)).toBe(true);
  }
  expect(await stored(page)).toEqual([]);
});

test('with a token the console reads, writes and subscribes, until the token is cleared', async () => {
  const page = await openConsole();
  const token = await issuer.token();
  await use(page, `Bearer ${token}`);
  await untilLive(page);
  expect(await employeeRows(page)).toEqual(['1 | John Doe | Manager | 5000']);
  expect(await stored(page)).toContain(token);

  await page.reload();
  await untilLive(page);
  await page.getByRole('button', { name: 'Edit John Doe' }).click();
  await page.locator('dialog [name=position]').fill('Director');
  await page.getByRole('button', { name: 'Save' }).click();
  await page.locator('[role=status]', { hasText: 'John Doe was changed' }).waitFor();

  await page.getByRole('button', { name: 'Clear token' }).click();
  await field(page).waitFor();
  expect(await stored(page)).toEqual([]);
  expect(await page.getByText('John Doe').count()).toBe(0);
});

test('after the token expires, the console asks for another one and does not reconnect', async () => {
  const page = await openConsole();
  // The page first opens a WebSocket without a token.
  await field(page).waitFor();
  const sockets: string[] = [];
  page.on('websocket', (socket) => sockets.push(socket.url()));
  stoppedAt = Date.now();
  onTestFinished(() => void (stoppedAt = null));
  const expiring = await issuer.token({ claims: { exp: Math.ceil(stoppedAt / 1_000) + 2 } });
  await use(page, expiring);
  await untilLive(page);
  await waitFor('both WebSockets are opened', () => sockets.length >= 2);
  stoppedAt = null;
  await page.locator('[role=alert]', { hasText: 'The token has expired' }).waitFor();
  expect(await stored(page)).not.toContain(expiring);
  await use(page, await issuer.token());
  await untilLive(page);
  // Each token has one for the cluster, and one for the rows.
  await expect.poll(() => sockets, { timeout: 10_000 }).toHaveLength(4);
});

test.each([
  ['ada', 'keeps', 'John', 'Unsaved'],
  ['bob', 'drops', '', ''],
])('after the token of ada expires, a token of %s %s filter and form', async (sub, verb, filter, name) => {
  const page = await openConsole();
  await use(page, await issuer.token({ claims: { exp: Math.ceil(Date.now() / 1_000) + 600 } }));
  await page.getByLabel('Search').fill('John');
  await untilLive(page);
  const add = () => page.getByRole('button', { name: 'Add employee' }).click();
  await add();
  await page.locator('dialog [name=name]').fill('Unsaved');
  await page.locator('dialog [name=salary]').fill('1');
  aheadMs = 700_000;
  onTestFinished(() => void (aheadMs = 0));
  await page.keyboard.press('Enter');
  await field(page).waitFor();
  await page.reload();
  await use(page, await issuer.token({ claims: { sub } }));
  expect(await page.getByLabel('Search').inputValue()).toBe(filter);
  if (verb === 'drops') await add();
  expect(await page.locator('dialog [name=name]').inputValue()).toBe(name);
});

test('GraphiQL uses the token entered in the console', async () => {
  const page = await openConsole();
  await use(page, await issuer.token());
  await untilLive(page);
  await page.getByRole('link', { name: 'GraphiQL' }).click();
  await page.locator('.graphiql-query-editor .monaco-editor').waitFor();
  await page.locator('.page-links', { hasText: 'Console' }).waitFor();
  expect(await page.locator('.page-links a').allTextContents()).toEqual(['Console', 'Playground']);
  for (const [tab, result] of [
    ['ListEmployees', /"name": "John Doe"/],
    ['WatchLeader', /"kind": "CURRENT"/],
  ] as const) {
    await page.locator('.graphiql-tab-button', { hasText: tab }).click();
    await page.locator('.graphiql-execute-button-primary').click();
    await seeText(page, '.graphiql-response', result);
  }
  expect(await page.locator('#link').textContent()).toBe('');
});

const untilStored = (page: Page, text: string) =>
  waitFor(`${text} is stored`, async () => JSON.stringify(await stored(page)).includes(text));

test.each([
  ['graphiql', '.graphiql-execute-button-primary'],
  ['playground', '[title^="Execute Query"]'],
])('%s keeps tabs and history until the user changes or clears the token', async (path, runButton) => {
  const page = await openConsole();
  async function work(sub: string, claims = {}): Promise<void> {
    await use(page, await issuer.token({ claims: { sub, ...claims } }));
    await untilLive(page);
    await page.goto(`${gateway.url}/${path}?query={of_${sub}:__typename}`);
    await seeText(page, '#root', new RegExp(`of_${sub}`));
    await page.locator(runButton).click();
    await untilStored(page, `of_${sub}`);
    await page.reload();
    await seeText(page, '#root', new RegExp(`of_${sub}`));
  }
  await work('ada', { exp: Math.ceil(Date.now() / 1_000) + 600 });
  aheadMs = 700_000;
  onTestFinished(() => void (aheadMs = 0));
  await page.goto(gateway.url);
  await work('bob');
  expect(JSON.stringify(await stored(page))).not.toContain('of_ada');

  await page.goto(gateway.url);
  await page.getByRole('button', { name: 'Clear token' }).click();
  await field(page).waitFor();
  expect(await page.evaluate('({ ...localStorage, ...sessionStorage })')).toEqual({});
});

test('Playground shows why a subscription is refused, and subscribes with a typed token', async () => {
  const { page } = await open(`${gateway.url}/playground`, { forgives });
  await seeText(page, '#root', /UNAUTHENTICATED/);
  const play = page.locator('[title^="Execute Query"]');
  await play.click();
  await seeText(page, '#root', /closed with code 4403.*token/);

  await page.getByText('HTTP Headers').click();
  await page.locator('.CodeMirror').nth(1).click();
  await page.keyboard.insertText(JSON.stringify({ Authorization: `Bearer ${await issuer.token()}` }));
  await page.getByText('Server cannot be reached').waitFor({ state: 'detached' });
  await play.click();
  await seeText(page, '#root', /"kind": "CURRENT"/);
  expect(await page.locator('#link').textContent()).toBe('');
});

test('Playground, where a token is typed as a header, stores nothing beyond the browser tab', async () => {
  const { page } = await open(`${gateway.url}/playground`, { forgives });
  await untilStored(page, 'Watch the leader');
  await page.goto(gateway.url);
  expect(await page.evaluate('localStorage.length')).toBe(0);
});

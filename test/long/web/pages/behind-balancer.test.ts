import type { IncomingMessage } from 'node:http';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { systemClock } from '../../../../src/base/clock.js';
import { type GatewayUnderTest, startGateway } from '../../../contract/http/gateway-under-test.js';
import { useBrowser } from '../../../support/browser/browser.js';
import { untilLoaded } from '../../../support/browser/console-page.js';
import { seeText } from '../../../support/browser/editor-scenario.js';
import { type PrefixProxy, startPrefixProxy } from '../../../support/hosts/prefix-proxy.js';

/* Subscriptions reach one gateway, and all other requests one whose clock is ten minutes ahead. The browser is years late. */

let now: number;
let streaming: GatewayUnderTest;
let other: GatewayUnderTest;
let proxy: PrefixProxy;
let isBlocked: (request: IncomingMessage) => boolean;

const isSocket = ({ headers }: IncomingMessage) => headers.upgrade !== undefined;
const isSubscription = (request: IncomingMessage) =>
  isSocket(request) || request.url?.endsWith('/stream') === true;
const startAhead = (ms: number) =>
  startGateway({ clock: { ...systemClock, date: () => new Date(now + ms) } });

beforeEach(async () => {
  now = new Date(2090, 0, 1, 12).getTime();
  isBlocked = () => false;
  [streaming, other] = await Promise.all([startAhead(0), startAhead(600_000)]);
  proxy = await startPrefixProxy((request) =>
    isBlocked(request) ? null : (isSubscription(request) ? streaming : other).url,
  );
});
afterEach(() => Promise.all([proxy.stop(), streaming.stop(), other.stop()]));
// After the gateways: hooks run in reverse order.
const visit = useBrowser();
const open = async (path = '') =>
  (await visit(`${proxy.url}/${path}`, { forgives: /WebSocket connection|\b404\b/ })).page;

test.each(['a WebSocket', 'an event stream'])(
  'over %s, the console shows one gateway at a time',
  async (transport) => {
    if (transport === 'an event stream') isBlocked = isSocket;
    other.replicaSet.elect('instance003');
    const page = await open('#view=cluster');
    const times = () => page.locator('.changes time').allTextContents();
    await seeText(page, '.leaderless-time', /^0 interruptions\s+instance001 leads/);
    streaming.replicaSet.loseLeader();
    streaming.replicaSet.elect('instance002');
    await seeText(page, '.changes', /instance002 elected/);
    expect(await page.locator('.link, .headline').allTextContents()).toEqual([
      'Online',
      'Leader: instance002',
    ]);
    expect(await times()).toEqual(['12:00:00', '12:00:00']);
    expect(await page.locator('.timeline .leader').count()).toBe(1);

    now += 2 * 86_400_000;
    await seeText(page, '.changes', /1 Jan 2090, 12:00:00/);

    const stopped = streaming;
    streaming = other;
    await stopped.stop();
    await seeText(page, '.headline', /^Leader: instance003/);
    expect(await times()).toEqual(['1 Jan 2090, 12:10:00']);
  },
);

test('an event stream ends in a hidden tab, and resumes with what it has missed', async () => {
  isBlocked = isSocket;
  const page = await open('#view=cluster');
  // A headless browser hides no tab.
  const setHidden = (value: boolean) =>
    page.evaluate(`void Object.defineProperty(document, 'hidden', { value: ${value}, configurable: true })`);
  await seeText(page, '.link', /^Online/);
  await setHidden(true);
  await seeText(page, '.link', /onnecting/);
  streaming.replicaSet.elect('instance002');
  await setHidden(false);
  await seeText(page, '.changes', /instance002 elected/);
  expect(await page.locator('.link, .headline').allTextContents()).toEqual(['Online', 'Leader: instance002']);
});

test('the console names what is blocked, and lists rows', async () => {
  isBlocked = isSubscription;
  const page = await open();
  await untilLoaded(page);
  expect(await page.getByRole('alert').textContent()).toContain('WebSockets and event streams are blocked');
});

test('the console lists the problems of a declaration while they last', async () => {
  const problem = { space: 'employees', path: 'spaces.employees.fields[2]', message: 'rows 1, 2 are equal' };
  streaming.replicaSet.observe({ declarationProblems: [problem] });
  const page = await open();
  expect(await page.getByRole('alert').textContent()).toContain(`${problem.path}: ${problem.message}`);
  expect(await page.getByTestId('link').textContent()).toBe('Online, with problems');
  streaming.replicaSet.observe({ declarationProblems: [] });
  await page.getByRole('alert').waitFor({ state: 'detached' });
});

const declare = (name: string, hash: string) => {
  const declaration = { hash, ageSeconds: 1, ofGateways: [], release: null, needsOutline: false };
  streaming.replicaSet.observeNode(name, {}, { packageVersion: '0.5.0', declaration });
};

test('the console marks a node with another declaration while it differs', async () => {
  for (const name of ['instance001', 'instance002']) declare(name, '0123456789ab');
  declare('instance003', 'ba9876543210');
  const page = await open('#view=cluster');
  await seeText(page, '.deviations', /^The declaration differs on instance003/);
  expect(await page.locator('.nodes mark').allTextContents()).toEqual(['≠ ba9876543210']);
  declare('instance003', '0123456789ab');
  await page.locator('.deviations').waitFor({ state: 'detached' });
});

test.each(['', 'graphiql', 'playground'])('/%s says what to do if its scripts are missing', async (path) => {
  isBlocked = ({ url = '' }) => url.endsWith('.js');
  const page = await open(path);
  expect(await page.getByRole('alert').textContent()).toContain('reload the page');
});

test('GraphiQL subscribes over an event stream if WebSockets are blocked', async () => {
  isBlocked = isSocket;
  const page = await open('graphiql?query=subscription{leadershipChanged{kind}}');
  await seeText(page, '.graphiql-query-editor', /leadershipChanged/);
  await seeText(page, '#link', /Subscriptions use event streams/);
  await page.locator('.graphiql-execute-button-primary').click();
  await seeText(page, '.graphiql-response', /"kind": "CURRENT"/);
});

test('Playground says that WebSockets are blocked, and links to GraphiQL', async () => {
  isBlocked = isSocket;
  const page = await open('playground');
  await page.getByText('Watch the leader', { exact: true }).click();
  await page.locator('[title^="Execute Query"]').click();
  await seeText(page, '#link', /WebSockets do not connect/);
  expect(await page.getByRole('link', { name: 'GraphiQL' }).getAttribute('href')).toBe('./graphiql');
});

import { EventEmitter, once } from 'node:events';
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { asObject } from '../../../../src/base/json.js';
import { findFreePorts } from '../../../../tools/testkit/free-ports.js';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { savePicture, useBrowser, type VisitOptions } from '../../../support/browser/browser.js';
import { seeLiveChange, seeText } from '../../../support/browser/editor-scenario.js';
import { asGraphiql, waitForWorkers } from '../../../support/browser/graphiql.js';
import { asPlayground } from '../../../support/browser/playground.js';
import { useCluster } from '../../../support/cluster.js';
import { startGateway, type TestGateway } from '../../../support/gateway.js';

/* Both editors while responses are late or lost, the cluster has no quorum, or the gateway restarts. */

const cluster = useCluster();
const visit = useBrowser();
let gateway: TestGateway;
beforeAll(async () => {
  // A mutation waits until the quorum is back.
  gateway = await startGateway(cluster(), { REQUEST_TIMEOUT_MS: '60000' });
});
afterAll(() => gateway?.stop());

const liveQuery = 'query @live { employee(id: 1) { position } }';
const hire = (name: string) =>
  `mutation { addEmployee(input: { name: "${name}", position: "Clerk", salary: 1 }) { employee { name } } }`;

async function countEmployees(name: string): Promise<unknown> {
  const { employees } = asObject(
    await gateway.ask(`{ employees(filter: { name: { eq: "${name}" } }) { totalCount } }`),
  );
  return asObject(employees)['totalCount'];
}

/** Collects the requests with a mutation that the page sends from now on. */
function collectMutations(page: Page): readonly unknown[] {
  const mutations: unknown[] = [];
  page.on('request', (request) => {
    if (request.postData()?.includes('addEmployee(') === true) mutations.push(request);
  });
  return mutations;
}

/** Kills all nodes but the leader. Resolves to the function that starts them again. */
async function takeQuorum(): Promise<() => Promise<void>> {
  const leader = await cluster().waitForLeader();
  const followers = ['instance001', 'instance002', 'instance003'].filter((name) => name !== leader);
  for (const name of followers) await cluster().kill(name);
  return async () => {
    await Promise.all(followers.map((name) => cluster().restart(name)));
    await cluster().waitForLeader();
  };
}

describe.each([
  { path: 'graphiql', asEditor: asGraphiql, button: '.graphiql-execute-button-primary' },
  { path: 'playground', asEditor: asPlayground, button: '[title^="Execute Query"]' },
])('/$path', ({ path, asEditor, button }) => {
  async function open(
    query: string,
    { url = gateway.url, ...options }: VisitOptions & { url?: string } = {},
  ) {
    const editor = await asEditor(await visit(`${url}/${path}?query=${encodeURIComponent(query)}`, options));
    await seeText(editor.page, '#root', /addEmployee|@live/);
    return editor;
  }

  test('a double click, and a key that is held down, each write once', async () => {
    const name = `Double ${path}`;
    const { page, run, seesResult } = await open(hire(name));
    const mutations = collectMutations(page);
    const result = new RegExp(`"name": "${name}"`);

    // The response arrives between the two clicks.
    await run();
    await seesResult(result);
    await page.mouse.down({ clickCount: 2 });
    await page.mouse.up({ clickCount: 2 });

    await page.getByText('addEmployee', { exact: true }).last().click();
    await page.keyboard.down('Control');
    await page.keyboard.down('Enter');
    await waitFor('the key has written', async () => (await countEmployees(name)) !== 1);
    await seesResult(result);
    await page.keyboard.down('Enter');
    await page.keyboard.up('Enter');
    await page.keyboard.up('Control');

    // The response arrives after the second click.
    const response = page.waitForResponse('**/graphql');
    await page.locator(button).dblclick();
    await response;
    await seesResult(result);
    expect(await page.locator('#link').textContent()).toBe('');
    expect(mutations).toHaveLength(3);
    expect(await countEmployees(name)).toBe(3);
  });

  test.each(['was stopped', 'got no response'])(
    'an applied mutation that %s is reported, and the next run shows its result',
    async (problem) => {
      const name = `${path} ${problem}`;
      const { page, run, seesResult } = await open(hire(name), { intercepts: true, forgives: /ERR_FAILED/ });
      const gate = new EventEmitter();
      await page.route('**/graphql', async (route) => {
        const isFirstWrite =
          route.request().postData()?.includes(name) === true && gate.listenerCount('applied') > 0;
        if (!isFirstWrite) return route.fallback();
        await route.fetch();
        if (problem === 'got no response') await route.abort();
        gate.emit('applied');
      });

      await Promise.all([once(gate, 'applied'), run()]);
      if (problem === 'was stopped') await run();
      await seeText(page, '#link', new RegExp(`addEmployee ${problem}, but may have been applied`));
      expect(await page.locator('#root').textContent()).not.toContain('"stack"');

      await run();
      await seesResult(new RegExp(`"name": "${name}"`));
      expect(await page.locator('#link').textContent()).toBe('');
      expect(await countEmployees(name)).toBe(1);

      await run();
      await waitFor('a further run is a new action', async () => (await countEmployees(name)) === 2);
    },
  );

  test.each([
    { steps: 'Run, Stop, reload, Run', problem: 'was stopped' },
    { steps: 'Run, reload, Run', problem: 'got no response' },
  ])('$steps writes once', async ({ steps, problem }) => {
    const name = `${path}: ${steps}`;
    const editor = await open(hire(name), { intercepts: true });
    const { page, run, seesResult } = editor;
    const gate = new EventEmitter();
    await page.route('**/graphql', async (route) => {
      const isFirstWrite =
        route.request().postData()?.includes(name) === true && gate.listenerCount('applied') > 0;
      if (!isFirstWrite) return route.fallback();
      await route.fetch();
      gate.emit('applied');
    });
    await waitFor('the tab is stored', async () =>
      String(await page.evaluate('JSON.stringify([localStorage, sessionStorage])')).includes(name),
    );
    async function reload(): Promise<void> {
      await page.reload();
      await asEditor(editor);
      await seeText(page, '#root', /addEmployee\(input: \{ name: "\w+: Run/);
    }

    await Promise.all([once(gate, 'applied'), run()]);
    if (problem === 'was stopped') await run();
    await reload();
    await seeText(page, '#link', new RegExp(`addEmployee ${problem}, but may have been applied`));

    // A dismissed notice stays away, but its key is kept.
    await page.getByRole('button', { name: 'Dismiss' }).click();
    await reload();
    expect(await page.locator('#link').textContent()).not.toContain('may have been applied');
    const retry = page.waitForRequest((request) => request.postData()?.includes(name) === true);
    await run();
    expect((await retry).postDataJSON()).toMatchObject({
      extensions: { idempotencyKeyAgeMs: expect.any(Number) },
    });
    // The gateway refuses a retry that a slow machine sends after more than a minute.
    await seesResult(new RegExp(`"name": "${name}"|"OUTCOME_UNKNOWN"`));
    expect(await countEmployees(name)).toBe(1);

    await reload();
    await run();
    await waitFor('a further run is a new action', async () => (await countEmployees(name)) === 2);
  });

  test('without a quorum, the page says so, Run, Stop, Run writes once, and a live query recovers', async () => {
    const name = `Patient ${path}`;
    const watcher = await open(liveQuery, { colorScheme: 'dark' });
    await seeLiveChange(watcher, gateway);
    const { page, run, seesResult } = await open(hire(name));
    const mutations = collectMutations(page);

    const restoreQuorum = await takeQuorum();
    await run();
    await waitFor('the mutation is sent', () => mutations.length === 1);
    await run();
    await seeText(page, '#link', /was stopped, but may have been applied/);
    await seeText(page, '#link', /Writes cannot happen now/);
    await seeText(watcher.page, '#link', /Writes cannot happen now.*live query/);
    await savePicture(page, `${path}-without-quorum`);
    await savePicture(watcher.page, `${path}-live-without-quorum`);

    await run();
    await waitFor('the mutation is sent again', () => mutations.length === 2);
    await restoreQuorum();
    await seeText(watcher.page, '#link', /^$/);
    await seesResult(new RegExp(`"name": "${name}"`));
    await seeText(page, '#link', /^$/);
    expect(await countEmployees(name)).toBe(1);

    await gateway.ask('mutation { updateEmployee(input: { id: 1, position: "Recovered" }) { bookmark } }');
    await watcher.seesResult(/"position": "Recovered"/);
  });

  test('a live query resumes after a long restart of the gateway, also if the cluster is back only later', async () => {
    const [port] = await findFreePorts(1);
    const environment = { PORT: String(port), REQUEST_TIMEOUT_MS: '1000' };
    const first = await startGateway(cluster(), environment);
    const editor = await open(liveQuery, {
      url: first.url,
      forgives: /ERR_CONNECTION|ERR_INCOMPLETE|WebSocket connection/,
    });
    const { page, seesResult } = editor;
    await seeLiveChange(editor, gateway);
    if (path === 'graphiql') await waitForWorkers(page);

    let attempts = 0;
    page.on('websocket', () => (attempts += Number(path === 'playground')));
    page.on('requestfailed', (request) => (attempts += Number(request.url().endsWith('/stream'))));
    await first.stop();
    await seeText(page, '#link', /Reconnecting automatically/);
    await seeText(page, '#link', /Writes cannot happen now/);
    // By default, graphql-ws and graphql-sse give up after five attempts.
    await waitFor('the page keeps trying', () => attempts > 6, { timeoutMs: 60_000 });
    await savePicture(page, `${path}-without-gateway`);

    const restoreQuorum = await takeQuorum();
    const second = await startGateway(cluster(), environment);
    onTestFinished(() => second.stop());
    await seeText(page, '#link', /^Writes cannot happen now. The database[^\n]*$/);
    await restoreQuorum();
    await gateway.ask('mutation { updateEmployee(input: { id: 1, position: "Resumed" }) { bookmark } }');
    await seesResult(/"position": "Resumed"/);
    await seeText(page, '#link', /^$/);
  });
});

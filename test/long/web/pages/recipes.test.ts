import type { Locator, Page, Route } from 'playwright-core';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { savePicture, useBrowser } from '../../../support/browser/browser.js';
import { freeOrigin, serveExamplePages } from '../../../support/browser/example-pages.js';
import { useCluster } from '../../../support/cluster.js';
import { startGateway, type TestGateway } from '../../../support/gateway.js';

/* The React recipes and the staff page of docs/clients.md, with the default config.yaml. */

const cluster = useCluster({ names: ['instance001'] });
const open = useBrowser();
let gateway: TestGateway;
let origin: string;

beforeAll(async () => {
  origin = await freeOrigin();
  gateway = await startGateway(cluster(), { PORT: new URL(await freeOrigin()).port });
  return serveExamplePages(origin, { GATEWAY_URL: gateway.url });
});
afterAll(() => gateway?.stop());
beforeEach(async () => {
  const removeAll =
    'for _, row in ipairs(box.space.employees:select()) do box.space.employees:delete(row.id) end';
  await cluster().evaluate('instance001', removeAll);
});

const hire = (names: readonly string[], position = 'Cook') =>
  gateway.ask('mutation ($input: AddEmployeesInput!) { addEmployees(input: $input) { bookmark } }', {
    input: { employees: names.map((name) => ({ name, position, salary: 1 })) },
  });

const see = (locator: Locator, texts: readonly unknown[]) =>
  expect.poll(() => locator.allTextContents(), { timeout: 10_000 }).toEqual(texts);

/** Runs an action, and holds back the request that it causes. */
async function holdRequest(page: Page, action: () => Promise<void>): Promise<Route> {
  const held: Route[] = [];
  await page.route('**/graphql', (route) => held.push(route), { times: 1 });
  await action();
  return waitFor('the page sends a request', () => held[0]);
}

describe('the staff page', () => {
  test('follows changes in alphabetical order, also after a restart of the gateway', async () => {
    await hire(['Dahl', 'braun']);
    const { page } = await open(origin, { forgives: /WebSocket connection/ });
    const names = page.locator('li b');
    await see(names, ['braun', 'Dahl']);
    await gateway.ask(
      'mutation { addEmployee(input: {id: 900, name: "Çelik", position: "Cook", salary: 1}) { bookmark } }',
    );
    await see(names, ['braun', 'Çelik', 'Dahl']);
    await gateway.ask('mutation { updateEmployee(input: {id: 900, name: "Adler"}) { bookmark } }');
    await see(names, ['Adler', 'braun', 'Dahl']);

    await gateway.stop();
    await cluster().evaluate('instance001', 'box.space.employees:delete(900)');
    gateway = await startGateway(cluster(), { PORT: new URL(gateway.url).port });
    await page.getByText('2 of 2').waitFor();
    await see(names, ['braun', 'Dahl']);
  });

  test('searches after a pause, without case and accents, and follows the result', async () => {
    await hire(['Café Noir', 'Dahl']);
    await hire(['Anna'], 'Cafeteria manager');
    const { page } = await open(origin);
    const searches: unknown[] = [];
    page.on('websocket', (socket) =>
      socket.on('framesent', ({ payload }) =>
        searches.push(...(/(?<="contains":")\w*/.exec(String(payload)) ?? [])),
      ),
    );
    await page.reload();
    const names = page.locator('li b');
    await see(names, ['Anna', 'Café Noir', 'Dahl']);
    await page.clock.install({ time: 0 });
    await page.clock.pauseAt(60_000);
    await page.getByLabel('Search').pressSequentially('cafe');
    await page.clock.resume();
    await see(names, ['Anna', 'Café Noir']);
    await hire(['Braun', 'Mc CAFE']);
    await see(names, ['Anna', 'Café Noir', 'Mc CAFE']);
    expect(searches).toEqual(['cafe']);

    // The cache has a result for this filter.
    await page.getByLabel('Search').clear();
    await see(names, ['Anna', 'Braun', 'Café Noir', 'Dahl', 'Mc CAFE']);
  });

  test('shows all errors of the form at their inputs', async () => {
    await hire(['Anna Braun', 'Emre Çelik']);
    const { page } = await open(origin, { forgives: /\b400\b/ });
    const reasons = page.locator('label [role=alert]');
    await page.getByLabel('position').fill('x'.repeat(201));
    await page.keyboard.press('Enter');
    const length = 'must be 1 to 200 characters long';
    await see(reasons, ['is required', length, 'is required']);
    expect(await page.locator('[aria-invalid=true]').count()).toBe(3);
    await savePicture(page, 'staff-errors');

    await page.getByLabel('name').fill('Ada');
    await page.getByLabel('position').fill('Engineer');
    await page.getByLabel('salary').fill('-1');
    await page.keyboard.press('Enter');
    await see(reasons, ['', '', expect.stringContaining('2147483647')]);
  });

  test('takes a new key after a refusal, which the old one would repeat', async () => {
    const { page } = await open(origin, { forgives: /\b400\b/, intercepts: true });
    await page.getByText('0 of 0').waitFor();
    await page.getByLabel('name').fill('Ada');
    const first = await holdRequest(page, () => page.keyboard.press('Enter'));
    await first.continue();
    await page.getByText('is required').first().waitFor();
    const second = await holdRequest(page, () => page.keyboard.press('Enter'));
    const keys = [first, second].map((each) => each.request().postDataJSON().variables.input.idempotencyKey);
    expect(keys[1]).not.toBe(keys[0]);
    await second.continue();
  });

  test('adds one row if the response to the form is lost', async () => {
    const { page } = await open(origin, { forgives: /ERR_FAILED/, intercepts: true });
    await page.getByText('0 of 0').waitFor();
    await page.getByLabel('name').fill('Ada');
    await page.getByLabel('position').fill('Engineer');
    await page.getByLabel('salary').fill('1');
    const first = await holdRequest(page, () => page.keyboard.press('Enter'));
    await first.fetch();
    await first.abort();
    await waitFor('the form is empty', async () => (await page.getByLabel('name').inputValue()) === '');
    expect(await gateway.ask('{ employees { totalCount } }')).toEqual({ employees: { totalCount: 1 } });
  });
});

test('infinite scroll loads each row once, after a new row and a failed page too', async () => {
  const names = Array.from({ length: 120 }, (_, index) => `Person ${index}`);
  await hire(names.slice(0, 100));
  await hire(names.slice(100));
  const { page } = await open(`${origin}/recipes.html`, { height: 400, intercepts: true });
  const rows = page.getByRole('listitem');
  const scroll = () => page.getByText('Loading…').evaluate((end) => end.scrollIntoView());
  const all = ['Ada', ...names.toReversed()];
  await see(rows, all.slice(1, 51));
  await page.getByLabel('Name').fill('Ada');
  await Promise.all([page.waitForResponse('**/graphql'), page.keyboard.press('Enter')]);
  await scroll();
  await see(rows, all.slice(0, 101));

  const last = await holdRequest(page, scroll);
  await last.fulfill({ json: { errors: [{ message: 'No page' }] } });
  await page.getByRole('button', { name: 'Retry: No page' }).click();
  await see(rows, all);
  expect(await page.getByText('Loading…').count()).toBe(0);

  await page.getByLabel('Search').fill('person 119');
  await see(rows, ['Person 119']);
});

test('an optimistic row appears before the response, and stays only if it is stored', async () => {
  await hire(['Dahl']);
  const { page } = await open(`${origin}/recipes.html`, { intercepts: true });
  const rows = page.getByRole('listitem');
  await see(rows, ['Dahl']);
  const tooLong = 'x'.repeat(201);
  for (const shown of [
    ['Ada', 'Dahl'],
    [tooLong, 'Ada', 'Dahl'],
  ] as const) {
    await page.getByLabel('Name').fill(shown[0]);
    const request = await holdRequest(page, () => page.keyboard.press('Enter'));
    await see(rows, shown);
    await Promise.all([page.waitForEvent('requestfinished'), request.continue()]);
  }
  await see(page.getByRole('alert'), [expect.stringContaining('200')]);
  await see(rows, ['Ada', 'Dahl']);
});

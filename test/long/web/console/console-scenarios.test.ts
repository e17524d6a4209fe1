import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { type VisitOptions, useBrowser } from '../../../support/browser/browser.js';
import {
  badRequest,
  dialog,
  employeeRows,
  fillIn,
  showView,
  untilLeader,
  untilLedAndLoaded,
  untilFeed,
  untilLoaded,
} from '../../../support/browser/console-page.js';
import { useCluster } from '../../../support/cluster.js';
import { type TestGateway, startGateway } from '../../../support/gateway.js';

const cluster = useCluster();
const open = useBrowser();
let gateway: TestGateway;

beforeAll(async () => {
  gateway = await startGateway(cluster());
  await gateway.ask('mutation { addEmployees(input: {employees: [' + employees.join() + ']}) { bookmark } }');
});
beforeEach(async () => {
  await cluster().restart(...cluster().names);
  await cluster().waitForLeader();
});
afterAll(() => gateway.stop());

const employees = Array.from(
  { length: 23 },
  (_, index) => `{name: "Person ${index + 10}", position: "Tester", salary: ${3000 + index}}`,
);

async function countOf(name: string): Promise<number> {
  const query = `{ employees(filter: {name: {eq: "${name}"}}) { totalCount } }`;
  return Object(await gateway.ask(query)).employees.totalCount;
}

async function openLoaded(options: VisitOptions = {}) {
  const opened = await open(`${gateway.url}/#space=employees&size=10`, options);
  await untilLedAndLoaded(opened.page);
  return opened;
}

describe('the page', () => {
  test.each([
    [375, 'dark'],
    [320, 'light'],
  ] as const)('fits a width of %s px (%s) without horizontal scrolling', async (width, colorScheme) => {
    const { page } = await openLoaded({ width, height: 800, colorScheme, forgives: badRequest });
    const pageWidth = () => page.evaluate('document.documentElement.scrollWidth');
    expect(await pageWidth()).toBe(width);
    await showView(page, 'Cluster');
    await page.getByText('Replication details').click();
    await page.locator('.streams tbody tr').first().waitFor();
    expect(await pageWidth()).toBe(width);
    await showView(page, 'Data');
    await page.getByRole('button', { name: 'Add employee' }).click();
    await fillIn(page, { name: 'x'.repeat(200), position: '', salary: 'abc' });
    await page.keyboard.press('Enter');
    await page.locator('dialog #salary-problem').waitFor();
    expect(await pageWidth()).toBe(width);
    const { x, width: dialogWidth } = (await dialog(page).boundingBox()) ?? { x: -1, width: 0 };
    expect([x > 0, x + dialogWidth < width]).toEqual([true, true]);
  });

  test('has no process controls if the gateway does not run the nodes', async () => {
    const { page } = await openLoaded();
    await showView(page, 'Cluster');
    await page
      .getByRole('button', { name: /^Make leader/ })
      .first()
      .waitFor();
    expect(await page.getByRole('button', { name: /^(?:Kill|Freeze|Start)/ }).count()).toBe(0);
    expect((await fetch(`${gateway.url}/local/nodes`)).status).toBe(404);
  });
});

describe('when the leader is lost', () => {
  test('a mutation without a leader is queued and then applied once', async () => {
    const { page } = await openLoaded();
    const killed = [...cluster().names].slice(0, 2);
    await cluster().killAll();
    await page.getByText('No leader: quorum lost').waitFor();
    await untilFeed(page, 'Not live: no leader');

    await page.getByRole('button', { name: 'Add employee' }).click();
    await fillIn(page, { name: 'Patience', position: 'Waiter', salary: '4000' });
    await page.keyboard.press('Enter');
    await page.locator('dialog [data-testid=pending]', { hasText: 'The request waits' }).waitFor();
    await cluster().restart(...killed);
    await dialog(page).waitFor({ state: 'detached' });
    await page.locator('[role=status]', { hasText: 'Patience was added' }).waitFor();
    expect(await countOf('Patience')).toBe(1);
    await untilFeed(page, 'Live');
  });

  test('a mutation sent to a frozen leader is applied once by the next leader', async () => {
    const { page } = await openLoaded();
    const frozen = await cluster().waitForLeader();
    await page.getByRole('button', { name: 'Add employee' }).click();
    await fillIn(page, { name: 'Constance', position: 'Waiter', salary: '4000' });
    // While a follower is frozen too, no election can end the wait before the test has seen it.
    const follower = cluster().names.find((name) => name !== frozen) ?? '';
    await cluster().freeze(frozen);
    await cluster().freeze(follower);
    try {
      await page.keyboard.press('Enter');
      const pending = page.locator('dialog [data-testid=pending]');
      await pending.filter({ hasText: /Saving…|The request waits/ }).waitFor();
      expect(await dialog(page).getByRole('button', { name: 'Stop waiting' }).count()).toBe(1);
      cluster().thaw(follower);
      await dialog(page).waitFor({ state: 'detached' });
      await page.locator('[role=status]', { hasText: 'Constance was added' }).waitFor();
      await untilLeader(page, { not: frozen });
    } finally {
      cluster().thaw(follower);
      cluster().thaw(frozen);
    }
    expect(await countOf('Constance')).toBe(1);
  });

  test('the new leader and a replica return the same employees', async () => {
    const { page } = await openLoaded();
    const before = await untilLeader(page);
    await cluster().kill(before);
    const next = await untilLeader(page, { not: before });
    await untilLoaded(page);
    const replica = cluster().names.find((name) => name !== before && name !== next) ?? '';

    const lists: (readonly string[])[] = [];
    for (const name of [next, replica]) {
      await page.getByLabel('Read from').selectOption(name);
      await page.locator('[data-testid=answered-by]', { hasText: `Answered by ${name}` }).waitFor();
      await untilLoaded(page);
      lists.push(await employeeRows(page));
    }
    expect(lists[0]).toHaveLength(10);
    expect(lists[1]).toEqual(lists[0]);
  });
});

describe('employees', () => {
  test('changed by another user are not overwritten without a warning', async () => {
    const { page } = await openLoaded();
    await page.getByRole('button', { name: 'Edit Person 10' }).click();
    const id = (await page.locator('dialog h2').textContent())?.match(/\d+/)?.[0] ?? '';
    await gateway.ask('mutation ($id: ID!) { updateEmployee(input: {id: $id, salary: 9999}) { bookmark } }', {
      id,
    });
    await fillIn(page, { salary: '1' });
    await page.getByRole('button', { name: 'Save' }).click();
    await dialog(page).getByText('This employee was changed in the meantime').waitFor();
    await page.getByRole('button', { name: 'Show current values' }).click();
    await dialog(page).getByText('9999').waitFor();
    await page.getByRole('button', { name: 'Use current values' }).click();
    expect(await page.locator('dialog [name=salary]').inputValue()).toBe('9999');
  });

  test('are sorted and paged', async () => {
    const { page } = await openLoaded();
    await page.getByRole('button', { name: 'Salary' }).click();
    await page.locator('th[aria-sort=ascending]', { hasText: 'Salary' }).waitFor();
    await page.getByLabel('Search').fill('Tester');
    await page.locator('[data-testid=count]', { hasText: '23' }).waitFor();
    const pages: (readonly string[])[] = [];
    for (;;) {
      await untilLoaded(page);
      pages.push(await employeeRows(page));
      const next = page.getByRole('button', { name: 'Next' });
      if ((await next.getAttribute('aria-disabled')) === 'true') break;
      const first = pages.at(-1)?.[0] ?? '';
      await next.click();
      await waitFor('the next page is loaded', async () => (await employeeRows(page))[0] !== first);
    }
    expect(pages.map((rows) => rows.length)).toEqual([10, 10, 3]);
    expect(new Set(pages.flat()).size).toBe(23);
    await page.getByRole('button', { name: 'Previous' }).click();
    await waitFor('the previous page is loaded', async () => (await employeeRows(page)).length === 10);
    expect(await employeeRows(page)).toEqual(pages[1]);
  });
});

test('the button "Make leader" transfers leadership', async () => {
  const { page } = await openLoaded();
  const before = await untilLeader(page);
  await showView(page, 'Cluster');
  const target = cluster().names.find((name) => name !== before) ?? '';
  await page.getByRole('button', { name: `Make leader ${target}` }).click();
  await page.locator(`.drawing .node.leader[data-node=${target}], .problem`).first().waitFor();
  expect(await page.locator('.problem').allTextContents()).toEqual([]);
  expect(await cluster().waitForLeader()).toBe(target);
});

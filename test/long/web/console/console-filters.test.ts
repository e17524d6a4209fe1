import type { Page } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { useBrowser, type VisitOptions } from '../../../support/browser/browser.js';
import { addFilter, badRequest, chooseOrder, untilFeed } from '../../../support/browser/console-page.js';
import { useCluster } from '../../../support/cluster.js';
import { type TestGateway, startGateway } from '../../../support/gateway.js';

const id = { name: 'id', type: 'unsigned' };
const title = { name: 'title', type: 'string', index: true, collation: 'unicode_ci' };
const note = { name: 'note', type: 'string', is_nullable: true, max: 20 };
const tasks = {
  fields: [
    id,
    title,
    { name: 'status', type: 'string', values: ['OPEN', 'DONE'], index: true },
    { name: 'hours', type: 'unsigned' },
    { name: 'owner_id', type: 'unsigned', is_nullable: true, references: 'employees' },
    note,
    { name: 'is_urgent', type: 'boolean', default: false },
  ],
  rows: [
    [1, 'Paint the café', 'OPEN', 8, 1],
    [2, 'Order beans', 'DONE', 1, 2, 'for the cafe'],
    [3, 'Sweep', 'OPEN', 2],
  ],
};
const cluster = useCluster({
  names: ['instance001'],
  adjust(config) {
    Object.assign(Object(config).roles_cfg['roles.records'].spaces, {
      tasks,
      clients: {
        search: ['title'],
        fields: [
          id,
          title,
          { name: 'email', type: 'string', unique: true, is_nullable: true },
          { name: 'country', type: 'string', index: true, max: 2 },
          note,
        ],
      },
      parts: { fields: [id, title, note] },
    });
  },
});
const visit = useBrowser();
let gateway: TestGateway;
beforeAll(async () => {
  gateway = await startGateway(cluster());
});
afterAll(() => gateway.stop());

const open = async (address: string, options?: VisitOptions) =>
  (await visit(`${gateway.url}/#space=${address}`, options)).page;
const press = (page: Page, name: string) => page.getByRole('button', { name, exact: true }).click();
const listed = (page: Page) =>
  expect.poll(() => page.locator('.records[aria-busy=false] tbody th').allTextContents(), {
    timeout: 30_000,
  });
const looks = [
  { width: 1280, colorScheme: 'light' },
  { width: 375, colorScheme: 'dark' },
] as const;

test.each(looks)('search, conditions and a second order survive a reload ($width px)', async (look) => {
  const page = await open('tasks', look);
  await page.getByLabel('Search').pressSequentially('cafe');
  await listed(page).toEqual(['Paint the café', 'Order beans']);
  await (await addFilter(page, 'Status', 'is not')).selectOption('OPEN');
  await listed(page).toEqual(['Order beans']);
  await page.getByLabel('Search').clear();
  await addFilter(page, 'Owner', 'is empty');
  await page.getByLabel('Match').selectOption('any');
  await listed(page).toEqual(['Order beans', 'Sweep']);
  await (await addFilter(page, 'Owner › Name', 'starts with')).fill('John');
  await press(page, 'Status');
  await chooseOrder(page, 'Then by', 'Title, descending');
  await page.reload();
  await listed(page).toEqual(['Order beans', 'Sweep', 'Paint the café']);
  expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(look.width);
});

test('a column without an index sorts the list', async () => {
  const page = await open('tasks');
  await press(page, 'Hours');
  await listed(page).toEqual(['Order beans', 'Sweep', 'Paint the café']);
  await press(page, 'Hours');
  await listed(page).toEqual(['Paint the café', 'Sweep', 'Order beans']);
  await press(page, 'Note');
  await chooseOrder(page, 'Then by', 'Hours');
  await listed(page).toEqual(['Sweep', 'Paint the café', 'Order beans']);
  await chooseOrder(page, 'Sort by', 'Hours, descending');
  await listed(page).toEqual(['Paint the café', 'Sweep', 'Order beans']);
});

test('a list with a condition on a related row follows the changes of both spaces', async () => {
  const page = await open('tasks&owner.position-eq=Barista');
  await untilFeed(page, 'Live');
  await gateway.ask('mutation { updateEmployee(input: {id: 2, position: "Barista"}) { bookmark } }');
  await listed(page).toEqual(['Order beans']);
  await gateway.ask('mutation { updateTask(input: {id: 2, hours: 77}) { bookmark } }');
  await page.getByRole('gridcell', { name: '77' }).waitFor();
  await untilFeed(page, 'Live');
});

test.each(looks)('a form shows all its errors, and focuses the first ($width px)', async (look) => {
  const page = await open('tasks&edit=new', { ...look, forgives: badRequest });
  const form = page.locator('dialog');
  await form.getByLabel('Hours').fill('many');
  await form.getByLabel('Note').fill('x'.repeat(21));
  await press(page, 'Save');
  await form.locator('[name=title][aria-describedby=title-problem]:focus').waitFor();
  expect(await form.locator('.field:has([aria-invalid=true]) label').allTextContents()).toEqual([
    'Title',
    'Status',
    'Hours',
    'Note',
  ]);
});

test('an enum is a choice', async () => {
  const page = await open('tasks&edit=3');
  await page.locator('dialog').getByLabel('Status').selectOption('DONE');
  expect(await page.locator('dialog [name=isUrgent]').textContent()).not.toContain('optional');
  await press(page, 'Save');
  await page.getByRole('row', { name: 'Sweep DONE' }).waitFor();
});

test('a choice names its default', async () => {
  const page = await open('tasks&edit=new');
  expect(await page.locator('dialog [name=isUrgent] option:checked').textContent()).toBe('(default: No)');
});

test('a refused removal of several rows names each row in the way', async () => {
  const page = await open('employees', { width: 375 });
  await page.getByLabel('Select all on this page').check();
  await press(page, 'Remove 2 selected');
  await press(page, 'Remove');
  await page
    .getByText(/^Nothing was removed. John Doe: This employee is in use.* Jane Smith: This/)
    .waitFor();
});

/** `tuple` is Lua, and can use `id`. */
async function fill(space: string, count: number, tuple: string): Promise<void> {
  const leader = await cluster().waitForLeader();
  // One call for all rows would exceed its time limit on a busy machine.
  for (let from = 0; from < count; from += 500) {
    const insert = `for id = ${from + 1}, ${from + 500} do box.space.${space}:insert(${tuple}) end`;
    await cluster().evaluate(leader, `box.atomic(function() ${insert} end)`);
  }
}

/** Searches while each request with `marker` fails like a scan of too many rows. */
async function searchPastDeadline(page: Awaited<ReturnType<typeof open>>, text: string, marker: string) {
  const json = {
    errors: [{ message: 'Too many rows', extensions: { code: 'DEADLINE_EXCEEDED' } }],
    data: null,
  };
  await page.route('**/graphql', (route) =>
    route.request().postData()?.includes(marker) ? route.fulfill({ json }) : route.fallback(),
  );
  await page.getByLabel('Search').fill(text);
}

test('beside an index of words, a large space is searched by the exact values of its other indexes', async () => {
  await fill(
    'clients',
    30_000,
    `{id, id > 15000 and 'Late' or 'Early', 'c' .. id .. '@example.com', id > 15000 and 'FR' or 'DE'}`,
  );
  const page = await open('clients&size=10&search=c29999@example.com');
  await listed(page).toEqual(['Late']);
  await page.getByLabel('Search').fill('DE');
  await listed(page).toEqual(Array(10).fill('Early'));
  await page.getByLabel('Search').fill('late');
  await listed(page).toEqual(Array(10).fill('Late'));
  await page.getByLabel('Search').fill('c29999@');
  await page
    .getByText('The search looks in title for the beginnings of words, and for the exact email or country.')
    .waitFor();

  const narrowed = await open('clients&size=10', { width: 375, colorScheme: 'dark', intercepts: true });
  await searchPastDeadline(narrowed, 'FR', '"country":');
  await narrowed.getByText('A search by email or country too would examine too many rows.').waitFor();
});

test('a large space is scanned, and searched by beginnings if the scan misses its deadline', async () => {
  await fill('parts', 60_000, `{id, 'Part ' .. id}`);
  const page = await open('parts&size=10&search=art 59998', { colorScheme: 'dark', intercepts: true });
  await listed(page).toEqual(['Part 59998']);

  await searchPastDeadline(page, 'part 5999', '"contains":');
  await page.getByText('whose title starts with').waitFor();
  await page.getByText('11 parts').waitFor();
  await press(page, 'Next');
  await listed(page).toEqual(['Part 59999']);
});

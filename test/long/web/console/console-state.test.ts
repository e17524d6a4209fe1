import type { Page } from 'playwright-core';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { type GatewayUnderTest, startGateway } from '../../../contract/http/gateway-under-test.js';
import { savePicture, useBrowser } from '../../../support/browser/browser.js';
import { addFilter, chooseSpace, employeeRows, untilLoaded } from '../../../support/browser/console-page.js';
import { FakeRecords } from '../../../support/fakes/fake-records.js';
import { declare } from '../../../support/spaces.js';

/* The address has what a user has chosen, and drafts have what was typed. */

const id = { name: 'id', type: 'unsigned' };
const spaces = declare({
  departments: { fields: [id, { name: 'title', type: 'string', unique: true }] },
  employees: {
    fields: [
      id,
      { name: 'name', type: 'string', index: true },
      { name: 'salary', type: 'unsigned', max: 9000 },
      { name: 'department_id', type: 'unsigned', is_nullable: true, references: 'departments' },
    ],
  },
});
const ids = Array.from({ length: 12 }, (_, index) => index + 10);

let gateway: GatewayUnderTest;
beforeEach(async () => {
  const rows = new FakeRecords(spaces, {
    departments: [...ids.map((each) => [each, `Sales ${each}`] as const), [30, 'Sales']],
    employees: [[1, 'Ada', 9500, 30], ...ids.map((each) => [each, `Person ${each}`, 100, null] as const)],
  });
  gateway = await startGateway({ spaces, rows });
});
afterEach(() => gateway.stop());
// After the gateway: hooks run in reverse order.
const visit = useBrowser();

const open = async (space: string) => (await visit(`${gateway.url}/#space=${space}`)).page;
const rowsOf = (space: string) => gateway.replicaSet.records.space(space).rows;
const press = (page: Page, name: string) => page.getByRole('button', { name, exact: true }).click();
const input = (page: Page, name: string) => page.locator(`dialog [name=${name}]`);
const see = (page: Page, text: string) => page.getByText(text).waitFor();
const untilClosed = (page: Page) => page.locator('dialog').waitFor({ state: 'detached' });

test('a filter that cannot be applied is marked, and lists no rows', async () => {
  const page = await open('employees');
  await untilLoaded(page);
  const department = await addFilter(page, 'Department', 'is');
  await department.pressSequentially('Sal');
  await see(page, 'Choose one from the list');
  await page.getByTestId('employees').waitFor({ state: 'detached' });
  expect(await page.locator('[aria-invalid=true]').inputValue()).toBe('Sal');
});

test.each([
  ['rooms&remove=10', 'The space rooms does not exist'],
  ['employees&edit=77', 'This employee does not exist'],
])('the outdated address %s gets a message', async (address, message) => {
  const page = await open(address);
  await see(page, message);
  expect(await page.locator('dialog .primary').count()).toBe(0);
});

test.each([
  ['order=BONUS&direction=DESC', 'The sort order by “Bonus” does not exist'],
  ['bonus-gte=5', 'The filter on “Bonus” does not exist'],
  ['after=cut', 'The page of this link no longer exists'],
])(
  'a link with %s opens the list with a notice, which stays until the next list',
  async (choices, message) => {
    const page = await open(`employees&${choices}`);
    await see(page, message);
    await untilLoaded(page);
    expect(page.url()).toMatch(/#space=employees$/);
    await see(page, message);
    await page.getByRole('button', { name: 'Salary' }).click();
    await page.getByText(message).waitFor({ state: 'detached' });
  },
);

test('a reference leads to exactly its row', async () => {
  const page = await open('employees');
  await page.getByRole('link', { name: 'Sales' }).press('Enter');
  await page.waitForURL(/#space=departments&row=30$/);
});

test('an address with an id lists only that row', async () => {
  const page = await open('departments&id=30');
  await see(page, 'Only department 30');
  expect(await page.locator('.records tbody th').allTextContents()).toEqual(['Sales']);
});

test('the exact title of a reference is enough, without suggestions', async () => {
  const page = await open('employees&edit=10');
  await input(page, 'departmentId').fill('Sales');
  await page.keyboard.press('Enter');
  await untilClosed(page);
  expect(rowsOf('employees').get(10)).toEqual([10, 'Person 10', 100, 30]);

  await (await addFilter(page, 'Department', 'is')).fill('Sales');
  await page.keyboard.press('Enter');
  await see(page, '2 employees');
});

test.each([1280, 375])('a link opens at its rows (%s px)', async (width) => {
  const { page } = await visit(`${gateway.url}/#space=employees&name-contains=Person`, { width });
  await untilLoaded(page);
  await waitFor('the first row is in view', async () => {
    const box = await page.getByRole('rowheader', { name: 'Person 10' }).boundingBox();
    return box !== null && box.y > 0 && box.y + box.height < 800;
  });
});

test('the address has space, filter, order, page and open row; Back undoes one at a time', async () => {
  const page = await open('departments');
  await chooseSpace(page, 'Employees');
  await page.getByLabel('Page size').selectOption('10');
  await page.getByLabel('Search').pressSequentially('Person');
  await press(page, 'Id');
  await untilLoaded(page);
  await press(page, 'Next');
  await press(page, 'Edit Person 10');

  const { page: colleague } = await visit(page.url());
  expect(await input(colleague, 'name').inputValue()).toBe('Person 10');
  await untilLoaded(colleague);
  expect(await employeeRows(colleague)).toEqual(['11 | Person 11 | 100 | –', '10 | Person 10 | 100 | –']);

  await page.reload();
  await press(page, 'Cancel');
  await untilClosed(page);
  for (const rest of ['&search=Person&direction=DESC&size=10', '&search=Person&size=10', '&size=10', '']) {
    await page.goBack();
    expect(new URL(page.url()).hash).toBe(`#space=employees${rest}`);
  }
  await see(page, '13 employees');
});

test('a change keeps the other fields, which a colleague has changed beyond the limit of today', async () => {
  const page = await open('employees&edit=1');
  await input(page, 'name').fill('Ada L.');
  rowsOf('employees').set(1, [1, 'Ada', 9600, 30]);
  await press(page, 'Save');
  await untilClosed(page);
  expect(rowsOf('employees').get(1)).toEqual([1, 'Ada L.', 9600, 30]);
});

test('a draft survives Back and reload, and still detects a conflict', async () => {
  const page = await open('employees');
  await press(page, 'Edit Ada');
  await input(page, 'name').fill('Mine');
  await page.goBack();
  await untilClosed(page);
  rowsOf('employees').set(1, [1, 'Theirs', 200, 30]);
  await page.reload();
  await press(page, 'Edit Theirs');
  await see(page, 'This is what you typed earlier. Not saved yet: Name.');
  await press(page, 'Save');
  await page.locator('dialog .problem').waitFor();
  await savePicture(page, 'draft-conflict');
  await press(page, 'Show current values');
  await page.locator('dialog .problem').waitFor({ state: 'detached' });
  await see(page, 'Saving replaces the current values. Name: Theirs.');
  await press(page, 'Save');
  await untilClosed(page);
  expect(rowsOf('employees').get(1)).toEqual([1, 'Mine', 200, 30]);
});

test('Escape asks each time before it discards a draft', async () => {
  const page = await open('employees&edit=new');
  await input(page, 'name').fill('Grace');
  for (const answer of ['dismiss', 'dismiss', 'dismiss', 'accept'] as const) {
    expect(await page.locator('dialog[open] [name=name]').inputValue()).toBe('Grace');
    await Promise.all([
      page.waitForEvent('dialog').then((question) => question[answer]()),
      page.keyboard.press('Escape'),
    ]);
  }
  await press(page, 'Add employee');
  expect(await input(page, 'name').inputValue()).toBe('');
});

test('a removal after a refusal is a new mutation', async () => {
  const page = await open('departments&remove=30');
  await press(page, 'Remove');
  await see(page, 'is in use');
  rowsOf('employees').delete(1);
  await press(page, 'Remove');
  await untilClosed(page);
  expect(rowsOf('departments').has(30)).toBe(false);
});

test.each(['new', '10'])('saving row %s after a refusal is a new mutation', async (row) => {
  const page = await open(`departments&edit=${row}`);
  await input(page, 'title').fill('Sales 11');
  await press(page, 'Save');
  await see(page, 'already taken');
  rowsOf('departments').delete(11);
  await press(page, 'Save');
  await untilClosed(page);
  expect([...rowsOf('departments').values()].flat()).toContain('Sales 11');
});

test('a row whose response was lost is added once, also after a reload', async () => {
  const { page } = await visit(`${gateway.url}/#space=employees&edit=new`, { intercepts: true });
  await input(page, 'name').fill('Grace');
  await input(page, 'salary').fill('1');
  await untilLoaded(page);
  await page.route('**/graphql', (route) => route.fetch(), { times: 1 });
  await press(page, 'Save');
  await waitFor('the row is added', () => rowsOf('employees').size === 14);
  await page.reload();
  await press(page, 'Save');
  await see(page, 'Grace was added');
  expect(rowsOf('employees').size).toBe(14);
});

import type { Page } from 'playwright-core';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { savePicture, useBrowser, type VisitOptions } from '../../../support/browser/browser.js';
import {
  addFilter,
  chooseSpace,
  dialog,
  dropdownButton,
  untilFeed,
} from '../../../support/browser/console-page.js';
import { useCluster, withSettings } from '../../../support/cluster.js';
import { type TestGateway, startGateway } from '../../../support/gateway.js';

/* The habits of a user of spreadsheets work in the console. */

const spaces = parse(`
departments:
  fields: [{ name: id, type: unsigned }, { name: title, type: string }, { name: rooms, type: unsigned }]
  rows: [[1, Sales, 77], [2, Engineering, 5], [3, Services, 6]]
employees:
  search: [name, position]
  fields:
    - { name: id, type: unsigned }
    - { name: name, type: string }
    - { name: position, type: string }
    - { name: department_id, type: unsigned, references: departments }
    - { name: manager_id, type: unsigned, is_nullable: true, references: employees, inverse: reports }
allowances:
  fields: [{ name: id, type: unsigned }, { name: title, type: string }]
  rows: [[1, Travel]]
articles:
  search: [title]
  fields: [{ name: id, type: unsigned }, { name: title, type: string }]
`);
const cluster = useCluster({ names: ['solo'], adjust: withSettings({ spaces }) });
let gateway: TestGateway;
beforeAll(async () => {
  gateway = await startGateway(cluster());
});
afterAll(() => gateway.stop());
const visit = useBrowser();

const write = (chunk: string) => cluster().evaluate('solo', `box.atomic(function() ${chunk} end)`);
beforeEach(() =>
  write(`for id, name in ipairs({'Ann Berg', 'Bob Conti', 'Eve Dahl', 'Ida Fabbri', 'Max Greco'}) do
    box.space.employees:replace({id, name, 'Clerk', 1, id == 2 and 1 or box.NULL})
  end`),
);

async function open(address: string, options?: VisitOptions): Promise<Page> {
  const { page } = await visit(`${gateway.url}/#space=${address}`, options);
  await untilFeed(page, 'Live');
  return page;
}

const cell = (page: Page, id: number, field: string) =>
  page.locator(`[data-id="${id}"] [data-field=${field}]`);
const untilTexts = (page: Page, selector: string, texts: string) =>
  expect
    .poll(async () => (await page.locator(selector).allTextContents()).join(), { timeout: 30_000 })
    .toBe(texts);
const untilColumn = (page: Page, field: string, texts: string) =>
  untilTexts(page, `.records[aria-busy=false] [data-field=${field}] .value`, texts);

async function paste(text: string, options?: VisitOptions): Promise<Page> {
  const page = await open('employees', options);
  await page.context().grantPermissions(['clipboard-read', 'clipboard-write']);
  await page.evaluate(`navigator.clipboard.writeText(${JSON.stringify(text)})`);
  await cell(page, 2, 'position').click();
  await page.keyboard.press('Control+v');
  return page;
}

async function confirmImport(page: Page, summary: string): Promise<void> {
  await dialog(page).getByText(summary).waitFor();
  await dialog(page).locator('button.primary').click();
}

describe('a paste on a cell', () => {
  test.each(['light', 'dark'] as const)(
    'takes the name of another column for a value (%s)',
    async (colorScheme) => {
      const page = await paste('Manager\nSeller\n', { colorScheme });
      await dialog(page).getByText('2 to update').waitFor();
      await savePicture(page, `paste-${colorScheme}`);
      await confirmImport(page, '2 to update');
      await untilColumn(page, 'position', 'Clerk,Manager,Seller,Clerk,Clerk');
    },
  );

  test('takes a line for values if only a part of it names the columns', async () => {
    const page = await paste('Position\tSales\nSeller\tSales\n');
    await dialog(page).getByRole('combobox', { name: 'Column 2: Sales' }).selectOption('Skip');
    await confirmImport(page, '2 to update');
    await untilColumn(page, 'position', 'Clerk,Position,Seller,Clerk,Clerk');
  });

  test('skips the title of its own column', async () => {
    const page = await paste('Position\nSeller\n');
    await confirmImport(page, '1 to update');
    await untilColumn(page, 'position', 'Clerk,Seller,Clerk,Clerk,Clerk');
  });

  test('that looks like a whole table can still overwrite the cells', async () => {
    const page = await paste('Manager\tName\nSeller\tEngineering\n');
    await dialog(page).getByRole('combobox', { name: /^Rows/ }).selectOption({ index: 0 });
    await dialog(page).getByRole('combobox', { name: 'Column 2: Name' }).selectOption('Skip');
    await confirmImport(page, '2 to update');
    await untilColumn(page, 'position', 'Clerk,Manager,Seller,Clerk,Clerk');
  });
});

describe('a search in a space with a full-text index', () => {
  test.each([
    ['erg', 'Ann Berg,Bob Conti'],
    ['nn erg', 'Ann Berg,Bob Conti'],
    ['abbr', 'Ida Fabbri'],
  ])('finds "%s" inside words', async (text, names) => {
    const page = await open('employees');
    await page.getByLabel('Search', { exact: true }).fill(text);
    await untilColumn(page, 'name', names);
  });

  test('uses only the index if the space is large, and says so', async () => {
    await write(`for id = 1, 5001 do box.space.articles:replace({id, id == 7 and 'Iceberg' or 'Other'}) end`);
    const page = await open('articles&search=ice');
    await untilColumn(page, 'title', 'Iceberg');
    await page.getByLabel('Search', { exact: true }).fill('erg');
    await page.getByText('The search looks in title for the beginnings of words').waitFor();
  });
});

describe('Enter before the suggestions of a reference have arrived', () => {
  test('chooses the row with this name in a cell, but never guesses', async () => {
    const page = await open('employees');
    await cell(page, 1, 'departmentId').click({ position: { x: 60, y: 10 } });
    await page.keyboard.type('engineering\nS\n77\n');
    await cell(page, 2, 'departmentId').getByText('Choose one from the list').waitFor();
    await cell(page, 3, 'departmentId').getByText('Does not exist').waitFor();
    await untilColumn(page, 'departmentId', 'Engineering,S,77,Sales,Sales');
  });

  test('chooses the row with this name in a form, and in a filter', async () => {
    const page = await open('employees&edit=3');
    await page.locator('dialog [name=departmentId]').fill('Engineering');
    await page.locator('dialog [name=managerId]').fill('ann berg');
    await page.keyboard.press('Enter');
    await untilColumn(page, 'managerId', '–,Ann Berg,Ann Berg,–,–');
    await page.getByRole('link', { name: 'Eve Dahl was changed' }).waitFor();

    await (await addFilter(page, 'Department', 'is')).fill('Engineering');
    await page.keyboard.press('Enter');
    await untilColumn(page, 'name', 'Eve Dahl');
  });
});

test('a reference says why its search has failed, and suggests rows again afterwards', async () => {
  const page = await open('employees&edit=3', { intercepts: true, forgives: /ERR_FAILED/ });
  const department = page.locator('dialog [name=departmentId]');
  await department.waitFor();
  await page.route('**/*', (route) => route.abort());
  await department.fill('Eng');
  await dialog(page).getByText('Cannot search. Gateway unreachable.').waitFor();
  await page.unroute('**/*');
  await department.fill('Engi');
  await page.getByRole('option', { name: 'Engineering' }).waitFor();
});

test.each(['light', 'dark'] as const)('Shift-click selects a range of rows (%s)', async (colorScheme) => {
  const page = await open('employees', { colorScheme });
  const checkbox = (name: string) => page.getByRole('checkbox', { name: `Select ${name}` });
  const untilChecked = (ids: string) => untilTexts(page, 'tr:has(:checked) [data-field=id]', ids);

  await checkbox('Bob').click();
  await checkbox('Max').click({ modifiers: ['Shift'] });
  await untilChecked('2,3,4,5');
  await checkbox('Eve').click();
  await checkbox('Ida').click({ modifiers: ['Shift'] });
  await untilChecked('2,5');

  await cell(page, 3, 'position').click();
  await page.keyboard.press('Escape');
  await cell(page, 1, 'position').click({ modifiers: ['Shift'] });
  await untilChecked('1,2,3');
  await page.getByRole('button', { name: 'Remove 3 selected' }).waitFor();
  await savePicture(page, `range-${colorScheme}`);
});

test('the URL has the remembered columns, and shows them in another browser', async () => {
  const page = await open('employees');
  await dropdownButton(page, 'Columns').click();
  await page.getByRole('checkbox', { name: 'Position' }).uncheck();
  await chooseSpace(page, 'Departments');
  await chooseSpace(page, 'Employees');
  await page.waitForURL(/columns=/);

  const { page: colleague } = await visit(page.url());
  await untilTexts(colleague, 'thead [aria-sort]', 'Id↑,Name,Department,Manager');
});

test('the message of a removal leads to the history that can put the row back', async () => {
  const page = await open('allowances&remove=1');
  await dialog(page).getByRole('button', { name: 'Remove', exact: true }).click();
  await page.getByRole('link', { name: 'Travel was removed' }).click();
  await page.getByRole('button', { name: 'Put back the earlier version' }).click();
  await dialog(page).locator('button.primary').click();
  await page.getByRole('heading', { name: 'Travel' }).waitFor();
});

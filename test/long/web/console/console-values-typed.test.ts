import type { Page } from 'playwright-core';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { startGateway, type GatewayUnderTest } from '../../../contract/http/gateway-under-test.js';
import { useBrowser } from '../../../support/browser/browser.js';
import { chooseFromMenu, untilFeed } from '../../../support/browser/console-page.js';
import { FakeRecords } from '../../../support/fakes/fake-records.js';
import { declare } from '../../../support/spaces.js';

/* What is typed or pasted into an input is what gets stored. The nodes are fakes. */

const spaces = declare({
  orders: {
    fields: [
      { name: 'id', type: 'unsigned' },
      { name: 'phone', type: 'string' },
      { name: 'state', type: 'string', values: ['new', 'paid out', 'paid'] },
      { name: 'is_sent', type: 'boolean' },
    ],
  },
});
const visit = useBrowser();
let gateway: GatewayUnderTest;
let page: Page;
beforeEach(async () => {
  const orders = ['+1 555 0110', '"Bo" B', '#HIDDEN', 'none'].map((phone, at) => [
    at + 1,
    phone,
    'new',
    true,
  ]);
  gateway = await startGateway({ spaces, rows: new FakeRecords(spaces, { orders }) });
  ({ page } = await visit(`${gateway.url}/#space=orders`));
  await untilFeed(page, 'Live');
});
afterEach(async () => {
  await page.goto('about:blank');
  await gateway.stop();
});

const cell = (row: number, field: string) => page.locator(`[data-id="${row}"] [data-field=${field}]`);
const stored = (row: number) => gateway.replicaSet.records.space('orders').rows.get(row);
const poll = <Value>(read: () => Value) => expect.poll(read, { timeout: 10_000 });

test.each([
  ['state', 'pending', 'Must be one of new, paid out, paid.'],
  ['state', 'refunded', 'Must be one of new, paid out, paid.'],
  ['state', 'paid in', 'Must be one of new, paid out, paid.'],
  ['isSent', 'not sure', 'Must be Yes or No.'],
])('in the %s cell, %j is refused and kept', async (field, text, problem) => {
  await cell(1, field).click();
  await page.keyboard.type(`${text}\n`);
  await poll(() => page.locator('body').textContent()).toContain(problem);
  expect(await cell(1, field).textContent()).toContain(text);
  expect(gateway.replicaSet.writes).toEqual([]);
});

test.each([
  ['paid', 'paid'],
  ['PAID O', 'paid out'],
])('typing %j chooses %j, also after a corrected key', async (text, value) => {
  await cell(1, 'state').click();
  await page.keyboard.type(`${text}x`);
  await page.keyboard.press('Backspace');
  await page.keyboard.press('Enter');
  await poll(() => stored(1)?.[2]).toBe(value);
});

test.each([
  [1, '+1 555 0110', "'+1 555 0110"],
  [2, '"Bo" B', '"""Bo"" B"'],
  [3, '#HIDDEN', "'#HIDDEN"],
])('the cell of row %i pastes as %j into inputs, and as %j into a file', async (row, value, inFile) => {
  await cell(row, 'phone').click();
  await page.keyboard.press('Control+c');
  await cell(4, 'phone').click();
  for (const key of ['Enter', 'Control+a', 'Control+v', 'Enter']) await page.keyboard.press(key);
  await poll(() => stored(4)?.[1]).toBe(value);

  const search = page.getByRole('searchbox').first();
  await search.press('Control+v');
  expect(await search.inputValue()).toBe(value);

  await page.route('**/import/**', () => {});
  await chooseFromMenu(page, 'Paste');
  const rows = page.getByLabel('Rows from a spreadsheet');
  await rows.press('Control+v');
  expect(await rows.inputValue()).toBe(inFile);
});

import { afterAll, beforeAll, expect, test } from 'vitest';
import { NotAvailableError } from '../../../../src/replicaset/errors.js';
import { type GatewayUnderTest, startGateway } from '../../../contract/http/gateway-under-test.js';
import { savePicture, useBrowser } from '../../../support/browser/browser.js';
import { createRecords, spaces } from '../../../support/library.js';

/* The console with the spaces of another program. */

const records = createRecords();
let gateway: GatewayUnderTest;
beforeAll(async () => {
  gateway = await startGateway({ spaces, rows: records });
});
afterAll(() => gateway.stop());
// After the gateway: hooks run in reverse order.
const open = useBrowser();

async function show(space: string) {
  const { page } = await open(`${gateway.url}/#space=${space}`);
  const press = (name: string) => page.getByRole('button', { name, exact: true }).click();
  async function save(values: Record<string, string>): Promise<void> {
    for (const [name, text] of Object.entries(values)) await page.locator(`dialog [name=${name}]`).fill(text);
    await press('Save');
  }
  return { page, press, save, closed: () => page.locator('dialog').waitFor({ state: 'detached' }) };
}

test('the row with the id "new" gets JSON, bytes, and a value in place of one that does not fit', async () => {
  const { page, press, save, closed } = await show('books');
  await page.getByRole('gridcell', { name: 'invalid value' }).waitFor();
  await press('Edit Emma');
  await save({ pages: '474', details: '{year', cover: '/wA=' });
  await page.locator('#details-problem', { hasText: 'Must be JSON' }).waitFor();
  await savePicture(page, 'keys-form');
  await save({ details: '{ "year": 1815 }' });
  await closed();
  expect(records.space('book').rows.get('new')).toEqual(['Emma', 'new', 474, '{"year":1815}', '/wA=']);
});

test('a row with a composite key is added from the page of the row that it refers to', async () => {
  const { page, press, save, closed } = await show('books');
  await page.getByRole('link', { name: 'Open Dune' }).click();
  await page.getByRole('link', { name: 'Add copy' }).click();
  await page.locator('dialog').getByText('a:1 · Dune').waitFor();
  await save({ id_: '3', room: 'Cellar', shelf: '1' });
  await closed();
  await press('Edit Cellar');
  await save({ shelf: '2' });
  await closed();
  await page.setViewportSize({ width: 375, height: 800 });
  await page.getByRole('link', { name: 'Dune' }).first().hover();
  await savePicture(page, 'keys-composite');
  expect(records.space('copies').rows.get('a%3A1:3')).toEqual(['a:1', 3, 'Cellar', 2]);
});

test('a read-only space is listed without counts and changes', async () => {
  gateway.replicaSet.beforeCall = ({ request, reads }) => {
    if (reads.some(({ kind }) => kind === 'count') || request.op === 'read_changes')
      throw new NotAvailableError({ message: 'Add the role' });
  };
  const { page } = await show('rules');
  await page.getByRole('gridcell', { name: '[14,"days"]' }).hover();
  await page.getByText('Not live: changes are not recorded').waitFor();
  await savePicture(page, 'keys-read-only');
  expect(await page.getByRole('button', { name: /^(Add|Edit|Remove) (?!filter)/ }).count()).toBe(0);
});

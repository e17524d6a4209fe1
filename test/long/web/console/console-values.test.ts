import { afterAll, beforeAll, expect, test } from 'vitest';
import { type GatewayUnderTest, startGateway } from '../../../contract/http/gateway-under-test.js';
import { savePicture, useBrowser } from '../../../support/browser/browser.js';
import { addFilter, badRequest } from '../../../support/browser/console-page.js';
import { FakeRecords } from '../../../support/fakes/fake-records.js';
import { declare } from '../../../support/spaces.js';

/* What is typed into the form of a row is what is stored, and what was not edited stays. */

const spaces = declare({
  parts: {
    fields: [
      { name: 'id', type: 'unsigned' },
      { name: 'title', type: 'string' },
      { name: 'note', type: 'string', multiline: true, is_nullable: true },
      { name: 'price', type: 'decimal', is_nullable: true },
      { name: 'made_at', type: 'datetime', is_nullable: true },
      { name: 'due', type: 'date', is_nullable: true },
    ],
  },
});
const madeAt = '2026-01-31T12:00:00.123456Z';
const records = new FakeRecords(spaces, { parts: [[1, 'Lamp', 'one\ntwo', '1.125', madeAt]] });
let gateway: GatewayUnderTest;
beforeAll(async () => {
  gateway = await startGateway({ spaces, rows: records });
});
afterAll(() => gateway.stop());
// After the gateway: hooks run in reverse order.
const open = useBrowser();

test('numbers of any keyboard, texts with lines, and times with microseconds', async () => {
  const { page } = await open(gateway.url, { forgives: badRequest });
  const input = (name: string) => page.locator(`dialog [name=${name}]`);
  const save = () => page.locator('dialog').getByRole('button', { name: 'Save' }).click();

  await page.getByRole('button', { name: 'Edit Lamp' }).click();
  expect(await input('note').inputValue()).toBe('one\ntwo');
  expect(await input('madeAt').inputValue()).toBe('2026-01-31T12:00:00.123');
  await input('note').fill('Main Street 5\n12345 Berlin');
  await input('due').fill('2028-02-29');
  await save();
  await page.locator('dialog').waitFor({ state: 'detached' });
  const { rows } = records.space('parts');
  expect(rows.get(1)).toEqual([1, 'Lamp', 'Main Street 5\n12345 Berlin', '1.125', madeAt, '2028-02-29']);

  await page.getByRole('button', { name: 'Edit Lamp' }).click();
  await input('price').fill('5.000');
  await save();
  await page.locator('#price-problem', { hasText: 'enter 5000 or 5.0000' }).waitFor();
  await input('price').fill('5000,50');
  await save();
  await page.locator('dialog').waitFor({ state: 'detached' });
  expect(rows.get(1)?.[3]).toBe('5000.50');
});

test('a date without its time gets a message, and nothing is saved', async () => {
  const { page } = await open(gateway.url, { forgives: badRequest });
  const save = () => page.locator('dialog').getByRole('button', { name: 'Save' }).click();
  const problem = page.locator('#madeAt-problem', { hasText: 'Must be a date with a time' });
  const { rows } = records.space('parts');
  page.on('dialog', (question) => void question.accept());
  const before = structuredClone(rows);

  await page.getByRole('button', { name: 'Add part' }).click();
  await page.locator('dialog [name=title]').fill('Chair');
  await page.locator('dialog [name=madeAt]').click({ position: { x: 15, y: 15 } });
  await page.keyboard.type('01012030');
  await save();
  await problem.waitFor();
  await page.keyboard.press('Escape');

  await page.getByRole('button', { name: 'Edit Lamp' }).click();
  await page.locator('dialog [name=madeAt]').click({ position: { x: 15, y: 15 } });
  await page.keyboard.press('Delete');
  await save();
  await problem.waitFor();
  await page.keyboard.press('Escape');
  expect(rows).toEqual(before);

  const from = await addFilter(page, 'Made at (UTC)', 'from');
  await from.click({ position: { x: 15, y: 15 } });
  await page.keyboard.type('01012030');
  await page.getByLabel('Search').fill('nothing');
  await page.locator('#filter-0-problem', { hasText: 'Must be a date with a time' }).waitFor();
  expect(await from.getAttribute('aria-invalid')).toBe('true');
  await savePicture(page, 'incomplete-filter');
  await from.fill('2030-01-01T12:00');
  await page.getByText('No parts match this filter.').waitFor();
  await page.getByRole('button', { name: 'Clear filter' }).click();
  await page.getByRole('button', { name: 'Edit Lamp' }).waitFor();
  expect(await from.count()).toBe(0);
});

test.each([1280, 700, 375])('a time filter has room for its whole value (%s px)', async (width) => {
  const { page } = await open(`${gateway.url}/#space=parts&madeAt-gte=2020-12-28T22:58:58`, { width });
  await page.getByRole('button', { name: 'Edit Lamp' }).waitFor();
  const from = page.getByLabel('Made at (UTC) from');
  await savePicture(page, `time-filter-${width}`);
  const given = await from.boundingBox();
  expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(width);
  await from.evaluate(({ style }) => style.setProperty('width', 'max-content'));
  expect(given?.width).toBeGreaterThanOrEqual((await from.boundingBox())?.width ?? Infinity);
});

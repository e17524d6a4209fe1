import type { Locator, Page } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { savePicture, useBrowser, type VisitOptions } from '../../../support/browser/browser.js';
import { dialog, fillIn } from '../../../support/browser/console-page.js';
import { hotelSpaces } from '../../../support/browser/hotels.js';
import { useCluster } from '../../../support/cluster.js';
import { type TestGateway, startGateway } from '../../../support/gateway.js';

/* Forms, cells, selections and pasted rows in spaces with constraints. */

const cluster = useCluster({
  names: ['instance001'],
  adjust: (config) => void Object.assign(Object(config).roles_cfg['roles.records'].spaces, hotelSpaces),
});
let gateway: TestGateway;
beforeAll(async () => {
  gateway = await startGateway(cluster());
});
afterAll(() => gateway.stop());
const visit = useBrowser();

const wide = { width: 1440, colorScheme: 'light' } as const;
const narrow = { width: 390, colorScheme: 'dark' } as const;

const open = async (address: string, look: VisitOptions = wide) =>
  (await visit(`${gateway.url}/#space=${address}`, look)).page;
const press = (page: Page, name: string) => page.getByRole('button', { name, exact: true }).click();
const input = (page: Page, name: string) => page.locator(`dialog [name="${name}"]`);
const cell = (page: Page, id: number, field: string) =>
  page.locator(`tr[data-id="${id}"] [data-field=${field}]`);
const eventually = <T>(read: () => Promise<T>) => expect.poll(read, { timeout: 10_000 });
const texts = (locator: Locator) => eventually(() => locator.allTextContents());
const suggestions = (page: Page) => texts(page.locator('[role=option] > span'));
const problemOf = (page: Page, name: string) => texts(page.locator(`[id="${name}-problem"]`));

test('a form offers what is allowed, and marks each violation', async () => {
  const page = await open('bookings&edit=2', narrow);
  await texts(page.locator('.fixed-value dd')).toEqual(['Bellevue', 'Cannot be changed.']);
  await texts(input(page, 'status').locator('option')).toEqual(['confirmed', 'canceled']);
  await fillIn(page, { roomId: '' });
  await suggestions(page).toEqual(['3 · Garden', '4 · Lake']);

  await fillIn(page, { roomId: '1', endsOn: '2027-01-01' });
  await press(page, 'Save');
  await problemOf(page, 'roomId').toEqual(['Must have the same hotel as this booking.']);
  await problemOf(page, 'endsOn').toEqual(['Must meet the condition: Ends on is after Starts on.']);
  await savePicture(page, 'violations');

  await fillIn(page, { name: 'bob' });
  await press(page, 'Save');
  await problemOf(page, 'name').toEqual(['Does not have the required format.']);
});

test('a new row starts at the default, and takes its hotel from the chosen room', async () => {
  const page = await open('bookings&status-eq=confirmed&edit=new');
  await texts(input(page, 'status').locator('option')).toEqual(['(default: on-hold)', 'on-hold']);

  await input(page, 'roomId').click();
  await page.getByRole('option', { name: /^4 · Lake/ }).click();
  expect(await input(page, 'hotelId').inputValue()).toBe('2 · Bellevue');
});

test('typed names are completed within the hotel, which a new child takes from its parent', async () => {
  const page = await open('bookings&edit=new');
  await fillIn(page, { name: 'Dee', hotelId: 'Bellevue', roomId: 'Garden' });
  await fillIn(page, { startsOn: '2027-04-01', endsOn: '2027-04-02' });
  await press(page, 'Add comment');
  await page.locator('[name="comments[0].text"]:focus').fill('Late arrival');
  await savePicture(page, 'new-child');
  await press(page, 'Save');
  await page.getByText('Dee was added').waitFor();
  expect(await cell(page, 4, 'roomId').getByRole('link').getAttribute('href')).toContain('row=3');
});

test('a child that is added from the page of its parent gets the hotel of the parent', async () => {
  const page = await open('bookings&row=2');
  await page.getByRole('link', { name: 'Add comment' }).click();
  await eventually(() => input(page, 'hotelId').inputValue()).toBe('2 · Bellevue');
});

test('a cell says why its value is fixed', async () => {
  const page = await open('bookings');
  await cell(page, 3, 'status').dblclick();
  await texts(page.locator('.cell-edge')).toEqual(['"canceled" is final.']);

  await cell(page, 1, 'hotelId').press('x');
  await texts(page.locator('.cell-edge')).toEqual(['Cannot be changed.']);
  expect(await page.locator('.editor').count()).toBe(0);
});

test('a cell offers the next values, completes a room of its hotel, and explains a violation', async () => {
  const page = await open('bookings');
  await cell(page, 2, 'status').press('Enter');
  await texts(page.locator('.editor option')).toEqual(['confirmed', 'canceled']);
  await page.keyboard.press('Escape');

  await cell(page, 1, 'roomId').press('Enter');
  await page.locator('.editor input').fill('Garden');
  await page.keyboard.press('Enter');
  await eventually(() => cell(page, 1, 'roomId').getByRole('link').getAttribute('href')).toContain('row=2');

  await cell(page, 1, 'startsOn').press('Enter');
  await page.locator('.editor input').fill('2028-01-01');
  await page.keyboard.press('Enter');
  await texts(cell(page, 1, 'startsOn').getByRole('alert')).toEqual([
    'Must meet the condition: Ends on is after Starts on.',
  ]);
});

test('Ctrl-Z cannot go back against the transitions', async () => {
  const page = await open('bookings&id=4');
  await cell(page, 4, 'status').press('Enter');
  await page.keyboard.type('conf\n');
  await page.keyboard.press('Control+z');
  await texts(page.getByTestId('undo')).toEqual([
    expect.stringMatching(/^Status of Dee was not undone\. .*confirmed/),
  ]);
  await texts(cell(page, 4, 'status').locator('.value-badge')).toEqual(['confirmed']);
});

test('a selection is offered what all its rows can get, and a violation names its row', async () => {
  const page = await open('bookings', { width: 390 });
  await page.getByLabel('Select Ann').check();
  await page.getByLabel('Select Bob').check();
  await press(page, 'Set a field for 2');
  const fieldSelect = dialog(page).locator('label select');

  await fieldSelect.selectOption('status');
  await texts(input(page, 'status').locator('option:not([hidden])')).toEqual(['confirmed', 'canceled']);
  await fieldSelect.selectOption('roomId');
  await dialog(page).getByText('These rows differ in their hotel, so no room fits all of them.').waitFor();
  await savePicture(page, 'selection');

  await fieldSelect.selectOption('endsOn');
  await fillIn(page, { endsOn: '2027-03-03' });
  await press(page, 'Save');
  await problemOf(page, 'endsOn').toEqual([
    'Nothing was changed. Bob: Must meet the condition: Ends on is after Starts on.',
  ]);
});

test('pasted cells can repeat an immutable value, and the preview lists their violations', async () => {
  const page = await open('bookings', { ...wide, colorScheme: 'dark' });
  await page.context().grantPermissions(['clipboard-write']);
  const lines = ['1\t1\t2027-03-02', '2\t1\t2027-03-05', '1\t1\t2028-01-01'];
  await page.evaluate(`navigator.clipboard.writeText(${JSON.stringify(lines.join('\n'))})`);
  await cell(page, 1, 'hotelId').press('Control+v');

  await texts(page.getByRole('region', { name: 'Problems' }).locator('td:last-child')).toEqual([
    expect.stringMatching(/must refer to a row with the same hotel$/),
    expect.stringMatching(/must meet the condition: Ends on is after Starts on$/),
  ]);
});

test('a form whose row has become final in the meantime reports a conflict, and then shows the final value', async () => {
  const page = await open('bookings&edit=1');
  await input(page, 'status').selectOption('confirmed');
  const query = 'mutation { updateBooking(input: { id: 1, status: canceled }) { bookmark } }';
  await page.request.post(`${gateway.url}/graphql`, { data: { query } });

  await press(page, 'Save');
  await press(page, 'Show current values');
  await press(page, 'Use current values');
  await dialog(page).getByText('"canceled" is final.').waitFor();
});

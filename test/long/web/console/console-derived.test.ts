import type { Page } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { parse } from 'yaml';
import { savePicture, useBrowser, type VisitOptions } from '../../../support/browser/browser.js';
import { addFilter, dropdownButton, untilFeed } from '../../../support/browser/console-page.js';
import { type Caller, type GatewayWithTokens, startWithTokens } from '../../../support/callers.js';
import { useCluster, withSettings } from '../../../support/cluster.js';

const spaces = parse(`
teams:
  fields: [{ name: id, type: unsigned }, { name: title, type: string }, { name: city, type: string }]
  rows: [[1, Sales, Oslo], [2, Legal, Rome], [3, Research, Rome]]
members:
  read: { name: { ne: Hidden } }
  write: true
  fields:
    - { name: id, type: unsigned }
    - { name: name, type: string }
    - { name: team_id, type: unsigned, references: teams }
    - { name: boss_id, type: unsigned, is_nullable: true, references: members, inverse: reports, tree: true }
    - { name: pay, type: unsigned, read: { name: { ne: Ann } } }
  derived:
    city: { from: team.city }
    report_count: { count: reports }
  rows: [[1, Ann, 1, null, 90], [2, Hidden, 1, 1, 80], [3, Bob, 2, 2, 70], [4, Cid, 3, 3, 60], [5, Dan, 1, 4, 50], [6, Eve, 2, 5, 40]]
tickets:
  read: { title: { ne: Secret } }
  update: { before: { is_open: { eq: true } } }
  remove: { is_open: { eq: false } }
  write: true
  fields:
    - { name: id, type: unsigned }
    - { name: title, type: string, write: { title: { ne: Fixed } } }
    - { name: is_open, type: boolean }
    - { name: note, type: string, is_nullable: true, read: { is_open: { eq: true } } }
  rows: [[1, Open, true, null], [2, Closed, false, Done], [3, Fixed, true, null], [4, Secret, true, null]]
memos:
  rules: { draft: { state: { eq: draft } } }
  fields:
    - { name: id, type: unsigned }
    - { name: title, type: string }
    - { name: state, type: string }
    - { name: folder, type: string, update: draft }
    - { name: origin, type: string, update: false }
  rows: [[1, Plan, draft, Inbox, Mail], [2, Report, sent, Archive, Fax]]
badges:
  read: true
  write: true
  fields:
    - { name: id, type: unsigned }
    - { name: member_id, type: unsigned, references: members, unique: true, inverse_row: badge }
    - { name: used_at, type: datetime }
  rows: [[1, 4, '2026-10-24T23:30:00Z'], [2, 5, '2026-10-25T01:30:00Z']]
`);
const cluster = useCluster({ names: ['instance001'], adjust: withSettings({ spaces }) });
let gateway: GatewayWithTokens;
let caller: Caller;
beforeAll(async () => {
  gateway = await startWithTokens(cluster(), { WEB_UIS: 'console' });
  caller = await gateway.as({}, 'cluster:read');
});
afterAll(() => gateway.stop());
const visit = useBrowser();

async function open(address: string, options?: VisitOptions): Promise<Page> {
  const token = caller.headers['authorization']?.replace('Bearer ', '');
  const script = `sessionStorage.setItem('employee-gateway.token', '${token}')`;
  return (await visit(`${new URL(caller.url).origin}/#space=${address}`, { ...options, script })).page;
}

const press = (page: Page, name: string) => page.getByRole('button', { name }).first().click();
const untilTexts = (page: Page, selector: string, texts: string) =>
  expect
    .poll(async () => (await page.locator(selector).allTextContents()).join(), { timeout: 30_000 })
    .toBe(texts);
const listNames = (inputs: { getAttribute(name: string): string | null }[]) =>
  inputs.map((input) => input.getAttribute('name'));
const untilNames = (page: Page, names: string) => untilTexts(page, '[data-field=name]', names);

test('labels, derived fields and partly hidden fields are sorted, searched and grouped', async () => {
  const page = await open('members&order=PAY');
  await untilNames(page, 'Ann,Eve,Dan,Cid,Bob');
  await press(page, 'City');
  await untilNames(page, 'Ann,Dan,Bob,Cid,Eve');
  await press(page, 'Team');
  await untilNames(page, 'Bob,Eve,Cid,Ann,Dan');
  await savePicture(page, 'derived-table');
  await page.getByLabel('Search', { exact: true }).fill('legal');
  await untilNames(page, 'Bob,Eve');
  await page.getByLabel('Search', { exact: true }).fill('rome');
  await untilNames(page, 'Bob,Eve,Cid');
  await (await addFilter(page, 'Report count', 'is')).fill('0');
  await untilNames(page, 'Eve');

  await page.goto(`${new URL(caller.url).origin}/#space=members&groups=CITY&measure=sum-PAY`);
  await untilTexts(page, '.groups tbody th', 'Rome,Oslo');
});

test('a reference is sorted by its id if a node refuses the order by its label', async () => {
  const page = await open('members', { intercepts: true });
  const json = { errors: [{ message: 'Outdated', extensions: { code: 'NODE_OUTDATED' } }] };
  await page.route('**/graphql', (route) =>
    route.request().postData()?.includes('"TEAM"') ? route.fulfill({ json }) : route.continue(),
  );
  await press(page, 'Team');
  await page.getByText('References are sorted by their ids').waitFor();
  await untilNames(page, 'Ann,Dan,Bob,Eve,Cid');
});

test('the page of a row has its place in the tree, its derived fields and its single related row', async () => {
  const page = await open('members&row=4', { width: 390, colorScheme: 'dark' });
  await untilTexts(page, '.tree-path li', 'Ann,…,Bob,Cid,2 members below');
  await untilTexts(page, '.row-page dd', '4,Cid,Research,Bob,60,Rome,1,1,2026-10-24 23:30:00');
  await savePicture(page, 'derived-row');
  await caller.post('mutation { updateMember(input: { id: 3, bossId: 1 }) { bookmark } }');
  await untilTexts(page, '.tree-path li', 'Ann,Bob,Cid,2 members below');
  await page.getByRole('link', { name: '2 members below' }).click();
  await untilNames(page, 'Dan,Eve');
  await savePicture(page, 'derived-below');
});

test('a repeated hour leads to its own rows', async () => {
  const page = await open('badges&groups=USED_AT_HOUR', { timezoneId: 'Europe/Berlin' });
  await untilTexts(page, '.groups tbody th', '2026-10-25 01:00,2026-10-25 02:00,2026-10-25 02:00 again');
  await savePicture(page, 'derived-hours');
  await page.getByRole('link', { name: '02:00 again' }).click();
  await untilTexts(page, '[data-field=memberId]', 'Dan');
});

test('a derived column follows other rows, and takes no input', async () => {
  const page = await open('members&order=TEAM_ID&columns=name,pay');
  await dropdownButton(page, 'Columns').click();
  await page.getByRole('checkbox', { name: 'City' }).check();
  await page.keyboard.press('Escape');
  await untilTexts(page, '[data-field=city][aria-readonly=true]', 'Rome,Rome,Rome,Oslo,Oslo');
  await untilFeed(page, 'Live');
  await caller.post('mutation { updateTeam(input: { id: 3, title: "Art", city: "Bern" }) { bookmark } }');
  await untilTexts(page, '[data-field=city]', 'Bern,Rome,Rome,Oslo,Oslo');

  await page.locator('[data-field=city]').first().dblclick();
  await page.getByText('Derived from other fields.').waitFor();
  await press(page, 'Edit Cid');
  await page.locator('dialog [name=pay]').waitFor();
  expect(await page.locator('dialog').textContent()).not.toContain('City');
  await page.keyboard.press('Escape');

  await page.locator('[data-id="4"] [data-field=pay]').click();
  await page.evaluate(`{
    const clipboardData = new DataTransfer();
    clipboardData.setData('text/plain', '65\\tParis');
    document.activeElement.dispatchEvent(new ClipboardEvent('paste', { clipboardData, bubbles: true }));
  }`);
  await untilTexts(page, 'label:has-text("Column") option:checked', 'Pay,Skip');
});

test('a row offers no write that a rule refuses, and a hidden value does not look empty', async () => {
  const page = await open('tickets');
  await untilTexts(page, '.actions button', 'Edit Open,Remove Closed,Edit Fixed');
  await untilTexts(page, '[data-field=note]', '–,hidden,–');
  await untilTexts(page, '[data-field=title][aria-readonly=true]', 'Closed,Fixed');
  await page.locator('[data-id="3"] [data-field=title]').press('x');
  await page
    .getByText('You may change only certain tickets. You may set “title” only in certain tickets.')
    .waitFor();
  await caller.post('mutation { updateTicket(input: { id: 1, isOpen: false }) { bookmark } }');
  await untilTexts(page, '.actions button', 'Remove Open,Remove Closed,Edit Fixed');
});

test('a field is read-only in the rows that fail its update rule, and can be given in a new row', async () => {
  const page = await open('memos');
  await untilTexts(page, '[data-field][aria-readonly=true]:not([data-field=id])', 'Mail,Archive,Fax');
  const untilInputs = (names: readonly string[]) =>
    expect
      .poll(() => page.locator('dialog input[name]:read-write').evaluateAll(listNames), { timeout: 30_000 })
      .toEqual(names);

  await press(page, 'Edit Report');
  await untilInputs(['title', 'state']);
  await page.locator('dialog [name=title]').fill('Summary');
  await page.keyboard.press('Enter');
  await untilTexts(page, '[data-field=title]', 'Plan,Summary');

  await press(page, 'Edit Plan');
  await untilInputs(['title', 'state', 'folder']);
  await page.keyboard.press('Escape');
  await press(page, 'Add memo');
  await untilInputs(['title', 'state', 'folder', 'origin']);
});

const ask = (body: object, headers = caller.headers) =>
  fetch(new URL('/denials.json', caller.url), { method: 'POST', headers, body: JSON.stringify(body) });

test('the denials treat a hidden row as missing, and refuse invalid requests', async () => {
  const response = await ask({ space: 'tickets', ids: ['2', '4', '5'] });
  expect(await response.json()).toEqual({ 2: ['update', 'read note', 'write note'] });

  const refusals = await Promise.all([
    ask({ space: 'tickets', ids: ['x'] }),
    ask({ space: 'tickets', ids: Array.from({ length: 201 }, () => '1') }),
    ask({ space: 'unknown', ids: [] }),
    ask({ space: 'tickets', ids: ['1'] }, {}),
  ]);
  expect(refusals.map(({ status }) => status)).toEqual([400, 400, 403, 401]);
});

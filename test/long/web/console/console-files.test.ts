import { readFile } from 'node:fs/promises';
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { csvOf, upload } from '../../../cluster/import-export/imports.js';
import { savePicture, useBrowser } from '../../../support/browser/browser.js';
import { chooseFromMenu, dialog, openMenuAt } from '../../../support/browser/console-page.js';
import { startWithTokens, type Caller, type GatewayWithTokens } from '../../../support/callers.js';
import { useCluster, withSettings } from '../../../support/cluster.js';
import { fieldsOf } from '../../../support/existing-spaces.js';

/* Out to a spreadsheet and back, on a real node and with a token. */

const fields = fieldsOf('id:unsigned title:string price:decimal due:date?', { title: { unique: true } });
const rows = [
  [1, 'Lamp', '12.5', null],
  [2, '=Löffel', '3.25', null],
  [3, 'Desk', '200', null],
];
const notes = { fields: fieldsOf('id:unsigned text:string rank:integer') };
const spaces = {
  parts: { fields, rows },
  tools: { fields, rows },
  wares: { fields, rows },
  bolts: {
    fields,
    rows: [
      [1, 'Short', '1.250', null],
      [2, 'Long', '3', null],
    ],
  },
  notes,
  orders: {
    fields: fieldsOf('id:unsigned part_id:unsigned amount:unsigned? discount:decimal', {
      part_id: { references: 'parts' },
    }),
  },
  towns: {
    fields: fieldsOf('id:unsigned name:string zip:string note:string?'),
    rows: [[1, 'Wegry', '01581', null]],
  },
  archives: { fields, mutations: false },
};

const cluster = useCluster({ names: ['a1'], adjust: withSettings({ spaces }) });
let gateway: GatewayWithTokens;
let caller: Caller;
beforeAll(async () => {
  gateway = await startWithTokens(cluster(), { WEB_UIS: 'console', REQUEST_TIMEOUT_MS: '30000' });
  caller = await gateway.as({ sub: 'ann' }, 'cluster:read');
  const isServed = async () => (await caller.codesOf('{ archives { totalCount } }')).length === 0;
  await waitFor('the spaces are served', isServed, { timeoutMs: 30_000 });
});
afterAll(() => gateway?.stop());
const open = useBrowser();

async function visit(fragment: string, options: Parameters<typeof open>[1] = {}): Promise<Page> {
  const { page } = await open(caller.url.replace('graphql', fragment), { ...options, forgives: /\b401\b/ });
  await page
    .getByLabel('Access token', { exact: true })
    .fill(caller.headers['authorization']?.replace('Bearer ', '') ?? '');
  await page.keyboard.press('Enter');
  await page.getByTestId('count').getByText(/\d/).waitFor();
  return page;
}

const press = (page: Page, name: string) =>
  dialog(page).getByRole('button', { name, exact: true, disabled: false }).press('Enter');
const untilText = (page: Page, text: string) => page.getByText(text).waitFor();
const stored = async (file: string) =>
  (await fetch(caller.url.replace('graphql', `export/${file}`), { headers: caller.headers })).text();

/** Opens the dialog of the import, and chooses a file in it. */
async function chooseFile(page: Page, name: string, content: string | Buffer): Promise<void> {
  const mimeType = name.endsWith('.csv') ? 'text/csv' : 'text/plain';
  await chooseFromMenu(page, 'Import');
  await dialog(page)
    .getByLabel('A CSV, JSON or .xlsx file')
    .setInputFiles({ name, mimeType, buffer: Buffer.from(content) });
}

test('an export has the filter, the order and the columns of the list, and no token in its URL', async () => {
  const page = await visit('#space=parts&price-lt=100&direction=DESC&columns=title,price');
  await chooseFromMenu(page, 'Export');
  await dialog(page).getByLabel('CSV', { exact: true }).press('ArrowDown');
  await savePicture(page, 'export');
  const [download, request] = await Promise.all([
    page.waitForEvent('download'),
    page.waitForRequest(/\/export\//),
    page.keyboard.press('Enter'),
  ]);
  expect([...new URL(request.url()).searchParams.keys()].join()).toBe(
    'delimiter,decimal,columns,filter,order-by',
  );
  expect(download.suggestedFilename()).toBe('parts.csv');
  expect(await readFile(await download.path(), 'utf8')).toBe(
    `\uFEFFid;title;price\r\n2;'=Löffel;"3,25"\r\n1;Lamp;"12,5"\r\n`,
  );
  await untilText(page, 'Exported parts.csv');
});

test('an import asks what is ambiguous, lists errors by line and column, and updates by a unique field', async () => {
  const page = await visit('#space=tools', { colorScheme: 'dark' });
  const text =
    'Prices\n\nTitle;Price;Due;Remark\nLamp;13,5;03/04/2025;x\nStühle;40;;\nSofa;cheap;;\nDesk;200;;\n';
  await chooseFile(page, 'tools.csv', Buffer.from(text, 'latin1'));
  await dialog(page).getByLabel('Encoding').selectOption('windows-1252');
  await dialog(page).getByLabel('Field for Remark').selectOption({ label: 'Skip' });
  await dialog(page).getByLabel('Order in dates').waitFor();
  await savePicture(page, 'question');
  await dialog(page).getByLabel('Order in dates').selectOption('dmy');
  await press(page, 'Update by title');
  await untilText(page, '4 rows: 1 to add, 1 to update, 1 unchanged. 1 problem.');
  const problem = await dialog(page)
    .getByLabel('Problems', { exact: true })
    .getByRole('cell')
    .allTextContents();
  expect(problem).toEqual(['6', 'Price', expect.stringContaining('"cheap"')]);
  expect(await dialog(page).getByLabel('Preview').innerText()).toMatch(
    /Price \(1 to change\)[^]*update\s+Lamp\s+12\.5 → 13\.5\s+– → 2025-04-03/,
  );
  expect(await stored('tools.csv')).not.toContain('Stühle');
  await dialog(page).getByLabel('Skip the rows with problems').press('Space');
  await savePicture(page, 'checked');
  // The preview has shown this row as unchanged.
  await caller.post('mutation { updateTool(input: { id: 3, price: "222" }) { bookmark } }');
  await press(page, 'Import 2 rows');
  await untilText(page, 'Imported 3 rows: 1 added, 1 updated, 1 unchanged, 1 skipped');
  expect(await stored('tools.csv?columns=title,price,due')).toMatch(
    /\nLamp,13.5,2025-04-03\r\n.*\r\n.*\r\nStühle,40,\r\n$/,
  );
  expect(await stored('tools.csv?columns=title,price')).toContain('Desk,222');
});

test('children before their parents are summed up, by the console and by the route', async () => {
  const text = csvOf('partId,discount', 600, (line) => `${1000 + line},0`);
  const advice =
    '600 lines have the problem of line 2, including lines 5-601. If they refer to another file, import parts first';
  const response = await upload(caller, 'orders.csv', text);
  expect(response).toMatchObject({ problemCount: 600, problemSums: [{ column: 'partId', message: advice }] });
  expect(response.problems).toHaveLength(600);

  const page = await visit('#space=orders');
  await chooseFile(page, 'orders.csv', text);
  await untilText(page, advice);
  await savePicture(page, 'sums');
  const problemRows = dialog(page).getByLabel('Problems', { exact: true }).locator('tbody tr');
  expect(await problemRows.count()).toBe(4);

  await dialog(page).getByLabel('List the first 500 one by one').check();
  await problemRows.nth(499).waitFor();
});

test.each([
  { width: 1440, colorScheme: 'light' },
  { width: 390, colorScheme: 'dark' },
] as const)(
  'a file without a header is mapped once, and the next needs no question ($width px)',
  async (look) => {
    const page = await visit('#space=orders', look);
    await chooseFile(
      page,
      'delivery.txt',
      'Lamp;internal;3;12.5%\nDesk;internal;-;5%\nLamp;internal;#N/A;0%\n',
    );
    await dialog(page).getByLabel('Field for column 1').selectOption({ label: 'Part, by title' });
    await savePicture(page, `mapping-${look.width}`);
    await dialog(page).getByLabel('Field for column 2').selectOption({ label: 'Skip' });
    await dialog(page).getByLabel('Field for column 3').selectOption('amount');
    await dialog(page).getByLabel('Field for column 4').selectOption('discount');
    await dialog(page).getByLabel('Percentages').selectOption('fraction');
    await dialog(page).getByLabel('Cells without a value').selectOption({ label: '- and #N/A' });
    await untilText(page, '3 rows: 3 to add');
    await savePicture(page, `mapped-${look.width}`);
    await press(page, 'Import 3 rows');
    await untilText(page, 'Imported 3 rows');

    await chooseFile(page, 'delivery.txt', 'Desk;internal;7;0.5\n');
    await untilText(page, 'remembered from your import of delivery.txt');
    await press(page, 'Import 1 row');
    await untilText(page, 'Imported 1 row');
    expect(await stored('orders.csv?columns=partId,amount,discount')).toMatch(
      /\n1,3,0.125\r\n3,,0.05\r\n1,,0.00\r\n3,7,0.5\r\n$/,
    );
  },
);

test.each([
  { width: 1440, colorScheme: 'dark' },
  { width: 390, colorScheme: 'light' },
] as const)(
  'an unrelated file with as many columns is told whose mapping it got, and can discard it ($width px)',
  async (look) => {
    const page = await visit('#space=orders', look);
    const fieldFor = (column: number) => dialog(page).getByLabel(`Field for column ${column}`);
    await chooseFile(page, 'march.csv', '1,2\n');
    await fieldFor(1).selectOption('partId');
    await fieldFor(2).selectOption('discount');
    await press(page, 'Import 1 row');
    await untilText(page, 'Imported 1 row');

    await chooseFile(page, 'returns.csv', '3,1\n2,1\n');
    await untilText(page, '2 rows: 2 to add');
    const notice = dialog(page).getByRole('alert');
    expect(await notice.innerText()).toMatch(/your import of march\.csv.*only the number of columns/);
    await savePicture(page, `remembered-${look.width}`);

    // The answer about the first line confirms no field, so the notice stays.
    await dialog(page).getByLabel('The first line is a header').check();
    await untilText(page, '1 row: 1 to add');
    expect(await notice.count()).toBe(1);

    await press(page, 'Discard mapping');
    await dialog(page).getByLabel('Problems', { exact: true }).waitFor();
    expect(await notice.count()).toBe(0);
    expect([await fieldFor(1).inputValue(), await fieldFor(2).inputValue()]).toEqual(['', '']);
    expect(await page.locator(':focus').getAttribute('aria-label')).toBe('Field for column 1');
    await savePicture(page, `discarded-${look.width}`);

    await fieldFor(1).selectOption('discount');
    await fieldFor(2).selectOption('partId');
    await press(page, 'Import 2 rows');
    await untilText(page, 'Imported 2 rows');
    expect(await stored('orders.csv?columns=partId,discount')).toMatch(/\n1,2\r\n1,3\r\n1,2\r\n$/);
  },
);

test('only the user says whether a first line of words is a header', async () => {
  const page = await visit('#space=towns');
  await chooseFile(page, 'towns.csv', 'Oslo\nRome\n');
  await dialog(page).getByLabel('Field for Oslo').selectOption('name');
  await untilText(page, 'can be a header or a row');
  await dialog(page).locator('input:indeterminate').waitFor();
});

test('an encoding and a lost zero are questions, and a guessed NULL can be corrected', async () => {
  const page = await visit('#space=towns');
  const buffer = Buffer.from('id,name,zip,note\n1,W\xEAgry,1581,NULL\n', 'latin1');
  await chooseFile(page, 'towns.csv', buffer);
  await untilText(page, 'The text is not UTF-8');
  await savePicture(page, 'warning');
  await dialog(page).getByLabel('Encoding').selectOption('windows-1250');
  await dialog(page).getByLabel('Cells without a value').selectOption({ label: 'Only empty cells' });
  await press(page, 'Update by id');
  await dialog(page).getByLabel('Values that a spreadsheet has changed').selectOption('keep');
  await press(page, 'Import 1 row');
  await untilText(page, 'Imported 1 row');
  expect(await stored('towns.csv')).toMatch(/\n1,Węgry,01581,"?NULL/);
});

test('a block that is pasted on a cell updates the rows from there on; one with ids asks first', async () => {
  const page = await visit('#space=wares&direction=DESC');
  await page.context().grantPermissions(['clipboard-write']);
  async function paste(text: string): Promise<void> {
    await page.evaluate(`navigator.clipboard.writeText(${JSON.stringify(text)})`);
    await page.locator('[data-id="2"] [data-field=price]').press('ControlOrMeta+V');
  }
  const rowsChoice = dialog(page).getByRole('combobox', { name: /^Rows/ });
  await paste('1\n2\n3');
  await untilText(page, 'more lines than the page has rows');
  await rowsChoice.selectOption('Add all rows');
  await untilText(page, 'change stored rows with the choice "Rows" above');
  await rowsChoice.selectOption('Overwrite cells, starting at the current cell');
  await dialog(page).getByLabel('Rows from a spreadsheet').fill('2.49\n2.59\n');
  await untilText(page, '0 to add, 2 to update');
  await savePicture(page, 'in-place');
  await press(page, 'Import 2 rows');
  await untilText(page, 'Imported 2 rows');
  await paste('3\tDesk\t4.49\t');
  await untilText(page, 'Update the stored rows that have the same id?');
  expect(await dialog(page).innerText()).not.toMatch(/problem/i);
  await savePicture(page, 'update-question');
  await press(page, 'Update by id');
  await press(page, 'Import 1 row');
  await untilText(page, 'Imported 1 row');
  expect(await stored('wares.csv?columns=price')).toBe('price\r\n2.59\r\n2.49\r\n4.49\r\n');
});

test.each([
  { width: 1280, colorScheme: 'light' },
  { width: 390, colorScheme: 'dark' },
] as const)('a long paste has its question and buttons in view ($width px)', async (look) => {
  const page = await visit('#space=parts', look);
  async function bottomOf(name: string): Promise<number> {
    const box = await dialog(page).getByRole('button', { name }).boundingBox();
    return box === null ? NaN : box.y + box.height;
  }
  await chooseFromMenu(page, 'Paste');
  await dialog(page).getByLabel('Rows from a spreadsheet').fill('1\tLamp\t5\t\n'.repeat(30));
  expect(await bottomOf('Update by id')).toBeLessThan(780);
  expect.soft(await dialog(page).getByRole('combobox', { name: /^Rows/ }).inputValue()).toBe('Choose…');
  await savePicture(page, `long-question-${look.width}`);
  await press(page, 'Update by id');
  await dialog(page).getByLabel('Skip the rows with problems').waitFor();
  expect(await page.locator(':focus').textContent()).toBe('Import 1 row');
  expect(await bottomOf('Import')).toBeLessThan(780);
});

test('a copied 1.250 pastes back without a question, unlike the same text of another program', async () => {
  const page = await visit('#space=bolts');
  const price = (id: number) => page.locator(`[data-id="${id}"] [data-field=price]`);
  await price(1).press('ControlOrMeta+C');
  await price(2).press('ControlOrMeta+V');
  expect(await dialog(page).getByRole('status').getByText(/\d/).innerText()).toContain('1 to update');
  await press(page, 'Import 1 row');
  await untilText(page, 'Imported 1 row');
  expect(await stored('bolts.csv?columns=price')).toBe('price\r\n1.250\r\n1.250\r\n');

  await price(1).press('Space');
  await price(1).press('ControlOrMeta+C');
  await chooseFromMenu(page, 'Paste');
  await dialog(page).getByLabel('Rows from a spreadsheet').press('ControlOrMeta+V');
  await untilText(page, 'Update the stored rows');
  await press(page, 'Cancel');

  await page.context().grantPermissions(['clipboard-write']);
  await page.evaluate(`navigator.clipboard.writeText('1.250')`);
  await price(2).press('ControlOrMeta+V');
  await dialog(page).getByLabel('Decimal sign').waitFor();
});

/** The first import is applied, but its response is lost. */
const losesResponse = `{
  const send = window.fetch;
  let isLost = false;
  window.fetch = async (url, init) => {
    const response = await send(url, init);
    if (isLost || !/import\\//.test(url) || /dry-run/.test(url)) return response;
    isLost = true;
    await response.text();
    throw new TypeError('Failed to fetch');
  };
}`;

test('pasted rows get the columns of the table, and a retry doubles none', async () => {
  const page = await visit('#space=notes', { width: 390, script: losesResponse });
  await page.context().grantPermissions(['clipboard-write']);
  await page.evaluate(`navigator.clipboard.writeText('<b>one</b>\\t1\\tx\\ntwo, three\\t2\\ty\\n')`);
  await page.locator('#records-title').press('ControlOrMeta+V');
  await dialog(page).getByLabel('Column 1').selectOption('text');
  await dialog(page).getByLabel('Column 2').selectOption('rank');
  await dialog(page).getByLabel('Column 3').selectOption({ label: 'Skip' });
  await untilText(page, '2 rows: 2 to add, 0 to update.');
  await savePicture(page, 'pasted');
  await dialog(page).getByLabel('Rows from a spreadsheet').fill('<b>one</b>\t1\ntwo, three\t2\nfour\t4');
  await press(page, 'Import 3 rows');
  await untilText(page, 'The connection to the gateway was lost');
  await savePicture(page, 'lost');
  await press(page, 'Continue');
  await untilText(page, 'Imported 3 rows');
  expect(await stored('notes.csv?columns=text,rank')).toBe(
    'text,rank\r\n<b>one</b>,1\r\n"two, three",2\r\nfour,4\r\n',
  );
});

test('a space without mutations can only be exported', async () => {
  const page = await visit('#space=archives');
  await openMenuAt(page, 'Export');
  expect(await page.getByRole('button', { name: /^(Export|Import|Paste)$/ }).allTextContents()).toEqual([
    'Export',
  ]);
});

import { once } from 'node:events';
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { savePicture, useBrowser, type VisitOptions } from '../../../support/browser/browser.js';
import { chooseSpace, dropdownButton, untilFeed } from '../../../support/browser/console-page.js';
import { useCluster } from '../../../support/cluster.js';
import { type TestGateway, startGateway } from '../../../support/gateway.js';

/* A space of 15 fields with long texts, as a table that is edited like a spreadsheet. */

const id = { name: 'id', type: 'unsigned' };
const optional = (name: string, type: string, rest = {}) => ({ name, type, is_nullable: true, ...rest });
const cluster = useCluster({
  names: ['solo'],
  adjust(config) {
    Object.assign(Object(config).roles_cfg['roles.records'].spaces, {
      makers: {
        fields: [id, { name: 'title', type: 'string' }],
        rows: [
          [1, 'Acme'],
          [2, 'Bolt'],
        ],
      },
      parts: {
        fields: [
          id,
          { name: 'title', type: 'string', unique: true },
          { name: 'price', type: 'unsigned', max: 9000, index: true },
          { name: 'state', type: 'string', values: ['in-progress', 'done'] },
          optional('note', 'string', { multiline: true }),
          optional('maker_id', 'unsigned', { references: 'makers' }),
          optional('is_sold', 'boolean'),
          optional('due', 'date'),
          ...['street', 'city', 'region', 'country', 'phone', 'email', 'site'].map((name) =>
            optional(name, 'string'),
          ),
        ],
      },
    });
  },
});
const visit = useBrowser();
let gateway: TestGateway;
beforeAll(async () => {
  gateway = await startGateway(cluster());
});
afterAll(() => gateway.stop());

const note = `First line\n${'A long text that goes on. '.repeat(12)}The end`;
/** A row on the clipboard. */
const line = (row: number) => `${row}\tPart ${row}\tin-progress\t"${note}"\t1\t\t'=1+1`;
const write = (chunk: string) =>
  cluster().evaluate('solo', `local parts = box.space.parts box.atomic(function() ${chunk} end)`);
beforeEach(() =>
  write(`for _, row in ipairs(parts:select()) do parts:delete(row[1]) end
    for id = 1, 120 do
      parts:insert({id, 'Part ' .. id, id, 'in-progress', ${JSON.stringify(note)}, 1, true, box.NULL,
        'Avenida Brigadeiro Faria Lima, 2170, Bloco B', 'São José dos Campos', 'SP', 'Brazil', '+55 12 3923-5555', 'luis@example.com', '=1+1'})
    end`),
);

const poll = <Value>(read: () => Promise<Value>) => expect.poll(read, { timeout: 120_000, interval: 200 });
/** The stored values of the first rows. */
async function stored(field: string, count: number): Promise<unknown[]> {
  const data = await gateway.ask(`{ parts(first: ${count}) { nodes { value: ${field} } } }`);
  return Object(data).parts.nodes.map(({ value }: { value: unknown }) => value);
}
async function open(address = '', options: VisitOptions = {}): Promise<Page> {
  const { page } = await visit(`${gateway.url}/#space=parts${address}`, options);
  await untilFeed(page, 'Live');
  return page;
}
const cell = (page: Page, row: number, field: string) =>
  page.locator(`[data-id="${row}"] [data-field=${field}]`);
const button = (page: Page, name: string) => page.getByRole('button', { name, exact: true });
const ids = async (page: Page) => (await page.locator('[data-field=id]').allTextContents()).map(Number);
const range = (first: number, last: number) =>
  Array.from({ length: last - first + 1 }, (_, at) => first + at);
const press = async (page: Page, ...keys: readonly string[]) => {
  for (const key of keys) await page.keyboard.press(key);
};

/** True if both ends of the element are on the screen, and below no other element. */
const isUncovered = (page: Page, selector: string) =>
  page.evaluate<boolean>(`{
    const element = document.querySelector('${selector}');
    const { left, right, top } = element.getBoundingClientRect();
    [left + 2, right - 2].every((x) => element.contains(document.elementFromPoint(x, top + 9)));
  }`);

/** Holds the requests back until the returned function is called. */
async function holdRequests(page: Page): Promise<() => void> {
  const hold = new AbortController();
  const released = once(hold.signal, 'abort');
  await page.route('**/graphql', (route) => released.then(() => route.continue()));
  return () => hold.abort();
}

describe('the layout', () => {
  test.each([
    [1920, 'light'],
    [1280, 'dark'],
  ] as const)('at %s px has a line per row, with actions and pages in view', async (width, colorScheme) => {
    const page = await open('', { width, colorScheme });
    const row = await page.locator('tbody tr').first().boundingBox();
    expect(row?.height).toBeLessThan(40);
    expect(row?.y).toBeLessThan(260);
    for (const name of ['Remove Part 1', 'Next']) {
      const {
        x = NaN,
        y = NaN,
        width: wide = 0,
        height = 0,
      } = (await button(page, name).boundingBox()) ?? {};
      expect([x + wide <= width, y + height <= 800]).toEqual([true, true]);
    }
    await cell(page, 2, 'state').click();
    await press(page, 'ArrowRight');
    expect(await cell(page, 2, 'note').getAttribute('title')).toBe(note);
  });

  test.each([
    [390, 844],
    [360, 640],
  ])('of a phone with %s x %s px has five rows on the first screen', async (width, height) => {
    const page = await open('&order=PRICE', { width, height });
    const fifth = await cell(page, 5, 'title').boundingBox();
    expect((fifth?.y ?? NaN) + (fifth?.height ?? NaN)).toBeLessThan(height);
    expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(width);
    await cell(page, 2, 'id').getByRole('link').click();
    expect(page.url()).toContain('row=2');
  });

  test.each([1280, 390])('at %s px keeps the label in view, and never over the focus', async (width) => {
    const page = await open('', { width });
    await cell(page, 2, 'title').click();
    for (const key of ['End', ...range(1, 14).map(() => 'ArrowLeft')]) {
      await press(page, key);
      expect([await isUncovered(page, ':focus'), await isUncovered(page, '[data-id="2"] th')]).toEqual([
        true,
        true,
      ]);
    }
  });
});

test('a second tap edits a cell, and Enter accepts the only suggestion', async () => {
  const page = await open();
  const maker = cell(page, 3, 'makerId');
  await maker.click();
  await maker.click();
  expect(await page.locator('.editor').count()).toBe(0);
  await maker.dispatchEvent('pointerdown', { pointerType: 'touch' });
  await maker.dispatchEvent('click');
  await maker.getByRole('combobox').fill('Bol');
  await poll(() => page.getByRole('listbox').getByRole('option').allTextContents()).toEqual(['2 · Bolt ']);
  await press(page, 'Enter');
  expect(await maker.getByRole('combobox').inputValue()).toBe('2 · Bolt');
  await press(page, 'Enter');
  await poll(async () => (await stored('makerId', 3))[2]).toBe('2');
});

test('values that are typed beyond the end of a page do not overwrite its last row', async () => {
  const page = await open();
  await cell(page, 49, 'price').click();
  await page.keyboard.type('149\n150\n151\n152\n');
  await page.getByText('Last cell').waitFor();
  await savePicture(page, 'table-edge');
  await press(page, 'F2', 'End', '7', 'Enter');
  await poll(async () => (await stored('price', 51)).slice(48)).toEqual([149, 1507, 51]);
});

test('the chosen columns are in the address, and are remembered for their space', async () => {
  const page = await open();
  const titles = () => page.locator('thead [aria-sort]').allTextContents();
  await dropdownButton(page, 'Columns').press('Enter');
  await button(page, 'None').click();
  await page.getByRole('group', { name: 'Columns' }).getByText('Price').click();
  await poll(titles).toEqual(['Id↑', 'Price']);
  expect(decodeURIComponent(page.url())).toContain('columns=id,price');
  await savePicture(page, 'table-columns');
  await chooseSpace(page, 'Makers');
  await poll(titles).toEqual(['Id↑', 'Title']);
  await chooseSpace(page, 'Parts');
  await poll(titles).toEqual(['Id↑', 'Price']);
  await dropdownButton(page, 'Columns').click();
  await button(page, 'All').click();
  await poll(titles).toHaveLength(15);
});

test('pages have numbers and a size, and an address with a cursor still works', async () => {
  const page = await open('&columns=id');
  await button(page, 'Page 3').click();
  await poll(() => ids(page)).toEqual(range(101, 120));
  await page.getByLabel('Page size').selectOption('10');
  await poll(() => ids(page)).toEqual(range(101, 110));
  await page.getByLabel('Go to page').fill('4');
  await press(page, 'Enter');
  await poll(() => ids(page)).toEqual(range(31, 40));

  const data = await gateway.ask('{ parts(first: 5) { pageInfo { endCursor } } }');
  await page.goto(`${gateway.url}/#space=parts&size=10&after=${Object(data).parts.pageInfo.endCursor}`);
  await poll(() => ids(page)).toEqual(range(6, 15));
  await button(page, 'Next').click();
  await poll(() => ids(page)).toEqual(range(16, 25));
});

describe('cells', () => {
  test('take 30 prices without waiting, and keep their places in a list that is ordered by them', async () => {
    const page = await open('&order=PRICE&columns=title,price', { intercepts: true });
    const release = await holdRequests(page);
    const typed = (prices: readonly number[]) => page.keyboard.type(`${prices.join('\n')}\n`);
    await cell(page, 1, 'price').click();
    await typed(range(1001, 1015));
    release();
    await write(`parts:update(100, {{'=', 3, 0}})`);
    await typed(range(1016, 1030));
    await poll(() => stored('price', 31)).toEqual([...range(1001, 1030), 31]);
    await poll(() => page.locator('[data-state]').count()).toBe(0);
    expect((await page.locator('[data-field=price]').allTextContents()).slice(0, 30).map(Number)).toEqual(
      range(1001, 1030),
    );
    await cell(page, 31, 'price').and(page.locator(':focus')).waitFor();
    await savePicture(page, 'table-held');
    await button(page, 'Sort rows again').click();
    await poll(async () => (await ids(page)).slice(0, 2)).toEqual([100, 31]);
  });

  test('of each kind are edited with the keyboard; Escape changes nothing', async () => {
    const page = await open();
    await cell(page, 1, 'title').click();
    await page.keyboard.type('Wrong');
    await press(page, 'Escape', 'Enter', 'b', 'Tab', 'ArrowRight', 'd', 'Tab', 'a', 'Shift+Enter', 'b');
    await savePicture(page, 'table-lines');
    await press(page, 'Tab');
    await page.keyboard.type('Bolt');
    await savePicture(page, 'table-reference');
    await press(page, 'Tab', 'n', 'Tab');
    await page.keyboard.type('2028-02-29');
    await press(page, 'Tab', 'Delete', 'Enter');
    await poll(() => stored('street', 1)).toEqual([null]);
    const data = await gateway.ask('{ part(id: 1) { title price state note makerId isSold due } }');
    expect(Object(data).part).toEqual({
      title: 'Part 1b',
      price: 1,
      state: 'done',
      note: 'a\nb',
      makerId: '2',
      isSold: false,
      due: '2028-02-29',
    });
  });

  test('that are corrected before the first reply have no conflict with themselves', async () => {
    const page = await open('&columns=price', { intercepts: true });
    const release = await holdRequests(page);
    await cell(page, 1, 'price').click();
    await press(page, '5', 'Enter', 'ArrowUp', '6', 'Enter', '7', 'Enter');
    release();
    await poll(() => stored('price', 2)).toEqual([6, 7]);
  });

  test('keep a refused text with its error, also on another page and after a reload', async () => {
    const page = await open('&columns=title,price,note', { forgives: /400/ });
    await cell(page, 1, 'price').click();
    await page.keyboard.type('abc\n9001\n33\n');
    await cell(page, 1, 'price').getByText('Must be an integer.').waitFor();
    await cell(page, 2, 'price').getByText('to 9000').waitFor();
    await poll(() => stored('price', 3)).toEqual([1, 2, 33]);
    await page.locator('[data-state=saving]').waitFor({ state: 'detached' });
    await savePicture(page, 'table-errors');
    expect((await cell(page, 2, 'price').boundingBox())?.height).toBeLessThan(40);
    expect(await page.locator('.list-message.failed').innerText()).toMatch(/^Price of Part 2: .* to 9000/);
    await cell(page, 1, 'price').click();
    expect(await isUncovered(page, ':focus .cell-problem')).toBe(true);
    await button(page, 'Next').click();
    await page.getByText('Price of part 1, “abc”: Must be an integer.').waitFor();
    await chooseSpace(page, 'Makers');
    await savePicture(page, 'table-left');
    await page.getByText('2 cells not saved in').getByRole('link', { name: 'Parts' }).click();
    await page.reload();
    await cell(page, 1, 'price').getByText('abc').waitFor();
    await button(page, '2 cells not saved').press('Enter');
    await press(page, 'Escape', 'ArrowDown', 'Enter', '9', 'Enter');
    await poll(() => stored('price', 2)).toEqual([1, 9]);
    await poll(() => page.locator('[data-state]').count()).toBe(0);
  });

  test.each([
    { width: 1280, colorScheme: 'light' },
    { width: 390, colorScheme: 'dark' },
  ] as const)('that a reload has kept are saved at once, except conflicts ($width px)', async (look) => {
    const page = await open('&columns=price', { ...look, intercepts: true });
    let isHeld = true;
    await page.route('**/graphql', (route) =>
      isHeld && route.request().postData()?.includes('mutation') ? undefined : route.continue(),
    );
    page.on('dialog', (question) => void question.accept());
    await cell(page, 1, 'price').click();
    await page.keyboard.type('11\n12\n13\n14\n');
    expect.soft(await page.getByTestId('pending').innerText()).toContain('Saving 4 cells…');
    await write(`parts:update(1, {{'=', 3, 11}}) parts:update(2, {{'=', 3, 77}})`);
    await page.evaluate(`location.hash += '&id-lt=4'`);
    await page.reload();
    isHeld = false;
    await cell(page, 3, 'price').getByText('Not saved yet.').waitFor();
    expect(await cell(page, 1, 'price').textContent()).toBe('11');
    await savePicture(page, `table-kept-${look.width}`);
    await button(page, 'Save all').press('Enter');
    await poll(() => stored('price', 4)).toEqual([11, 77, 13, 14]);
    await cell(page, 2, 'price').and(page.locator(':focus')).waitFor();
    await page.goto(page.url().replace('&id-lt=4', ''));
    await page.reload();
    await cell(page, 2, 'price').getByText('Changed in the meantime to: 77').waitFor();
    expect(await button(page, 'Save all').count()).toBe(0);
  });

  test('do not overwrite what has changed while the user typed, until that was shown', async () => {
    const page = await open('&columns=title,price', { colorScheme: 'dark' });
    await cell(page, 1, 'price').click();
    await page.keyboard.type('4');
    await write(`parts:update(1, {{'=', 2, 'Theirs'}, {'=', 3, 77}})`);
    await cell(page, 1, 'title').getByText('Theirs').waitFor();
    await page.keyboard.type('2\n');
    await cell(page, 1, 'price').getByText('Changed in the meantime to: 77').waitFor();
    await savePicture(page, 'table-conflict');
    await press(page, 'ArrowUp', 'Enter', 'Enter');
    await poll(() => stored('price', 1)).toEqual([42]);
  });
});

test('a double click edits a reference, and its arrow or Alt-Enter follows it', async () => {
  const page = await open('&columns=title,makerId');
  await cell(page, 1, 'makerId')
    .getByText('Acme')
    .dblclick({ position: { x: 35, y: 8 } });
  await page.keyboard.type('Bolt');
  await press(page, 'Tab');
  await poll(() => stored('makerId', 2)).toEqual(['2', '1']);
  await page.getByRole('link', { name: 'Go to Bolt' }).click();
  await page.waitForURL(/space=makers&row=2$/);
  await page.goBack();
  await cell(page, 2, 'makerId').press('Alt+Enter');
  await page.waitForURL(/space=makers&row=1$/);
});

test('a date is typed into a cell, or pasted into a form, as in an imported file', async () => {
  const page = await open('&columns=title,due');
  await cell(page, 1, 'due').click();
  await page.keyboard.type('24.3.2025\n03/04/2025\n');
  await cell(page, 2, 'due').getByText('enter 3 Apr 2025 or 4 Mar 2025').waitFor();

  await page.context().grantPermissions(['clipboard-read', 'clipboard-write']);
  await button(page, 'Edit Part 3').click();
  const input = page.locator('dialog [name=due]');
  for (const text of ['March 25th, 2025', '03/04/2025']) {
    await page.evaluate(`navigator.clipboard.writeText('${text}')`);
    await input.press('Control+v');
  }
  expect(await page.evaluate('document.activeElement.validationMessage')).toContain('two meanings');
  expect(await input.inputValue()).toBe('2025-03-25');
  await button(page, 'Save').click();
  await poll(() => stored('due', 3)).toEqual(['2025-03-24', null, '2025-03-25']);
});

const untilUndoSays = (page: Page, text: string) => page.getByTestId('undo').getByText(text).waitFor();

describe('Ctrl-Z', () => {
  test('takes back one cell after the other, also cells that are still being saved or were refused', async () => {
    const page = await open('&columns=title,price', { intercepts: true });
    const release = await holdRequests(page);
    await cell(page, 1, 'price').click();
    await page.keyboard.type('11\n12\nabc\n');
    await press(page, 'Control+z', 'Meta+z');
    release();
    await untilUndoSays(page, 'Undone: Price of Part 2, from “12” back to “2”.');
    expect(await stored('price', 3)).toEqual([11, 2, 3]);
    expect(await page.locator('[data-state]').count()).toBe(0);

    await press(page, 'Enter', '7', 'Control+z');
    expect(await page.locator('.editor input').inputValue()).toBe('4');
    await press(page, 'Escape');
    await button(page, 'Undo').click();
    await untilUndoSays(page, 'from “11” back to “1”');
    await cell(page, 1, 'price').and(page.locator(':focus')).getByText('1', { exact: true }).waitFor();
    await press(page, 'Control+z');
    await untilUndoSays(page, 'Nothing to undo.');
  });

  test('stops at a dialog, at a removed row, and at a cell that another user has changed', async () => {
    const page = await open('&columns=title,price');
    await cell(page, 1, 'price').click();
    await page.keyboard.type('11\n12\n13\n');
    await poll(() => stored('price', 3)).toEqual([11, 12, 13]);
    await button(page, 'Edit Part 4').click();
    await page.locator('dialog [name=price]').fill('14');
    await press(page, 'Enter');
    await page.locator('dialog').waitFor({ state: 'detached' });
    await write(`parts:update(1, {{'=', 2, 'Theirs'}}) parts:update(2, {{'=', 3, 77}}) parts:delete(3)`);

    for (const message of [
      'A change by a form, a paste or an import cannot be undone.',
      'Price of Part 3 was not undone. This part no longer exists.',
      'Price of Part 2 was not undone. It was changed again after you saved it.',
      'Undone: Price of Theirs',
    ]) {
      await press(page, 'Control+z');
      await untilUndoSays(page, message);
    }
    expect(await stored('price', 3)).toEqual([1, 77, 14]);
  });
});

describe('selected rows', () => {
  test('get a value in one write: all of them, or none', async () => {
    const page = await open('&columns=title,price');
    await cell(page, 1, 'price').click();
    await press(page, 'Shift+ArrowDown', 'Shift+ArrowDown');
    await button(page, 'Set a field for 3').press('Enter');
    await page.locator('dialog [name=price]').fill('50');
    await write(`parts:update(2, {{'=', 3, 77}})`);
    await press(page, 'Enter');
    await page.getByText('Nothing was changed. Part 2: This part was changed in the meantime.').waitFor();
    await page.getByText('Replaces: 1, 77, 3').waitFor();
    await savePicture(page, 'table-set');
    expect(await stored('price', 3)).toEqual([1, 77, 3]);
    await press(page, 'Enter');
    await page.getByText('Price was set for 3 parts').waitFor();
    expect(await stored('price', 4)).toEqual([50, 50, 50, 4]);
  });

  test('are saved one by one on request, if the gateway refuses their common write', async () => {
    const page = await open('&size=10&columns=price', { intercepts: true });
    const errors = [{ message: 'Refused', extensions: { code: 'SEVERAL_SHARDS' } }];
    await page.route('**/graphql', (route) =>
      route.request().postData()?.includes('UpdateParts')
        ? route.fulfill({ json: { errors } })
        : route.continue(),
    );
    await page.getByLabel('Select all on this page').check();
    await button(page, 'Set a field for 10').click();
    await page.locator('dialog select').selectOption('state');
    await page.locator('dialog [name=state]').selectOption('done');
    await button(page, 'Save').click();
    await page.getByText('Nothing was changed. These rows are on several shards').waitFor();
    await button(page, 'Save one by one').click();
    await poll(() => stored('state', 11)).toEqual([...range(1, 10).map(() => 'done'), 'in_progress']);
  });

  test('are copied as whole values with tabs, as are marked rows and a single cell', async () => {
    const page = await open('&columns=title,state,note,makerId,due,site');
    await page.context().grantPermissions(['clipboard-read']);
    const copied = async () => {
      await press(page, 'Control+c');
      return page.evaluate('navigator.clipboard.readText()');
    };
    await cell(page, 2, 'state').click();
    expect(await copied()).toBe('in-progress');
    await press(page, 'Space', 'ArrowDown', 'ArrowDown', 'Space');
    expect(await copied()).toBe(`${line(2)}\n${line(4)}`);
    await cell(page, 5, 'title').hover({ position: { x: 12, y: 12 } });
    await page.mouse.down();
    await cell(page, 6, 'site').hover();
    await page.mouse.up();
    expect(await copied()).toBe(`${line(5)}\n${line(6)}`);
  });
});

import { EventEmitter, once } from 'node:events';
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, beforeEach, expect, test, vi } from 'vitest';
import { parse } from 'yaml';
import { savePicture, useBrowser, type VisitOptions } from '../../../support/browser/browser.js';
import { untilFeed } from '../../../support/browser/console-page.js';
import { useCluster, withSettings } from '../../../support/cluster.js';
import { Dice } from '../../../support/dice.js';
import { type TestGateway, startGateway } from '../../../support/gateway.js';
import { seed } from '../../../support/setup/seed.js';

/* Whatever a tab of the console shows under "Live" equals a fresh query. */

const spaces = parse(`
teams:
  fields: [{ name: id, type: unsigned }, { name: title, type: string }]
  rows: [[1, Red], [2, Green], [3, Blue]]
members:
  fields:
    - { name: id, type: unsigned }
    - { name: name, type: string }
    - { name: status, type: string, values: [ACTIVE, LEFT] }
    - { name: pay, type: unsigned }
    - { name: bonus, type: unsigned }
    - { name: team_id, type: unsigned, references: teams }
  derived:
    total: { add: [pay, bonus] }
    team_title: { from: team.title }
seats:
  key: [room, place]
  fields: [{ name: room, type: string }, { name: place, type: unsigned }, { name: price, type: unsigned }]
  rows: [[A, 1, 10], [A, 2, 10]]
`);
const cluster = useCluster({ names: ['solo'], adjust: withSettings({ spaces }) });
let gateway: TestGateway;
beforeAll(async () => {
  gateway = await startGateway(cluster(), { RATE_LIMIT: '0' });
});
afterAll(() => gateway.stop());
const visit = useBrowser();

/** A transaction of another program. */
const write = (chunk: string) =>
  cluster().evaluate(
    'solo',
    `local members, teams = box.space.members, box.space.teams box.atomic(function() ${chunk} end)`,
  );
const memberCount = 14;
beforeEach(() =>
  write(`for _, row in ipairs(members:select()) do members:delete(row[1]) end
    for id = 1, ${memberCount} do
      members:insert({id, 'M' .. id, id % 4 == 0 and 'LEFT' or 'ACTIVE', id * 10, 1, id % 3 + 1})
    end`),
);

/** A view of the console, and the arguments of the query that it must equal. */
interface View {
  readonly address: string;
  readonly listArguments: string;
  readonly isGrouped?: boolean;
}

const active: View = { address: 'status-eq=ACTIVE', listArguments: 'filter: { status: { eq: ACTIVE } }' };
const groups: View = {
  address: 'groups=STATUS&measure=sum-TOTAL&rank=value',
  listArguments: '',
  isGrouped: true,
};
const views: readonly View[] = [
  active,
  groups,
  { address: 'order=PAY&direction=DESC', listArguments: 'orderBy: { field: PAY, direction: DESC }' },
  { address: 'page=2&order=TOTAL', listArguments: 'offset: 10, orderBy: { field: TOTAL }' },
  {
    address: 'total-gte=50&order=TEAM_TITLE',
    listArguments: 'filter: { total: { gte: 50 } }, orderBy: { field: TEAM_TITLE }',
  },
  { ...groups, address: `${groups.address}&pay-gte=50`, listArguments: 'filter: { pay: { gte: 50 } }' },
];

const buildUrl = ({ address }: View) => `${gateway.url}/#space=members&size=10&${address}`;

async function open(view: View, options?: VisitOptions): Promise<Page> {
  const { page } = await visit(buildUrl(view), options);
  await untilFeed(page, 'Live');
  return page;
}

/** What a page shows. Each row and each group is one line of its values. */
interface Screen {
  readonly feed: string;
  readonly count: string;
  readonly rows: readonly string[];
  /** The rows that have left the page, but keep their places. */
  readonly departed: readonly string[];
  readonly groups: readonly string[];
  readonly offersSorting: boolean;
  readonly isBusy: boolean;
}

/** Runs in the page. A row that is struck through as gone claims no values. */
const readScreen = `{
  const readLines = (rows, cells) => [...document.querySelectorAll(rows)].map((row) =>
    [...row.querySelectorAll(cells)].map((cell) => cell.textContent).join(' '));
  ({
    feed: document.querySelector('[data-testid=feed]')?.textContent,
    count: document.querySelector('[data-testid=count]')?.textContent,
    rows: readLines('.records tbody tr:not(.left)', '.value'),
    departed: readLines('.records tbody tr.left:not([data-mark=gone])', '.value'),
    groups: readLines('.groups tbody tr, .groups tfoot tr', 'th, .number:nth-child(-n + 4)'),
    offersSorting: document.body.textContent.includes('Sort rows again'),
    isBusy: document.querySelector('[aria-busy=true], [data-state]') !== null,
  })
}`;

/** Joins the values of a result in the order of the query. */
const toLine = (value: unknown): string =>
  typeof value === 'object' && value !== null ? Object.values(value).map(toLine).join(' ') : String(value);

async function queryFresh({ listArguments }: View) {
  const nodes = 'nodes { id name status pay bonus team { title } total teamTitle }';
  const totals = 'sum { total } count';
  const { page, all } = Object(
    await gateway.ask(`{
      page: members(first: 10, ${listArguments}) {
        totalCount ${nodes} groups(by: [STATUS]) { by { status } ${totals} } totals: groups { ${totals} }
      }
      all: members(first: 200) { ${nodes} }
    }`),
  );
  const toLines = (items: readonly unknown[]) => items.map(toLine);
  return {
    count: `${page.totalCount} ${page.totalCount === 1 ? 'member' : 'members'}`,
    rows: toLines(page.nodes),
    allRows: toLines(all.nodes),
    groups: [...toLines(page.groups), `All ${toLine(page.totals).replace('null', '–')}`],
  };
}

/** Waits until the page equals a fresh query. Resolves to the ids of the rows of its page. */
function untilFresh(page: Page, view: View, story = ''): Promise<readonly string[]> {
  return vi.waitFor(
    async () => {
      const screen = await page.evaluate<Screen>(readScreen);
      const fresh = await queryFresh(view);
      expect(screen, story).toMatchObject({ feed: 'Live', count: fresh.count, isBusy: false });
      if (view.isGrouped) {
        expect(screen.groups, story).toEqual(fresh.groups);
        return [];
      }

      // Only a table that offers to sort again may have another order, or further rows.
      const arrange = (rows: readonly string[]) => (screen.offersSorting ? rows.toSorted() : rows);
      expect(arrange(screen.rows), story).toEqual(arrange(fresh.rows));
      const allowedDeparted = screen.offersSorting ? fresh.allRows : [];
      expect(allowedDeparted, story).toEqual(expect.arrayContaining([...screen.departed]));
      return fresh.rows.map((row) => row.slice(0, row.indexOf(' ')));
    },
    { timeout: 30_000, interval: 100 },
  );
}

const cell = (page: Page, id: string, field: string) =>
  page.locator(`[data-id="${id}"] [data-field=${field}]`);

/** Types over a cell, and waits until the write has ended. `meanwhile` runs at the same time as the write. */
async function editCell(
  page: Page,
  [id, field, text]: readonly [id: string, field: string, text: string],
  meanwhile?: () => Promise<unknown>,
): Promise<void> {
  await cell(page, id, field).press('F2');
  const input = page.locator('.editor :is(input, select)');
  if (field === 'status') await input.selectOption(text);
  else await input.fill(text);
  await Promise.all([page.keyboard.press('Enter'), meanwhile?.()]);
  await page.locator('.editor, [data-state=saving]').first().waitFor({ state: 'detached' });
}

test.each(['light', 'dark'] as const)(
  'a row that an edit has moved out of the filter follows the edits of another tab (%s)',
  async (colorScheme) => {
    const all: View = { address: '', listArguments: '' };
    const [mine, theirs] = [await open(active, { colorScheme }), await open(all)];
    await editCell(mine, ['2', 'status', 'LEFT']);
    await editCell(theirs, ['2', 'pay', '77']);
    await cell(mine, '2', 'total').getByText('78').waitFor();
    await untilFresh(mine, active);
    await savePicture(mine, `live-departed-${colorScheme}`);

    await editCell(theirs, ['2', 'status', 'ACTIVE']);
    expect(await untilFresh(mine, active)).toContain('2');
  },
);

test('a row that is removed after an edit of another row leaves the table', async () => {
  const page = await open(active);
  await editCell(page, ['1', 'pay', '11']);
  await write('members:delete(3)');
  await cell(page, '3', 'id').waitFor({ state: 'detached' });
  await untilFresh(page, active);
});

test('a saved value that is set back at once is not shown', async () => {
  const page = await open(active, { intercepts: true });
  // The response arrives only after the second write.
  await page.route('**/graphql', async (route) => {
    if (!route.request().postData()?.includes('mutation')) return route.continue();
    const response = await route.fetch();
    await write(`members:update(1, {{'=', 4, 10}})`);
    return route.fulfill({ response });
  });
  await editCell(page, ['1', 'pay', '11']);
  await untilFresh(page, active);
});

test('a row that has just left the page shows no old value while it is read again', async () => {
  const page = await open(active, { intercepts: true });
  await editCell(page, ['1', 'pay', '11']);
  await cell(page, '1', 'total').getByText('12').waitFor();

  const events = new EventEmitter();
  const released = once(events, 'release');
  await page.route('**/graphql', async (route) => {
    if (route.request().postData()?.includes('"departed"')) await released;
    return route.continue();
  });
  await write(`members:update(2, {{'=', 3, 'LEFT'}, {'=', 4, 77}})`);
  await page.locator('tr.left[data-id="2"]').waitFor();
  expect(await cell(page, '2', 'pay').innerText()).toBe('');
  expect(await cell(page, '2', 'status').innerText()).toBe('');

  events.emit('release');
  await cell(page, '2', 'pay').getByText('77').waitFor();
  await untilFresh(page, active);
});

test('a row with a composite key stays live after it has left the page', async () => {
  const { page } = await visit(`${gateway.url}/#space=seats&price-eq=10`);
  await editCell(page, ['A:1', 'price', '11']);
  await page.getByText('1 seat', { exact: true }).waitFor();
  await write(`box.space.seats:update({'A', 1}, {{'=', 3, 12}})`);
  await cell(page, 'A:1', 'price').getByText('12').waitFor();
});

test.each(['light', 'dark'] as const)('groups follow a new row (%s)', async (colorScheme) => {
  const page = await open(groups, { colorScheme });
  await untilFresh(page, groups);
  await write(`members:insert({99, 'New', 'LEFT', 5, 0, 1})`);
  await untilFresh(page, groups);
  await savePicture(page, `live-groups-${colorScheme}`);
});

interface Tab {
  readonly page: Page;
  view: View;
  /** The ids of the rows of the page. */
  ids: readonly string[];
}

/** Few different values, so that a cell often gets an earlier value back. */
function drawEdit(dice: Dice, id: string) {
  const [field, texts] = dice.oneOf<[string, string[]]>([
    ['status', ['ACTIVE', 'LEFT']],
    ['pay', ['10', '60', '200']],
    ['teamId', ['1', '2', '3']],
    ['name', ['Ann', 'Bob']],
  ]);
  return [id, field, dice.oneOf(texts)] as const;
}

function drawDirectWrite(dice: Dice, id: string): string {
  const status = dice.oneOf(['ACTIVE', 'LEFT']);
  const pay = dice.oneOf([10, 60, 200]);
  return dice.oneOf([
    `members:delete(${id})`,
    `members:replace({${id}, 'M${id}', '${status}', ${pay}, 1, ${dice.between(1, 3)}})`,
    `members:update(${id}, {{'=', 3, '${status}'}, {'=', 4, ${pay}}})`,
    `members:replace({${dice.between(1, memberCount + 6)}, 'New', '${status}', ${pay}, 2, 1})`,
    `teams:update(${dice.between(1, 3)}, {{'=', 2, '${dice.oneOf(['Red', 'Green', 'Blue', 'Amber'])}'}})`,
  ]);
}

/** Returns one step of a user, or of another program. `lastId` is the row of the previous step, which is preferred. */
function drawStep(dice: Dice, tab: Tab, lastId: string) {
  const { page, ids } = tab;
  const kind = dice.oneOf(['edit', 'edit', 'edit', 'race', 'write', 'write', 'undo', 'remove', 'view']);

  if (kind === 'view') {
    const view = dice.oneOf(views);
    const run = () => page.goto(buildUrl((tab.view = view)));
    return { id: lastId, title: `opens ${view.address}`, run };
  }
  if (kind === 'write' || ids.length === 0) {
    const id = dice.chance(0.6) ? lastId : String(dice.between(1, memberCount));
    const chunk = drawDirectWrite(dice, id);
    return { id, title: `waits for ${chunk}`, run: () => write(chunk) };
  }

  const id = ids.includes(lastId) && dice.chance(0.6) ? lastId : dice.oneOf(ids);
  if (kind === 'undo') return { id, title: 'undoes', run: () => undo(page) };
  if (kind === 'remove') return { id, title: `removes ${id}`, run: () => remove(page, id) };

  const edit = drawEdit(dice, id);
  // No user edits the bonus, so this write causes no conflict.
  const chunk = kind === 'race' ? `members:update(${id}, {{'=', 5, ${dice.oneOf([1, 45, 150])}}})` : '';
  return {
    id,
    title: `sets ${edit.join(' ')} ${chunk}`,
    run: () => editCell(page, edit, () => write(chunk)),
  };
}

async function undo(page: Page): Promise<void> {
  await page.keyboard.press('Control+z');
  await page.locator('[data-testid=undo]:not(:empty)').waitFor();
}

async function remove(page: Page, id: string): Promise<void> {
  await page.locator(`[data-id="${id}"] .icon-remove`).press('Enter');
  await page.getByRole('button', { name: 'Remove', exact: true }).click();
  await page.locator('dialog').waitFor({ state: 'detached' });
}

test.each([seed, seed + 1, seed + 2])(
  'two tabs equal fresh queries after each random step (seed %s)',
  async (story) => {
    const dice = new Dice(story);
    const tabs: Tab[] = [];
    for (const view of [dice.oneOf(views.filter(({ isGrouped }) => !isGrouped)), dice.oneOf(views)]) {
      const page = await open(view);
      tabs.push({ page, view, ids: await untilFresh(page, view) });
    }

    const titles: string[] = [];
    let lastId = '1';
    for (let count = 0; count < 40; count++) {
      const actor = dice.oneOf(tabs);
      const step = drawStep(dice, actor, lastId);
      lastId = step.id;
      titles.push(`The tab with ${actor.view.address} ${step.title}`);
      await step.run();
      for (const tab of tabs) tab.ids = await untilFresh(tab.page, tab.view, titles.join('\n'));
    }
  },
);

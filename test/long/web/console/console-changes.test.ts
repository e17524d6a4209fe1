import type { Page } from 'playwright-core';
import { afterAll, beforeAll, beforeEach, describe, expect, test, vi } from 'vitest';
import type { Adjust } from '../../../../tools/testkit/private-config.js';
import { waitForSchema } from '../../../../tools/testkit/wait-for-schema.js';
import { savePicture, useBrowser, type VisitOptions } from '../../../support/browser/browser.js';
import { untilFeed, untilLedAndLoaded } from '../../../support/browser/console-page.js';
import { type TestCluster, useCluster } from '../../../support/cluster.js';
import { type TestGateway, startGateway } from '../../../support/gateway.js';

/* Another program writes to Tarantool while the console is open. */

const adjust: Adjust = (config) => {
  const { spaces } = Object(config).roles_cfg['roles.records'];
  const id = { name: 'id', type: 'unsigned' };
  spaces.teams = { fields: [id, { name: 'title', type: 'string' }] };
  spaces.employees.fields.push({ ...id, name: 'team_id', is_nullable: true, references: 'teams' });
};
const visit = useBrowser();
let cluster: TestCluster;
let gateway: TestGateway;

const evaluate = async (chunk: string) => cluster.evaluate(await cluster.waitForLeader(), chunk);
/** One transaction. */
const write = (chunk: string) =>
  evaluate(`local employees, teams = box.space.employees, box.space.teams
    local function put(id, name, salary) employees:replace({id, name, 'Worker', salary or id, 1}) end
    box.atomic(function() ${chunk} end)`);

/** Starts the nodes and the gateway of a suite, and restores the rows before each test. */
function useNodes(names: readonly string[]): void {
  const getCluster = useCluster({ names, adjust });
  beforeAll(async () => {
    cluster = getCluster();
    await waitForSchema(cluster);
    gateway = await startGateway(cluster);
  });
  afterAll(() => gateway.stop());
  beforeEach(async () => {
    await write(`teams:replace({1, 'Sales'})
    for _, row in ipairs(employees:select()) do employees:delete(row[1]) end
    for id = 11, 25 do put(id, 'P' .. id) end`);
  });
}

async function open(address = '', options: VisitOptions = {}): Promise<Page> {
  const { page } = await visit(`${gateway.url}/#space=employees&size=10${address}`, options);
  await untilLedAndLoaded(page);
  return page;
}

/** The names in the list, each followed by its mark. */
const untilRows = (page: Page, expected: string) =>
  vi.waitFor(async () => {
    expect((await page.locator('.records tbody th, .row-mark').allTextContents()).join(' ')).toBe(expected);
  }, 10_000);
const untilName = (page: Page, name: string) => page.getByRole('rowheader', { name, exact: true }).waitFor();

const withoutSockets = {
  script: `window.WebSocket = class extends WebSocket { constructor(url, protocol) { super(url + '/blocked', protocol); } }`,
  forgives: /WebSocket connection/,
};

// An election would fail the direct writes.
describe('on one node', () => {
  useNodes(['instance001']);

  test.each([
    ['a WebSocket', {}],
    ['an event stream', { ...withoutSockets, width: 375, colorScheme: 'dark' }],
  ] as const)(
    'over %s, changes are marked for a moment in a filtered, ordered page',
    async (name, options) => {
      const page = await open('&name-contains=P&order=SALARY&direction=DESC', options);
      await write(`put(1, 'P1', 99) put(2, 'Other', 99) put(25, 'Pat') put(24, 'Left') employees:delete(22)`);
      await untilRows(page, 'P1 new Pat changed P24 gone P23 P22 gone P21 P20 P19 P18 P17 P16 P15');
      await savePicture(page, `marks over ${name}`);
      await page.getByTestId('marks').getByText('Rows on this page: 1 new, 1 changed, 2 gone').waitFor();
      expect(await page.locator('.count[aria-live=off]').textContent()).toBe('14 employees');
      await untilRows(page, 'P1 Pat P23 P21 P20 P19 P18 P17 P16 P15');

      await page.getByRole('button', { name: 'Next' }).click();
      await untilRows(page, 'P14 P13 P12 P11');
      await write(`put(3, 'P3')`);
      await untilRows(page, 'P14 P13 P12 P11 P3 new');
      await untilFeed(page, 'Live');
    },
  );

  test.each([
    ['read=LEADER', 'Live'],
    ['read=REPLICA', 'Not live: this source is polled'],
  ])('a single row with %s follows its own changes and the label of its relation', async (source, status) => {
    const page = await open(`&id=12&${source}`, { colorScheme: 'dark' });
    await untilName(page, 'P12');
    await write(`teams:replace({1, 'Research'})`);
    await page.getByRole('link', { name: 'Research' }).waitFor({ timeout: 10_000 });
    await write(`put(12, 'Pat')`);
    await untilRows(page, 'Pat changed');
    await untilFeed(page, status);
  });

  test.each([1280, 375])('the focused row and an open form stay as they are (%s px)', async (width) => {
    const page = await open('&order=SALARY', { width });
    await page.getByRole('button', { name: 'Edit P15' }).focus();
    const top = async () => (await page.locator('button:focus').boundingBox())?.y ?? NaN;
    const before = await top();
    await write(`put(1, 'Above') put(15, 'P15', 18)`);
    await untilName(page, 'Above');
    expect(Math.abs((await top()) - before)).toBeLessThan(1.5);
    await savePicture(page, `steady-${width}`);

    await page.keyboard.press('Enter');
    await page.locator('dialog [name=name]').fill('Min');
    await write(`employees:delete(15) put(2, 'Behind')`);
    await untilName(page, 'Behind');
    await page.keyboard.type('e');
    expect(await page.locator('dialog [name=name]').inputValue()).toBe('Mine');
  });

  test('the list follows 10,000 changes and an expired cursor', async () => {
    const page = await open();
    for (let step = 1; step <= 100; step++)
      await write(`for id = 1, 100 do put(id, 'Step ${step} ' .. id) end`);
    await untilName(page, 'Step 100 1');
    await evaluate('box.space.employees:truncate()');
    await page.getByText('0 employees', { exact: true }).waitFor();
    await write(`put(1, 'Again')`);
    await untilName(page, 'Again');
    await untilFeed(page, 'Live');
  });
});

describe('on three nodes', () => {
  useNodes(['instance001', 'instance002', 'instance003']);

  test('cells that are typed or undone during a failover are all saved', async () => {
    const page = await open();
    await page.locator('[data-id="11"] [data-field=salary]').click();
    await page.keyboard.type('101\n102\n10');
    const leader = await cluster.waitForLeader();
    await cluster.kill(leader);
    await page.keyboard.type('3\n104\n105\n');
    await page.keyboard.press('Control+z');
    await page.getByText('Undone: Salary of P15').waitFor();
    await page.locator('[data-state]').first().waitFor({ state: 'detached' });
    expect(await gateway.ask('{ employees(first: 5) { nodes { salary } } }')).toEqual({
      employees: { nodes: [101, 102, 103, 104, 15].map((salary) => ({ salary })) },
    });
    await cluster.restart(leader);
  });
});

import type { Page } from 'playwright-core';
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import { useBrowser } from '../../../support/browser/browser.js';
import {
  employeeRows,
  untilLeader,
  untilLedAndLoaded,
  untilLoaded,
} from '../../../support/browser/console-page.js';
import { holdTimers } from '../../../support/browser/hold-timers.js';
import { useCluster } from '../../../support/cluster.js';
import { type TestGateway, startGateway } from '../../../support/gateway.js';

/* Keyboard only: these tests never use click, fill or focus. */

const cluster = useCluster();
const open = useBrowser();
let gateway: TestGateway;
let page: Page;

beforeAll(async () => {
  gateway = await startGateway(cluster());
  await gateway.ask('mutation { addEmployees(input: {employees: [' + employees.join() + ']}) { bookmark } }');
});
beforeEach(async () => {
  ({ page } = await open(`${gateway.url}/#space=employees&size=10`));
  await untilLedAndLoaded(page);
});
afterAll(() => gateway.stop());

const employees = Array.from(
  { length: 12 },
  (_, index) => `{name: "Person ${index + 10}", position: "Tester", salary: ${3000 + index}}`,
);

const press = async (...keys: readonly string[]): Promise<void> => {
  for (const key of keys) await page.keyboard.press(key);
};

/** The label or text of the focused element. */
const focused = (): Promise<string> =>
  page.evaluate(`(() => {
    const { activeElement: element } = document;
    if (element === document.body) return 'nothing';
    return element.ariaLabel ?? (element.labels?.[0] ?? element).textContent.trim();
  })()`);

/** A live update can show the result of a mutation before its response moves the focus. */
const untilFocused = (name: string) => expect.poll(focused, { timeout: 10_000 }).toBe(name);

/** Presses Tab until the element with this name has the focus. */
async function tabTo(name: string): Promise<void> {
  const passed: string[] = [];
  for (let presses = 0; presses < 100; presses++) {
    await press('Tab');
    const now = await focused();
    if (now === name) return;
    passed.push(now);
  }
  throw new Error(`Tab does not reach ${name}, only ${passed.join(', ')}`);
}

/** Presses keys that open a dialog, whose code can still be loading. */
async function openDialog(...keys: readonly string[]): Promise<void> {
  await press(...keys);
  await page.locator('dialog[open]').waitFor();
}
const dialogIsGone = () => page.locator('dialog').waitFor({ state: 'detached' });

test('Tab reaches all controls in page order, each with a visible focus outline', async () => {
  const order: string[] = [];
  for (;;) {
    await press('Tab');
    const name = await focused();
    if (name === 'nothing') break;
    order.push(name);
    expect.soft(await hasVisibleOutline(), `${name} has a visible focus outline`).toBe(true);
  }
  expect(order.slice(0, 3)).toEqual(['Skip to employees', 'Data', 'Cluster']);
  // The table is one stop, with the controls of its current row.
  expect(order.slice(order.indexOf('Add a space'))).toEqual([
    'Add a space',
    'Manual',
    'Search',
    'Add filter',
    'Sort',
    'Columns',
    'Rows',
    'Groups',
    'More actions',
    'Add employee',
    'Select all on this page',
    'Id↑',
    'Name',
    'Position',
    'Salary',
    'Select John Doe',
    '1',
    'Open John Doe',
    'Edit John Doe',
    'Remove John Doe',
    'Read from',
    'Page size',
    'Previous',
    'Page 1',
    'Page 2',
    'Next',
  ]);
});

const hasVisibleOutline = (): Promise<boolean> =>
  page.evaluate(`(() => {
    const { activeElement: visible } = document;
    const { outlineStyle, outlineWidth } = getComputedStyle(visible);
    const { top, bottom } = visible.getBoundingClientRect();
    return outlineStyle === 'solid' && outlineWidth === '2px' && top >= 0 && bottom <= innerHeight;
  })()`);

test('the menu has the rare actions, and its button gets the focus back from Escape and from a dialog', async () => {
  const menu = page.getByRole('group', { name: 'More actions' });
  await tabTo('More actions');
  await press('Enter');
  await menu.getByRole('link').waitFor();
  for (const name of ['Refresh', 'Export', 'Import', 'Paste', 'Open in Playground']) {
    await press('Tab');
    expect(await focused()).toBe(name);
    expect(await hasVisibleOutline()).toBe(true);
  }
  await press('Escape');
  expect([await focused(), await menu.isVisible()]).toEqual(['More actions', false]);

  await openDialog('Space', 'Tab', 'Tab', 'Enter');
  await press('Escape');
  await dialogIsGone();
  expect([await focused(), await menu.isVisible()]).toEqual(['More actions', false]);
});

test('leadership is transferred, and the replication details are opened', async () => {
  const leader = await untilLeader(page);
  const target = cluster().names.find((name) => name !== leader) ?? '';
  await tabTo('Cluster');
  await press('Enter');
  await page.getByRole('button', { name: `Make leader ${target}` }).waitFor();
  await tabTo(`Make leader ${target}`);
  await press('Enter');
  await page.locator(`.drawing .node.leader[data-node=${target}]`).waitFor();
  // The row of the new leader has no controls: the focus moves to the heading.
  await untilFocused('Topology');
  await tabTo('Replication details');
  await press('Enter');
  await page.locator('.streams tbody tr').nth(5).waitFor();
  expect(await focused()).toBe('Replication details');
});

test('arrow keys select the source of reads', async () => {
  await tabTo('Read from');
  await press('ArrowDown', 'ArrowDown', 'ArrowDown');
  const [node = ''] = cluster().names;
  await page.locator('[data-testid=answered-by]', { hasText: `Answered by ${node}` }).waitFor();
  expect(await focused()).toBe('Read from');
});

test('arrow keys move between cells, and Enter on a key opens the page of its row', async () => {
  await tabTo('1');
  await press('ArrowDown', 'ArrowRight');
  expect(await focused()).toBe('Jane Smith');
  await press('Tab');
  expect(await focused()).toBe('Open Jane Smith');
  await press('ArrowUp', 'End', 'Home', 'Enter');
  await page.waitForURL(/row=1&|row=1$/);
});

test('the employees are filtered, sorted and paged', async () => {
  await tabTo('Search');
  await page.keyboard.type('Person');
  await page.locator('[data-testid=count]', { hasText: '12 employees' }).waitFor();
  expect(await focused()).toBe('Search');
  await tabTo('Salary');
  await press('Enter');
  await page.locator('th[aria-sort=ascending]', { hasText: 'Salary' }).waitFor();
  await press('Space');
  await page.locator('th[aria-sort=descending]', { hasText: 'Salary' }).waitFor();
  await untilLoaded(page);
  expect((await employeeRows(page))[0]).toContain('Person 21');

  await tabTo('Next');
  await press('Enter');
  await page.locator('[data-testid=employees] tbody tr').nth(2).waitFor({ state: 'detached' });
  expect(await employeeRows(page)).toHaveLength(2);
  // The last page disables the button, which keeps the focus.
  expect(await focused()).toBe('Next');
  await press('Shift+Tab', 'Shift+Tab');
  expect(await focused()).toBe('Page 1');
  await press('Enter');
  await page.locator('[data-testid=employees] tbody tr').nth(9).waitFor();
});

test('an employee is added, changed and removed; each closed dialog restores the focus', async () => {
  await tabTo('Skip to employees');
  await press('Enter');
  expect(await focused()).toBe('1');
  await tabTo('Add employee');
  await openDialog('Enter');
  expect(await focused()).toBe('Name');
  await press('Escape');
  await dialogIsGone();
  expect(await focused()).toBe('Add employee');
  await openDialog('Enter');
  await page.keyboard.type('Ada Lovelace');
  await press('Tab');
  await page.keyboard.type('Engineer');
  await press('Tab');
  await page.keyboard.type('6000');
  await press('Enter');
  await dialogIsGone();
  await page.locator('[role=status]', { hasText: 'Ada Lovelace was added' }).waitFor();
  expect(await focused()).toBe('Add employee');

  await tabTo('Search');
  await page.keyboard.type('Ada');
  await page.locator('[data-testid=count]', { hasText: '1 employee' }).waitFor();
  await tabTo('Edit Ada Lovelace');
  await openDialog('Enter');
  expect(await focused()).toBe('Name');
  await tabTo('Salary');
  await press('Control+A');
  await page.keyboard.type('7000');
  await press('Enter');
  await dialogIsGone();
  expect(await focused()).toBe('Edit Ada Lovelace');
  await page.locator('[data-testid=employees]', { hasText: '7000' }).waitFor();

  await openDialog('Tab', 'Enter');
  expect(await focused()).toBe('Cancel');
  await press('Enter');
  await dialogIsGone();
  expect(await focused()).toBe('Remove Ada Lovelace');
  await openDialog('Enter');
  await tabTo('Remove');
  await press('Enter');
  await page.getByText('No employees match this filter.').waitFor();
  // The row was removed: the focus moves to the heading.
  await untilFocused('Employees');
  await tabTo('Clear filter');
  await press('Enter');
  await page.locator('[data-testid=employees] tbody tr').first().waitFor();
  await untilFocused('Employees');
});

test('the focus stays inside an open dialog', async () => {
  await tabTo('Add employee');
  await openDialog('Enter');
  const seen = new Set<string>();
  for (let presses = 0; presses < 12; presses++) {
    seen.add(await focused());
    await press('Tab');
  }
  // After the last control, the focus leaves the page for the browser toolbar.
  expect([...seen]).toEqual(['Name', 'Position', 'Salary', 'Cancel', 'Save', 'nothing']);
});

test('the rows of the previous search cannot be selected while a new search waits', async () => {
  await holdTimers(page, 250);
  await tabTo('Search');
  await page.keyboard.type('Person 13');
  await tabTo('Select all on this page');
  await press('Space');
  expect(
    await page.getByRole('button', { name: /^(Remove \d+ selected|Set a field)/ }).allTextContents(),
  ).toEqual([]);
});

test('a condition is added, its rows are selected and removed, and the condition is dropped', async () => {
  await tabTo('Add filter');
  await press('Enter');
  expect(await focused()).toBe('Field');
  await press('ArrowDown', 'ArrowDown', 'Tab', 'ArrowDown', 'Tab');
  expect(await focused()).toBe('Salary up to');
  await page.keyboard.type('3001');
  await page.getByText('2 employees', { exact: true }).waitFor();
  await tabTo('Select all on this page');
  await press('Space');
  await tabTo('Remove 2 selected');
  await openDialog('Enter');
  await press('Escape');
  await dialogIsGone();
  expect(await focused()).toBe('Remove 2 selected');
  await openDialog('Enter');
  await press('Tab', 'Enter');
  await page.getByText('No employees match this filter.').waitFor();
  await untilFocused('Employees');
  await tabTo('Remove filter 1');
  await press('Enter');
  expect(await focused()).toBe('Search');
});

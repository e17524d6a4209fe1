import type { Locator, Page } from 'playwright-core';

/** What a browser logs when a form is saved with a value of the wrong type. */
export const badRequest = /^400 for |status of 400/;

/** The writable leader in the drawing of the Cluster view; null if there is none. */
export async function leaderInDrawing(page: Page): Promise<string | null> {
  const leader = page.locator('.drawing .node.leader');
  return (await leader.count()) === 0 ? null : leader.first().getAttribute('data-node');
}

/** The employees in the table, as `id | name | position | salary`. */
export async function employeeRows(page: Page): Promise<readonly string[]> {
  const rows = await page.locator('[data-testid=employees] tbody tr').all();
  return Promise.all(
    rows.map(async (row) =>
      (await row.locator('td:not(.select), th').allTextContents()).slice(0, 4).join(' | '),
    ),
  );
}

/** Waits until the table is loaded. */
export async function untilLoaded(page: Page): Promise<void> {
  await page.locator('[data-testid=employees][aria-busy=false]').waitFor();
}

/** Waits until the list says this about its changes. */
export async function untilFeed(page: Page, status: string): Promise<void> {
  await page.getByTestId('feed').getByText(status, { exact: true }).waitFor();
}

/** Adds a condition by the labels of its field and operator. Resolves to the input of its value. */
export async function addFilter(page: Page, field: string, operator: string): Promise<Locator> {
  const condition = page.locator('.condition').nth(await page.locator('.condition').count());
  await page.getByRole('button', { name: 'Add filter' }).click();
  await condition.getByLabel('Field').selectOption({ label: field });
  await condition.getByLabel('Operator').selectOption({ label: operator });
  return condition.getByLabel(`${field} ${operator}`);
}

/** The button that opens a dropdown of the toolbar. */
export const dropdownButton = (page: Page, name: 'Sort' | 'Columns' | 'More actions'): Locator =>
  page.locator('.toolbar summary', { hasText: name });

/** Opens the menu of the toolbar. Resolves to one of its items. */
export async function openMenuAt(page: Page, name: string): Promise<Locator> {
  await dropdownButton(page, 'More actions').click();
  return page.getByRole('group', { name: 'More actions' }).getByText(name, { exact: true });
}

/** Uses an item of the toolbar's menu. */
export async function chooseFromMenu(
  page: Page,
  name: 'Refresh' | 'Export' | 'Import' | 'Paste',
): Promise<void> {
  const item = await openMenuAt(page, name);
  await item.click();
}

/** Opens the query of the table in Playground. Resolves to the new tab. */
export async function openInPlayground(page: Page): Promise<Page> {
  const link = await openMenuAt(page, 'Open in Playground');
  const [tab] = await Promise.all([page.context().waitForEvent('page'), link.click()]);
  return tab;
}

/** Chooses an option in the dropdown Sort, and closes the dropdown. */
export async function chooseOrder(page: Page, select: 'Sort by' | 'Then by', label: string): Promise<void> {
  await dropdownButton(page, 'Sort').click();
  await page.getByRole('combobox', { name: select }).selectOption({ label });
  await page.keyboard.press('Escape');
}

/** Waits until the header, which both views have, names a leader other than `not`. Resolves to its name. */
export async function untilLeader(page: Page, { not = '' } = {}): Promise<string> {
  const headline = page.locator('.cluster-status .headline', { hasText: new RegExp(`^Leader: (?!${not}$)`) });
  return (await headline.innerText()).replace('Leader: ', '');
}

/** Waits until the header has a leader and the table is loaded. */
export async function untilLedAndLoaded(page: Page): Promise<void> {
  await untilLeader(page);
  await untilLoaded(page);
}

/** Follows a link of the header. The list keeps its address meanwhile. */
export async function showView(page: Page, name: 'Data' | 'Cluster'): Promise<void> {
  const link = page.getByRole('navigation', { name: 'Views' }).getByRole('link', { name });
  await link.click();
  await link.and(page.locator('[aria-current=page]')).waitFor();
}

/** Goes to a space by its title, on a wide or a narrow screen. */
export async function chooseSpace(page: Page, title: string): Promise<void> {
  const spaces = page.getByRole('navigation', { name: 'Spaces', exact: true });
  await spaces.waitFor();
  if (await spaces.getByRole('combobox').isVisible())
    await spaces.getByRole('combobox').selectOption({ label: title });
  else await spaces.getByRole('link', { name: title, exact: true }).click();
  await page.locator('#records-title').getByText(title, { exact: true }).waitFor();
}

export const dialog = (page: Page): Locator => page.locator('dialog');

/** Types into the fields of the open form, by their names. */
export async function fillIn(page: Page, texts: Readonly<Record<string, string>>): Promise<void> {
  for (const [field, text] of Object.entries(texts)) await page.locator(`dialog [name=${field}]`).fill(text);
}

import type { Locator, Page } from 'playwright-core';

/** What a browser logs when a form is saved with a value of the wrong type. */
export const badRequest = /^400 for |status of 400/;

/** The writable leader in the drawing; null if there is none. */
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

/** Waits until the drawing has a leader and the table is loaded. */
export async function untilDrawnAndLoaded(page: Page): Promise<void> {
  await page.locator('.drawing .node.leader').waitFor();
  await untilLoaded(page);
}

export const dialog = (page: Page): Locator => page.locator('dialog');

/** Types into the fields of the open form, by their names. */
export async function fillIn(page: Page, texts: Readonly<Record<string, string>>): Promise<void> {
  for (const [field, text] of Object.entries(texts)) await page.locator(`dialog [name=${field}]`).fill(text);
}

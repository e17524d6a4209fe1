import { afterEach, expect, test } from 'vitest';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { type GatewayUnderTest, startGateway } from '../../../contract/http/gateway-under-test.js';
import { useBrowser } from '../../../support/browser/browser.js';
import { employeeRows, untilLoaded } from '../../../support/browser/console-page.js';
import { withPermissions } from '../../../support/fakes/identities.js';

let gateway: GatewayUnderTest;
afterEach(() => gateway.stop());
// After the gateway: hooks run in reverse order, and an open page without its gateway logs errors.
const open = useBrowser();

async function openFor(...permissions: readonly string[]) {
  const rows = [
    [1, 'John Doe', 'Manager', 5000],
    [2, 'Jane Smith', 'Developer', 4000],
  ] as const;
  gateway = await startGateway({ rows, authenticator: withPermissions(...permissions) });
  // Browsers log responses with status 403.
  const { page } = await open(gateway.url, { forgives: /\b403\b/ });
  return page;
}

test('without salaries:read, salaries are hidden, and only the other fields can be edited', async () => {
  const page = await openFor('employees:read', 'employees:write', 'cluster:read');
  await untilLoaded(page);
  expect(await employeeRows(page)).toEqual([
    '1 | John Doe | Manager | hidden',
    '2 | Jane Smith | Developer | hidden',
  ]);
  expect(await page.getByRole('button', { name: 'Salary' }).count()).toBe(0);
  await page.getByRole('button', { name: 'Add filter' }).click();
  expect(await page.getByLabel('Field').locator('option').allTextContents()).toEqual([
    'Id',
    'Name',
    'Position',
  ]);

  await page.getByRole('button', { name: 'Edit John Doe' }).click();
  await page.locator('dialog [name=position]').fill('Director');
  expect(await page.locator('dialog [name=salary]').count()).toBe(0);
  await page.getByRole('button', { name: 'Save' }).click();
  await page.locator('[role=status]', { hasText: 'John Doe was changed' }).waitFor();
  expect(gateway.replicaSet.employees.rows.get(1)).toEqual([1, 'John Doe', 'Director', 5000]);
  await waitFor('the list shows the change', async () =>
    (await employeeRows(page)).includes('1 | John Doe | Director | hidden'),
  );

  await page.locator('[data-id="2"] [data-field=salary]').click();
  await page.keyboard.type('4100');
  expect(await page.locator('[data-id="2"] [data-field=salary] input').count()).toBe(0);

  // A new employee needs a salary.
  expect(await page.getByRole('button', { name: 'Add employee' }).count()).toBe(0);
});

test('without cluster:read, the console shows only the employees', async () => {
  const page = await openFor('employees:read', 'salaries:read');
  await untilLoaded(page);
  await page.getByTestId('cluster-status').waitFor({ state: 'detached' });
  expect(await page.getByRole('link', { name: 'Cluster' }).count()).toBe(0);
  expect(await employeeRows(page)).toHaveLength(2);
  await page.getByRole('button', { name: 'Salary' }).click();
  await page.locator('th[aria-sort=ascending]', { hasText: 'Salary' }).waitFor();
  expect(await page.locator('[data-testid=lost]').count()).toBe(0);

  await page.goto(`${gateway.url}/#space=employees&edit=1`);
  await page.getByText('Read-only', { exact: true }).waitFor();
  expect(await page.getByRole('button', { name: /^(Add employee|Edit|Remove)/ }).count()).toBe(0);
  expect(await page.locator('dialog').count()).toBe(0);

  await page.goto(`${gateway.url}/#view=cluster`);
  await page.getByTestId('cluster-status').getByText('No permission to view the cluster').waitFor();
});

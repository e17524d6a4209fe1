import type { Page } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { useBrowser } from '../../../support/browser/browser.js';
import { addFilter, badRequest, chooseSpace } from '../../../support/browser/console-page.js';
import { useCluster } from '../../../support/cluster.js';
import { type TestGateway, startGateway } from '../../../support/gateway.js';

/* A declaration with two spaces: employees refer to departments. */

const cluster = useCluster({
  names: ['instance001'],
  adjust(config) {
    const { spaces } = Object(config).roles_cfg['roles.records'];
    spaces.departments = {
      search: ['title'],
      fields: [
        { name: 'id', type: 'unsigned' },
        { name: 'title', type: 'string', unique: true },
      ],
      rows: [[1, 'Sales']],
    };
    spaces.employees.fields.push({
      name: 'department_id',
      type: 'unsigned',
      is_nullable: true,
      references: 'departments',
    });
  },
});
const open = useBrowser();
let gateway: TestGateway;
beforeAll(async () => {
  gateway = await startGateway(cluster());
});
afterAll(() => gateway.stop());

const rowsOf = (page: Page, space: string) => page.locator(`[data-testid=${space}] tbody tr`);
const save = (page: Page) => page.locator('dialog').getByRole('button', { name: 'Save' }).click();
const button = (page: Page, name: string) => page.getByRole('button', { name, exact: true }).click();

test.each([1280, 375])('a department is created, assigned and filtered by (%s px)', async (width) => {
  const title = `Research ${width}`;
  const { page } = await open(gateway.url, { width, forgives: badRequest });
  await chooseSpace(page, 'Departments');
  await button(page, 'Add department');
  await page.locator('dialog [name=title]').fill('Sales');
  await save(page);
  await page.locator('dialog #title-problem', { hasText: 'already taken' }).waitFor();
  await page.locator('dialog [name=title]').fill(title);
  await save(page);
  await rowsOf(page, 'departments').filter({ hasText: title }).waitFor();
  await page.getByText(`${title} was added`).waitFor();

  await chooseSpace(page, 'Employees');
  expect(await page.getByText('was added').count()).toBe(0);
  await button(page, 'Edit Jane Smith');
  const department = page.locator('dialog [name=departmentId]');
  // Several titles contain this text.
  await department.fill('es');
  await department.press('Tab');
  await save(page);
  await page.locator('dialog #departmentId-problem', { hasText: 'Choose one from the list' }).waitFor();
  await department.fill(title);
  await page.getByRole('option', { name: title }).click();
  const chosen = await department.inputValue();
  // The exact title is enough.
  await department.fill(title);
  await department.press('Tab');
  await save(page);
  await rowsOf(page, 'employees').filter({ hasText: title }).waitFor();

  await (await addFilter(page, 'Department', 'is')).fill(chosen);
  // A pasted choice keeps only its title, which Enter looks up.
  await page.keyboard.press('Enter');
  await rowsOf(page, 'employees').filter({ hasText: title }).waitFor();
  await rowsOf(page, 'employees').filter({ hasText: 'John Doe' }).waitFor({ state: 'detached' });
  expect(await rowsOf(page, 'employees').count()).toBe(1);
  expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(width);

  // Relations lead from a row to its department, and back.
  await page.keyboard.press('Tab');
  await rowsOf(page, 'employees').getByRole('link', { name: title }).click();
  await page.getByRole('heading', { name: title }).waitFor();
  await page.getByRole('article').getByRole('link', { name: 'Employees', exact: true }).click();
  await rowsOf(page, 'employees').filter({ hasText: 'Jane Smith' }).waitFor();
  expect(await rowsOf(page, 'employees').count()).toBe(1);

  await chooseSpace(page, 'Departments');
  await button(page, `Remove ${title}`);
  await button(page, 'Remove');
  await page.locator('dialog [role=alert]', { hasText: 'This department is in use' }).waitFor();
});

test('a text with bytes that are no UTF-8 can be corrected', async () => {
  await cluster().evaluate(
    await cluster().waitForLeader(),
    String.raw`box.space.departments:insert({99, 'B\252ro'})`,
  );
  const { page } = await open(`${gateway.url}/#space=departments&edit=99`);
  const title = page.locator('dialog [name=title]');
  expect(await title.inputValue()).toContain('\ufffd');
  await title.fill('Büro');
  await save(page);
  await page.getByText('Büro was changed').waitFor();
});

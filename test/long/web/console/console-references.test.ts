import type { Locator, Page } from 'playwright-core';
import { beforeEach, expect, test } from 'vitest';
import { savePicture, useBrowser, type VisitOptions } from '../../../support/browser/browser.js';
import { addFilter, badRequest, chooseFromMenu, dialog } from '../../../support/browser/console-page.js';
import { fieldsOf } from '../../../support/existing-spaces.js';
import { useProject } from '../../releases/project.js';

/* Wherever the console takes a reference, it stores only a row that it has shown as chosen. */

const { gateway, send, command } = useProject(
  {
    employees: {
      fields: fieldsOf('id:unsigned name:string position:string manager_id:unsigned?', {
        position: { description: 'As in the contract.' },
        manager_id: { references: 'employees', inverse: 'reports', description: 'Can read the salary.' },
      }),
      rows: [
        [1, 'Ann Berg', 'Director', null],
        [2, 'Bob Conti', 'Manager', 1],
        [3, 'Eve Dahl', 'Manager', 1],
        [4, 'Ida Fabbri', 'Team lead', 2],
        [5, 'Max Greco', 'Seller', 3],
      ],
    },
    orders: { fields: fieldsOf('id:unsigned title:string') },
    items: {
      fields: fieldsOf('id:unsigned order_id:unsigned quantity:unsigned', {
        order_id: { references: 'orders', on_remove: 'cascade' },
      }),
    },
  },
  { names: ['instance001'] },
);
const visit = useBrowser();

beforeEach(async () => {
  await send('mutation { updateEmployee(input: { id: 5, managerId: 3 }) { bookmark } }');
});

const open = async (address: string, options?: VisitOptions) =>
  (await visit(`${gateway().url}/#space=${address}`, { forgives: badRequest, ...options })).page;
const press = (page: Page, name: string) => page.getByRole('button', { name, exact: true }).click();
const readManagerId = async (): Promise<string> =>
  (await send('{ employee(id: 5) { managerId } }')).employee.managerId;
const managerCell = (page: Page) => page.locator('[data-id="5"] [data-field=managerId]');
const suggestion = (page: Page) => page.getByRole('option', { name: '4 · Ida Fabbri' });

/** The places that store the manager of Max Greco. Each function resolves to its focused input. */
const places: Readonly<Record<string, (page: Page) => Promise<Locator>>> = {
  async form(page) {
    await press(page, 'Edit Max Greco');
    await dialog(page).getByLabel('Manager').click();
    return dialog(page).getByLabel('Manager');
  },
  async cell(page) {
    await managerCell(page).press('F2');
    return managerCell(page).getByRole('combobox');
  },
  async 'bulk edit'(page) {
    await page.locator('[data-id="5"]').getByRole('checkbox').check();
    await page.getByRole('button', { name: /^Set/ }).click();
    await dialog(page).getByLabel('Field').selectOption('Manager');
    await dialog(page).locator('[name=managerId]').click();
    await page.keyboard.type('Eve');
    await page.getByRole('option', { name: '3 · Eve Dahl' }).click();
    return dialog(page).locator('[name=managerId]');
  },
};

async function retype(page: Page, text: string): Promise<void> {
  await page.keyboard.press('Control+a');
  await page.keyboard.type(text);
}

for (const [place, openInput] of Object.entries(places)) {
  test(`in a ${place}, a retyped name does not keep the former id`, async () => {
    const page = await open('employees');
    const input = await openInput(page);
    expect(await input.inputValue()).toBe('3 · Eve Dahl');
    await page.keyboard.press('End');
    for (let count = 0; count < 'Eve Dahl'.length; count++) await page.keyboard.press('Shift+ArrowLeft');
    await page.keyboard.type('Bob Conti');
    expect(await input.inputValue()).toBe('Bob Conti');
    await page.keyboard.press('Enter');
    await managerCell(page).getByRole('link', { name: 'Bob Conti' }).waitFor();
    expect(await readManagerId()).toBe('2');
  });

  test(`in a ${place}, a row that only the search has found is not saved`, async () => {
    const page = await open('employees');
    await openInput(page);
    await retype(page, 'Lea');
    await suggestion(page).waitFor();
    await page.keyboard.press('Escape');
    await page.keyboard.press('Enter');
    await page.getByText('Choose one from the list').first().waitFor();
    expect(await readManagerId()).toBe('3');
  });

  test.each(['Enter', 'Tab'])(
    `in a ${place}, %s shows the only suggestion before it is saved`,
    async (key) => {
      const page = await open('employees');
      const input = await openInput(page);
      await retype(page, 'Lea');
      await suggestion(page).waitFor();
      await page.keyboard.press(key);
      expect(await input.inputValue()).toBe('4 · Ida Fabbri');
      expect(await readManagerId()).toBe('3');
      await input.press('Enter');
      await managerCell(page).getByRole('link', { name: 'Ida Fabbri' }).waitFor();
      expect(await readManagerId()).toBe('4');
    },
  );
}

test('an edit inside a choice keeps the cursor, and a retyped id drops the former name', async () => {
  const page = await open('employees&edit=5');
  const input = dialog(page).getByLabel('Manager');
  await input.click();
  for (const key of ['End', 'ArrowLeft', 'ArrowLeft']) await page.keyboard.press(key);
  await page.keyboard.type('xy');
  expect(await input.inputValue()).toBe('Eve Daxyhl');

  await retype(page, 'Eve');
  await page.getByRole('option', { name: '3 · Eve Dahl' }).click();
  for (const key of ['Home', 'Shift+ArrowRight', '2']) await page.keyboard.press(key);
  expect(await input.inputValue()).toBe('2');
  await page.locator('.chosen-row', { hasText: '2 · Bob Conti' }).waitFor();
});

test('a list of children does not take a row that only the search has found', async () => {
  const page = await open('employees&row=3');
  await press(page, 'Change reports');
  await page.getByLabel('Put in an existing employee').click();
  await page.keyboard.type('Lea');
  await suggestion(page).waitFor();
  await page.keyboard.press('Escape');
  await page.keyboard.press('Enter');
  await page.getByText('“Lea” was not put in. Choose one from the list.').waitFor();
});

test('a filter follows a retyped name, and a new row shows the true name for the id in a link', async () => {
  const page = await open('employees');
  await (await addFilter(page, 'Manager', 'is')).pressSequentially('3 · Bob Conti\n');
  await page.getByTestId('count').getByText('1 employee').waitFor();
  await page.getByRole('rowheader', { name: 'Ida Fabbri' }).waitFor();

  const linked = await open(`employees&managerId-eq=${encodeURIComponent('3 · Bob Conti')}&edit=new`);
  await expect
    .poll(() => dialog(linked).getByLabel('Manager').inputValue(), { timeout: 30_000 })
    .toBe('3 · Eve Dahl');
});

const colorSchemes = ['light', 'dark'] as const;

test.each(colorSchemes)(
  'the preview of an import names the rows that it refers to (%s)',
  async (colorScheme) => {
    const page = await open('employees', { colorScheme });
    await chooseFromMenu(page, 'Import');
    const buffer = Buffer.from('id,name,position,managerId\n5,Max Greco,Seller,2\n6,Zoe Horn,Seller,4\n');
    await page.locator('input[type=file]').setInputFiles({ name: 'new.csv', mimeType: 'text/csv', buffer });
    const preview = dialog(page).getByLabel('Preview');
    await preview.getByText('4 · Ida Fabbri').waitFor();
    await dialog(page)
      .getByRole('button', { name: /^Update/ })
      .click();
    await preview.getByText('3 · Eve Dahl → 2 · Bob Conti').waitFor();
    await savePicture(page, `references-preview-${colorScheme}`);
  },
);

test.each(colorSchemes)(
  'a form describes its fields, and names the list of a new child (%s)',
  async (colorScheme) => {
    const page = await open('employees&edit=new', { colorScheme });
    await dialog(page).getByText('As in the contract.').waitFor();
    await dialog(page)
      .getByRole('combobox', { name: 'Manager', description: 'Can read the salary.' })
      .click();
    await page.keyboard.type('2');
    await page.keyboard.press('Tab');
    await savePicture(page, `references-form-${colorScheme}`);
    await press(page, 'Add employee to reports');
    await dialog(page).getByRole('group', { name: 'Employee 1' }).waitFor();
    await savePicture(page, `references-children-${colorScheme}`);
  },
);

test.each(colorSchemes)('a removal names a row without a label by its values (%s)', async (colorScheme) => {
  const { addOrder } = await send('mutation { addOrder(input: { title: "Chairs" }) { order { id } } }');
  const { addItem } = await send(
    `mutation { addItem(input: { orderId: ${addOrder.order.id}, quantity: 4 }) { item { id } } }`,
  );
  const { id } = addItem.item;
  const page = await open(`items&remove=${id}`, { colorScheme });
  await dialog(page).getByText(`This deletes item ${id} (Order: Chairs; Quantity: 4).`).waitFor();
  await dialog(page).getByText('You can put it back from its history').waitFor();
  await savePicture(page, `references-removal-${colorScheme}`);
  await dialog(page).getByRole('button', { name: 'Remove' }).click();
  await page.getByRole('link', { name: 'was removed' }).click();
  await page.getByRole('button', { name: /^Put back/ }).waitFor();
});

const undo = ({ transaction }: { transaction: string }) =>
  command(`undo orders --transaction ${transaction} --apply`);

test('the children of a parent that was put back return when that step and the removal are undone', async () => {
  await send('mutation { addOrder(input: { id: 70, title: "Desks" }) { bookmark } }');
  await send('mutation { addItem(input: { id: 70, orderId: 70, quantity: 1 }) { bookmark } }');
  await send('mutation { removeOrder(input: { id: 70 }) { bookmark } }');
  const page = await open('orders&row=70');
  await page.getByRole('button', { name: /^Put back/ }).click();
  await page.getByText('The items that were removed with it do not return.').waitFor();
  await savePicture(page, 'references-put-back');
  await press(page, 'Save');
  await page.getByRole('heading', { name: 'Desks' }).waitFor();

  const [putBack, removal] = (await send('{ orderHistory(id: 70) { nodes { transaction } } }')).orderHistory
    .nodes;
  expect((await undo(removal)).output).toContain('Undo the later transactions first');
  for (const change of [putBack, removal]) expect(await undo(change)).toMatchObject({ code: 0 });
  expect(await send('{ item(id: 70) { order { title } } }')).toEqual({ item: { order: { title: 'Desks' } } });
});

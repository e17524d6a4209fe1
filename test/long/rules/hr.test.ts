import { afterAll, beforeAll, expect, test } from 'vitest';
import { savePicture, useBrowser } from '../../support/browser/browser.js';
import { chooseSpace } from '../../support/browser/console-page.js';
import { ExampleProject, readCodeBlocks } from '../../support/processes/example-project.js';

/* examples/hr, set up as its README says. */

const [, tokenCommands = '', directory = '', dashboard = '', move = '', payroll = ''] =
  await readCodeBlocks('hr');

let project: ExampleProject;

beforeAll(async () => {
  project = await ExampleProject.start('hr');
});
afterAll(() => project.stop());
const open = useBrowser();

const withPay = (...sums: readonly (string | null)[]) => ({
  data: { employees: { groups: sums.map((grossPay) => ({ sum: { grossPay } })) } },
});

test('the example has the cluster of a new project, and current types', () => project.expectCurrentFiles());

test('one click in the console leads to a user, who is told what is hidden', async () => {
  const { page } = await open(await project.waitForViewAsLink());
  await page.getByRole('button', { name: 'bob' }).click();
  await chooseSpace(page, 'Employees');
  await page.locator('[data-id="1"] [data-field=grossPay]', { hasText: 'hidden' }).waitFor();
  await page.getByText('Allowance total (visible only)').waitFor();
  await page.getByRole('link', { name: 'Groups' }).click();
  await page.getByText('Sums and averages of Salary leave out').waitFor();

  const addProfile = page.getByRole('link', { name: 'Add profile' });
  await page.goto(`${project.url}/#space=employees&row=2`);
  await addProfile.waitFor();
  await page.getByRole('link', { name: 'Ann Berg' }).first().click();
  await page.getByRole('heading', { name: 'Ann Berg' }).waitFor();
  await addProfile.waitFor({ state: 'detached' });
});

test.each(['light', 'dark'] as const)('a refusal has its reason at the field (%s)', async (colorScheme) => {
  const { page } = await open(await project.waitForViewAsLink(), { colorScheme });
  await page.getByRole('button', { name: 'bob' }).click();
  await chooseSpace(page, 'Employees');
  const salary = page.locator('[data-id="2"] [data-field=salary]');
  await salary.press('7');
  await salary.getByText('Your administrator can give you the permission “employees:write”.').waitFor();
  await savePicture(page, `refused-cell-${colorScheme}`);

  await page.goto(`${project.url}/#space=profiles&edit=new`);
  await page.locator('dialog [name=employeeId]').fill('Ann Berg');
  await page.keyboard.press('Enter');
  const field = page.locator('.form-field', { has: page.locator('[name=employeeId]') });
  expect(await field.getByRole('alert').innerText()).toBe(
    'You are not allowed to make this change. Nothing was changed. You may change only certain profiles.',
  );
  await savePicture(page, `refused-form-${colorScheme}`);
});

test.each(['light', 'dark'] as const)(
  'a user without the history is told so, also before a removal (%s)',
  async (colorScheme) => {
    const { page } = await open(await project.waitForViewAsLink(), { colorScheme });
    await page.getByRole('button', { name: 'bob' }).click();
    await chooseSpace(page, 'Profiles');
    await page.getByRole('button', { name: 'Add profile' }).click();
    await page.locator('dialog [name=employeeId]').pressSequentially('Bob Conti\n');
    await page.getByRole('link', { name: 'was added' }).click();
    await page.getByText('You may not see earlier versions, or put them back.').waitFor();
    await savePicture(page, `hidden-history-${colorScheme}`);

    await page.getByRole('button', { name: 'Remove' }).click();
    const dialog = page.getByRole('dialog');
    await dialog.getByText(/^This deletes profile \d \(Employee: Bob Conti\)\.$/).waitFor();
    await dialog.getByText('You cannot undo this yourself.').waitFor();
    await savePicture(page, `removal-${colorScheme}`);
    await dialog.getByRole('button', { name: 'Remove' }).click();
    await page.getByText('was removed').waitFor();
  },
);

test('an empty list has one text, whether or not it has hidden rows', async () => {
  const { page } = await open(await project.waitForViewAsLink());
  await page.getByRole('button', { name: 'eve' }).click();
  // No profile is stored. An allowance is stored, but hidden from this user.
  for (const title of ['Profiles', 'Allowances']) {
    await chooseSpace(page, title);
    await page.getByText(`There are no ${title.toLowerCase()} that you can see.`).waitFor();
  }
  await savePicture(page, 'hidden-rows');
  for (const id of [1, 2]) {
    await page.goto(`${project.url}/#space=allowances&row=${id}`);
    await page.getByRole('heading', { name: `Allowance ${id}` }).waitFor();
    await page.getByText('This allowance does not exist, or is hidden from you.').waitFor();
  }
});

test('HR is not told of hidden rows, and is not offered rows that cannot be put in', async () => {
  const { page } = await open(await project.waitForViewAsLink());
  await page.getByRole('button', { name: 'Role hr' }).click();
  await chooseSpace(page, 'Employees');
  await page.goto(`${project.url}/#space=employees&row=2`);
  await page.getByRole('button', { name: 'Change reports' }).click();
  expect(await page.locator('.row-page').innerText()).not.toMatch(/that you can see|visible only/);

  const dialog = page.getByRole('dialog', { name: 'Bob Conti' });
  await dialog.getByRole('group', { name: 'Stored employee 4' }).waitFor();
  await dialog.getByLabel('Put in an existing employee').click();
  const readOptions = () => page.locator('[role=option] span').allInnerTexts();
  await expect.poll(readOptions, { timeout: 30_000 }).toEqual(['3 · Eve Dahl', '5 · Max Greco']);
});

test('the requests of the README show each user their part of the pay', async () => {
  const [forBob = '', forPat = ''] = tokenCommands.split('\n');
  const [bob, pat] = await Promise.all([project.signIn(forBob), project.signIn(forPat)]);
  expect(await bob.codesOf(directory)).toEqual([]);
  expect(await pat.post(dashboard)).toMatchObject(withPay('16000.00', '15150.50'));
  expect(await bob.post(dashboard)).toMatchObject(withPay(null, '15150.50'));
  expect(await pat.codesOf(move)).toEqual([]);
  expect(await bob.post(dashboard)).toMatchObject(withPay(null, '6000.00'));
  expect(await bob.codesOf(payroll)).toEqual(['FORBIDDEN']);
  expect(await pat.codesOf(payroll)).toEqual([]);
});

test('"View as" says when it lists only some of the users', async () => {
  const hint = 'These are only the first users';
  const { page: before } = await open(await project.waitForViewAsLink());
  await before.getByRole('button', { name: 'max' }).waitFor();
  expect(await before.getByText(hint).count()).toBe(0);
  const permissions = before.getByRole('group', { name: 'Permissions', exact: true });
  const [list, last] = await Promise.all(
    [permissions, permissions.locator('label').last()].map((part) => part.boundingBox()),
  );
  expect(last?.y).toBeLessThan((list?.y ?? 0) + (list?.height ?? 0));

  const pat = await project.signIn(tokenCommands.split('\n')[1] ?? '');
  for (const login of ['uma', 'vic', 'wes', 'zoe']) {
    const input = `login: "${login}", name: "${login}", position: "Seller", departmentId: 2, salary: "1"`;
    expect(await pat.codesOf(`mutation { addEmployee(input: { ${input} }) { bookmark } }`)).toEqual([]);
  }
  for (const colorScheme of ['light', 'dark'] as const) {
    const { page } = await open(await project.waitForViewAsLink(), { colorScheme });
    await page.getByText(hint).waitFor();
    await savePicture(page, `view-as-${colorScheme}`);
  }
});

test('check finds nothing in the rules', async () => {
  const check = project.launch(['check']);
  expect(await check.exit(), check.output).toBe(0);
  expect(check.output).toMatch(/ok +rules/);
});

test('its own tests pass', async () => {
  const run = project.launchTests();
  expect(await run.exit(), run.output).toBe(0);
  expect(run.output).toContain('# pass 6');
});

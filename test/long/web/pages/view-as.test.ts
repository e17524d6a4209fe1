import { randomBytes } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { SignJWT } from 'jose';
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { savePicture, useBrowser } from '../../../support/browser/browser.js';
import { employeeRows, showView, untilLoaded } from '../../../support/browser/console-page.js';
import { seeText } from '../../../support/browser/editor-scenario.js';
import { asGraphiql } from '../../../support/browser/graphiql.js';
import { asPlayground } from '../../../support/browser/playground.js';
import { declareBooks, outputAfter } from '../../../support/processes/edited-project.js';
import type { Launched } from '../../../support/processes/launched.js';
import { Place } from '../../../support/processes/place.js';

/* `employee-gateway token` and "View as", with a real `start`. */

const open = useBrowser();
let place: Place;
let started: Launched;

function useStart(dotEnv: () => Promise<string>): void {
  beforeAll(async () => {
    place = await Place.create();
    await writeFile(join(place.directory, '.env'), await dotEnv());
    started = place.start();
    await started.waitForOutput(/Ctrl-C stops everything/);
  });
  afterAll(() => place?.leave());
}

async function runToken(args: string, changes: Record<string, string> = {}) {
  const launched = place.run(['token', ...args.split(' ').filter((word) => word !== '')], changes);
  return { code: await launched.exit(), output: launched.output.trim() };
}

async function send(query: string, token: string, url = place.url): Promise<string> {
  const headers = { 'content-type': 'application/json', authorization: `Bearer ${token}` };
  return (await fetch(`${url}/graphql`, { method: 'POST', headers, body: JSON.stringify({ query }) })).text();
}

const salary = '{ employee(id: 1) { salary } }';
const button = (page: Page, name: string | RegExp) => page.getByRole('button', { name });

async function viewAs(page: Page, viewer: string, checked: readonly string[] = []): Promise<void> {
  const isUser = !['unrestricted', 'visitor'].includes(viewer);
  await button(page, /^View as/).click();
  if (isUser) await page.getByLabel('Subject').fill(viewer);
  for (const name of checked) await page.getByRole('checkbox', { name, exact: true }).check();
  if (checked.length > 0) await savePicture(page, `dialog-${viewer}`);
  await button(page, isUser ? 'This user' : new RegExp(`^${viewer}$`, 'i')).click();
  await button(page, `View as: ${viewer}`).waitFor();
}

async function seeInCluster(page: Page, action: RegExp): Promise<void> {
  await showView(page, 'Cluster');
  await button(page, action).first().waitFor();
  await showView(page, 'Data');
}

async function firstRow(page: Page): Promise<string | undefined> {
  await untilLoaded(page);
  return (await employeeRows(page))[0];
}

describe('without settings', () => {
  useStart(async () => '');

  test('start accepts the printed token, and serve does not', async () => {
    const { output: token } = await runToken('--sub ann --role hr --claim tenant=acme');
    expect(await send(salary, token)).toContain('needs the permission salaries:read');
    expect(await send(salary, 'of-the-project')).toMatch(/"salary":\d+/);
    const [url] = await place.run(['serve'], { PORT: '0' }).waitForOutput(/http:\/\/127\.0\.0\.1:\d+/);
    expect(await send(salary, token, url)).toContain('works only with employee-gateway start');
    await outputAfter(started, () => declareBooks(place));
    await expect.poll(() => send('{ book(id: 1) { title } }', token)).toContain('Emma');
  });

  test.each([
    ['', {}, /--sub ann/],
    ['--unrestricted --sub ann', {}, /takes no other option/],
    ['--sub ann --permission default,salary:read', {}, /unknown permission "salary:read"/],
    ['--sub ann', { HOST: '0.0.0.0' }, /start accepts no development token/],
  ])('token %s with %j explains its refusal', async (args, changes, message) => {
    expect(await runToken(args, changes)).toEqual({ code: 2, output: expect.stringMatching(message) });
  });
});

describe('in the pages', () => {
  useStart(async () => '');

  test('the console reloads and follows the rows, and offers only what the viewer can do', async () => {
    const { page } = await open(place.url);
    expect(await firstRow(page)).toMatch(/\d$/);
    await seeInCluster(page, /^Kill/);
    await page.locator('[data-id="2"] [data-field=position]').click();
    await page.keyboard.type('Intern\n');
    await button(page, 'Undo').waitFor();

    await viewAs(page, 'Zoë', ['employees:read', 'cluster:read']);
    expect(await firstRow(page)).toMatch(/hidden$/);
    expect(await button(page, /^(Add employee|Edit|Remove)/).count()).toBe(0);
    await showView(page, 'Cluster');
    await page.locator('.drawing .node.leader').waitFor();
    expect(await button(page, /^(Kill|Freeze|Make leader)/).count()).toBe(0);
    await showView(page, 'Data');
    await untilLoaded(page);
    await place.query('mutation { updateEmployee(input: { id: 1, position: "Chief" }) { bookmark } }');
    await seeText(page, '[data-testid=employees]', /Chief/);
    await savePicture(page, 'console-of-a-reader');

    await viewAs(page, 'visitor');
    await seeText(page, 'main', /no space that you can read/);
    await viewAs(page, 'unrestricted');
    await button(page, 'Add employee').waitFor();
    expect(await button(page, 'Undo').count()).toBe(0);
    await seeInCluster(page, /^Make leader/);
  });

  test('a mistake is shown in the dialog', async () => {
    const { page } = await open(place.url, { forgives: /\b400\b/, width: 380 });
    await button(page, /^View as/).click();
    await page.getByLabel('Subject').fill('ann');
    await page.getByLabel('Claims').fill('tenant');
    await button(page, 'This user').click();
    await seeText(page, 'dialog [role=alert]', /as name=value/);
  });

  test('GraphiQL keeps its tabs, and shares the viewer with the console', async () => {
    const { page, run, seesResult } = await asGraphiql(
      await open(`${place.url}/graphiql?query=${salary}`, { colorScheme: 'dark' }),
    );
    await run();
    await seesResult(/"salary": \d+/);
    const reloaded = page.waitForEvent('load');
    await viewAs(page, 'eve', ['default']);
    await reloaded;
    await run();
    await seesResult(/"salary": null/);
    await savePicture(page, 'graphiql-of-a-user');
    await page.getByRole('link', { name: 'Console' }).click();
    expect(await firstRow(page)).toMatch(/hidden$/);
  });

  test('Playground runs queries and live queries as the viewer, unless a tab has its own token', async () => {
    const { page, run, seesResult, openTab } = await asPlayground(
      await open(`${place.url}/playground?query=${salary}`),
    );
    await run();
    await seesResult(/"salary": \d+/);
    await waitFor('the tab is stored', async () =>
      String(await page.evaluate('JSON.stringify(localStorage)')).includes(salary),
    );
    const reloaded = page.waitForEvent('load');
    await viewAs(page, 'mallory', ['default']);
    await reloaded;
    await run();
    await seesResult(/"salary": null/);

    const other = await asPlayground(await openTab(`${place.url}/playground?query=query @live ${salary}`));
    await button(other.page, 'View as: mallory').waitFor();
    await other.run();
    await other.seesResult(/"salary": null/);

    const { output: token } = await runToken('--unrestricted');
    await page.getByText('HTTP Headers').click();
    await page.locator('.CodeMirror').nth(1).click();
    await page.keyboard.insertText(JSON.stringify({ Authorization: `Bearer ${token}` }));
    await run();
    await seesResult(/"salary": \d+/);
  });
});

describe('with visitors, and tokens of the project', () => {
  const secret = randomBytes(32);
  useStart(async () => {
    await writeFile(
      join(place.directory, 'key.json'),
      JSON.stringify({ kty: 'oct', k: secret.toString('base64url') }),
    );
    return [
      'JWT_KEY_FILE=key.json\nJWT_ALGORITHMS=HS256\nJWT_ISSUER=blog\nJWT_AUDIENCE=blog',
      'JWT_ROLE_PERMISSIONS=hr=employees:read,salaries:read',
      'ANONYMOUS_PERMISSIONS=employees:read\nWEB_UIS=on',
    ].join('\n');
  });

  test('the command has the roles of .env', async () => {
    for (const args of ['--sub ann --role hr', '--unrestricted'])
      expect(await send(salary, (await runToken(args)).output)).toMatch(/"salary":\d+/);
  });

  test('the console begins as a visitor, and takes both kinds of token', async () => {
    const { page } = await open(place.url, { forgives: /\b401\b/ });
    expect(await firstRow(page)).toMatch(/hidden$/);
    await button(page, 'View as: visitor').click();
    await page.getByLabel('Its output').fill((await runToken('--sub ann')).output);
    await button(page, 'Continue').click();
    await seeText(page, 'dialog [role=alert]', /not an unrestricted token/);
    await savePicture(page, 'dialog-locked');
    await page.getByLabel('Its output').fill((await runToken('--unrestricted')).output);
    await button(page, 'Continue').click();
    await page.getByLabel('hr').waitFor();
    await button(page, 'Cancel').click();
    await viewAs(page, 'ann', ['hr']);
    expect(await firstRow(page)).toMatch(/\d$/);
    await viewAs(page, 'unrestricted');
    await seeInCluster(page, /^Kill/);
    await viewAs(page, 'visitor');

    await button(page, 'Enter token').click();
    await button(page, 'Continue without a token').click();
    await button(page, 'Enter token').click();
    const own = new SignJWT({ iss: 'blog', aud: 'blog', sub: 'bob', roles: ['hr'] });
    const token = await own.setProtectedHeader({ alg: 'HS256' }).setExpirationTime('1h').sign(secret);
    await page.getByRole('textbox', { name: 'Access token' }).fill(token);
    await page.keyboard.press('Enter');
    expect(await firstRow(page)).toMatch(/\d$/);
  });
});

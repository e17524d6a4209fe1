import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { findFreePorts } from '../../../tools/testkit/free-ports.js';
import { useBrowser } from '../../support/browser/browser.js';
import { keepLogs } from '../../support/keep-logs.js';
import { Launched } from '../../support/processes/launched.js';
import { packOnce } from '../../support/processes/packed.js';
import { findTestTarantool } from '../../support/tarantool.js';

/* Follows docs/tutorial.md as it ships, with the commands and files of its code blocks. Only the ports differ. */

const [gatewayPort, pagePort] = await findFreePorts(2);
const freePorts = new Map([
  ['4000', gatewayPort],
  ['8080', pagePort],
]);
const gatewayUrl = `http://127.0.0.1:${gatewayPort}`;
const environment = {
  ...process.env,
  TARANTOOL: (await findTestTarantool()).path,
  PORT: String(gatewayPort),
  NO_COLOR: '1',
  npm_config_offline: 'true',
};
const installed = 'node_modules/employee-gateway';

const visit = useBrowser();
const terminals: Launched[] = [];
let project: string;
let tutorial: string;

const read = (path: string): Promise<string> => readFile(join(project, path), 'utf8');
const write = (path: string, text: string): Promise<void> => writeFile(join(project, path), text);
const withFreePorts = (text: string): string =>
  text.replaceAll(/(?<=[:(])\d{4}\b/g, (number) => String(freePorts.get(number) ?? number));

function blocksOf(heading: string): readonly string[] {
  const section = tutorial.split(/^## /m).find((text) => text.startsWith(`${heading}\n`)) ?? '';
  return [...section.matchAll(/^```\w.*\n([^]*?)\n```$/gm)].map(([, code = '']) => code);
}

/** Resolves to the output of a shell script; rejects with it if the script fails. */
async function run(script: string): Promise<string> {
  const shell = new Launched(['sh', '-ec', script], environment, project);
  if ((await shell.exit()) !== 0) throw new Error(`${script}\n${shell.output}`);
  return shell.output;
}

/** Runs a command until the end of the test. */
function launch(command: string): Launched {
  const terminal = new Launched(['sh', '-c', `exec ${command}`], environment, project);
  terminals.push(terminal);
  return terminal;
}

async function ask(query: string): Promise<unknown> {
  const headers = { 'content-type': 'application/json', connection: 'close' };
  const body = JSON.stringify({ query });
  return (await fetch(`${gatewayUrl}/graphql`, { method: 'POST', headers, body })).json();
}

async function startProject(): Promise<Launched> {
  const [commands = ''] = blocksOf('Start');
  const [init = '', start = ''] = commands.split('\n');
  await run(init);
  const terminal = launch(start);
  await terminal.waitForOutput(/^Ready/m, 90_000);
  return terminal;
}

async function declareSpace(): Promise<void> {
  const [yaml = ''] = blocksOf('Declare a space');
  const [before = ''] = /^ +spaces:\n/m.exec(yaml) ?? [];
  const [, added] = yaml.split(before);
  await write('config.yaml', (await read('config.yaml')).replace(before, `${before}${added}\n`));
}

async function servePage(): Promise<void> {
  const [html = '', serve = ''] = blocksOf('Write a live page');
  await write('index.html', html);
  await launch(serve).waitForOutput(/Serving/);
}

async function openWindow(): Promise<Page> {
  const forgives = new RegExp(`^request to ${gatewayUrl}/graphql`);
  return (await visit(`http://127.0.0.1:${pagePort}/`, { forgives })).page;
}

const itemOf = (page: Page, title: string) => page.getByRole('listitem').filter({ hasText: title });

beforeAll(async () => {
  project = await mkdtemp(join(tmpdir(), 'tutorial-'));
  // Without the prefix, npm would look for a project in the folders above.
  await run(`npm install --prefix . "${await packOnce()}"`);
  tutorial = withFreePorts(await read(`${installed}/docs/tutorial.md`));
});

afterAll(async () => {
  for (const terminal of terminals) terminal.signal('SIGTERM');
  await Promise.all(terminals.map((terminal) => terminal.exit()));
  await keepLogs(project);
  await rm(project, { recursive: true });
});

test('the tutorial leads from init to a page that stays current through a failover', async () => {
  const start = await startProject();
  await declareSpace();
  await start.waitForOutput(/^Reloaded/m);

  const [mutation = '', addedTasks = '', query = '', openTasks = ''] = blocksOf('Write and read');
  expect(await ask(mutation)).toEqual(JSON.parse(addedTasks));
  expect(await ask(query)).toEqual(JSON.parse(openTasks));

  await servePage();
  const [one, other] = [await openWindow(), await openWindow()];
  await itemOf(other, 'Write a page').getByRole('checkbox', { checked: false }).waitFor();
  await itemOf(one, 'Write a page').getByRole('checkbox').click();
  await itemOf(other, 'Write a page').getByRole('checkbox', { checked: true }).waitFor();

  const urls: string[] = [];
  for (const page of [one, other]) page.on('request', (request) => urls.push(request.url()));
  const [killAndAdd = ''] = blocksOf('Kill the leader');
  expect(await run(killAndAdd)).toContain('{"task":{"title":"Survive a failover"}}');
  await start.waitForOutput(/^New leader .* without a leader/m);
  for (const page of [one, other]) {
    await itemOf(page, 'Survive a failover').waitFor();
    expect(await page.getByRole('listitem').count()).toBe(3);
  }
  // The live queries have continued: no window has opened another.
  expect(urls.filter((url) => url.includes('/stream'))).toEqual([]);

  const { page: webConsole } = await visit(`${gatewayUrl}/`);
  await webConsole.getByRole('link', { name: 'Cluster' }).click();
  await webConsole.getByRole('button', { name: /^Start/ }).click();
  await start.waitForOutput(/^Started instance/m);
});

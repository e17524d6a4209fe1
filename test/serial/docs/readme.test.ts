import { copyFile, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createClient } from 'graphql-ws';
import { expect, onTestFinished, test } from 'vitest';
import { WebSocket } from 'ws';
import { packageRoot, readPackageVersion } from '../../../src/base/package-root.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { findCodeBlocks } from '../../support/guides/code-blocks.js';
import { keepLogs } from '../../support/keep-logs.js';
import { Launched } from '../../support/processes/launched.js';
import { packOnce } from '../../support/processes/packed.js';
import { Place } from '../../support/processes/place.js';
import { findTestTarantool } from '../../support/tarantool.js';

/* Pastes each block of README.md as it is printed. Only `npm ci` is left out, which has installed this test. */

const blocks = findCodeBlocks(await readFile(join(packageRoot, 'README.md'), 'utf8')).map(({ text }) => text);
const [start = '', add = '', list = '', subscribe = '', kill = '', ...ownProject] = blocks;
const [createProject = '', spaces = '', query = '', response = '', ...untested] = ownProject;
const ready = /Ctrl-C stops everything/;

/** Pastes lines into a shell. `exec` lets the signal at the end of the test reach the last command. */
function paste(lines: string, environment: NodeJS.ProcessEnv, folder: string): Launched {
  const script = lines.trim().replace(/.*$/, 'exec $&');
  const shell = new Launched(['sh', '-ec', script], environment, folder);
  onTestFinished(async () => {
    shell.signal('SIGTERM');
    await shell.exit();
  });
  return shell;
}

test('the first screen adds and lists an employee, and its subscriber sees the leader die', async () => {
  const place = await Place.create();
  onTestFinished(() => place.leave());
  await paste(start.replace('npm ci && ', ''), place.environment, packageRoot).waitForOutput(ready, 120_000);
  await place.query(add);
  const employees = { nodes: expect.arrayContaining([{ name: 'Ann Lee', position: 'Cook', salary: 4500 }]) };
  expect(await place.query(list)).toEqual({ employees });

  const client = createClient({
    url: `${place.url.replace('http', 'ws')}/graphql`,
    webSocketImpl: WebSocket,
  });
  onTestFinished(() => client.dispose());
  const events = client.iterate({ query: subscribe });
  const readKind = async () => Object((await events.next()).value).data.leadershipChanged.kind;
  expect(await readKind()).toBe('CURRENT');

  const drill = paste(kill, place.environment, packageRoot);
  expect(await drill.exit(), drill.output).toBe(0);
  const kind = await readKind();
  expect(kind === 'LOST' ? await readKind() : kind).toBe('ELECTED');
  expect(await place.query(list)).toEqual({ employees });
});

test('an own project serves the spaces that are pasted into its config.yaml', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'readme-'));
  onTestFinished(async () => {
    await keepLogs(folder);
    await rm(folder, { recursive: true });
  });
  await copyFile(await packOnce(), join(folder, `employee-gateway-${readPackageVersion()}.tgz`));
  const { path } = await findTestTarantool();
  const environment = { ...process.env, TARANTOOL: path, PORT: '0', npm_config_offline: 'true' };
  const shell = paste(createProject, environment, folder);
  const [url] = await shell.waitForOutput(/http:\/\/[\d.:]+\/graphql/, 120_000);
  await shell.waitForOutput(ready);

  const configPath = join(folder, 'config.yaml');
  const config = await readFile(configPath, 'utf8');
  await writeFile(configPath, config.replace(/^ +spaces:\n/m, `$&${spaces}`));
  const headers = { 'content-type': 'application/json', connection: 'close' };
  await waitFor('the spaces are served', async () => {
    const answer = await fetch(url, { method: 'POST', headers, body: JSON.stringify({ query }) });
    expect(await answer.json()).toEqual(JSON.parse(response));
    return true;
  });
  expect(untested).toEqual([]);
});

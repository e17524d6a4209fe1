import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, readFile, rm, writeFile, copyFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { packageRoot } from '../../../src/base/package-root.js';
import { findFreePorts } from '../../../tools/testkit/free-ports.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { readDeployed } from '../../support/hosts/deploy.js';
import { keepLogs } from '../../support/keep-logs.js';
import { Launched } from '../../support/processes/launched.js';
import { packOnce } from '../../support/processes/packed.js';
import { findTestTarantool } from '../../support/tarantool.js';

/* A new user in a new folder: the steps of README.md, then those of docs/operations.md. Each test continues the one before. */

const tarantool = await findTestTarantool();
const environment = {
  ...process.env,
  TARANTOOL: tarantool.path,
  PORT: '0',
  CLONE: packageRoot,
  NO_COLOR: '1',
};
const application = 'node_modules/employee-gateway/cluster/instances.enabled/employees';
const program = 'node_modules/.bin/employee-gateway';
const raise = 'mutation { raiseSalaries(position: "Manager", percent: 10) { salary } }';
const raised = { data: { raiseSalaries: [{ salary: 5500 }] } };
let root: string;

const inProject = (path: string): string => join(root, 'my café [2]', path);
const read = (path: string): Promise<string> => readFile(inProject(path), 'utf8');

/** Runs a shell script in the project. Resolves to its output; rejects with it if the script fails. */
async function run(script: string): Promise<string> {
  const shell = new Launched(['timeout', '280', 'sh', '-ec', script], environment, inProject('.'));
  if ((await shell.exit()) !== 0) throw new Error(`${script}\n${shell.output}`);
  return shell.output;
}

/** Runs a command in the project, until the end of the test. */
function launch(command: string, signal: NodeJS.Signals = 'SIGTERM'): Launched {
  const launched = new Launched(['sh', '-c', `exec ${command}`], environment, inProject('.'));
  onTestFinished(async () => {
    launched.signal(signal);
    await launched.exit();
  });
  return launched;
}

async function ask(gateway: Launched, query: string): Promise<object> {
  const [url] = await gateway.waitForOutput(/http:\/\/[\d.:]+\/graphql/, 60_000);
  const headers = { 'content-type': 'application/json', connection: 'close' };
  return Object(
    await (await fetch(url, { method: 'POST', headers, body: JSON.stringify({ query }) })).json(),
  );
}

const fromTarball = 'npm install --offline ../package.tgz';
// A repository of its own: the clone can be shallow, detached or changed.
const fromGit = `
  git init --quiet ../repository
  git -C ../repository --work-tree "$CLONE" add --all
  git -C ../repository -c user.name=Test -c user.email=test@example.com commit --quiet --no-gpg-sign --message Test
  npm_config_prefer_offline=true npm install --no-audit "git+file://$(realpath ../repository)"`;

const migration = "return function() box.space.employees:update(2, {{'=', 'name', 'Migrated'}}) end";

async function waitForMigration(gateway: Launched): Promise<void> {
  const isDone = async () =>
    JSON.stringify(await ask(gateway, '{ employee(id: 2) { name } }')).includes('Migrated');
  await waitFor('the migration has run', isDone, { timeoutMs: 60_000 });
}

describe('A CommonJS project, with the package from a tarball', () => testProject(fromTarball, 'commonjs'));
describe('A project of ES modules, with the package from a git URL', () => testProject(fromGit, 'module'));

function testProject(install: string, type: 'commonjs' | 'module'): void {
  beforeAll(async () => {
    root = await mkdtemp(join(tmpdir(), 'project-'));
    await copyFile(await packOnce(), join(root, 'package.tgz'));
    await mkdir(inProject('.'));
    await writeFile(inProject('package.json'), JSON.stringify({ name: 'shop', type }));
  });
  afterAll(async () => {
    await keepLogs(root);
    await rm(root, { recursive: true });
  });

  test('installs the package and the 13 that it includes, without a warning', async () => {
    const warnings = (await run(install)).match(/^npm warn .*/gim) ?? [];
    // npm says of every git URL that it has no integrity to check.
    expect(warnings.filter((line) => !(install === fromGit && line.includes('integrity')))).toEqual([]);
    const lock = await read('package-lock.json');
    expect(lock.match(/"node_modules\//g)).toHaveLength(14);
    expect(lock).not.toContain('hasInstallScript');
  });

  test('start serves the example and its pages, with the data in the folder', async () => {
    // The default ports can be in use.
    for (const [index, port] of (await findFreePorts(3)).entries())
      await run(`sed -i "s/:330${index + 1}'/:${port}'/" ${application}/config.yaml`);
    const start = launch(`${program} start`);
    expect(await ask(start, '{ employee(id: 1) { name } }')).toEqual({
      data: { employee: { name: 'John Doe' } },
    });
    const [url] = await start.waitForOutput(/http:\S+\/graphiql/);
    const page = await fetch(url, { headers: { 'accept-encoding': 'br, gzip', connection: 'close' } });
    const script = /src="(.+?\.js)"/.exec(await page.text())?.[1] ?? '';
    const { headers } = await fetch(new URL(script, url), {
      method: 'HEAD',
      headers: { 'accept-encoding': 'br, gzip' },
    });
    expect(headers.get('content-encoding')).toBe('gzip');
    expect(existsSync(inProject('.data/instance001/node.log'))).toBe(true);
  });

  test('init writes the spaces on top and an operation with types and a test, and overwrites nothing', async () => {
    await run('npx --no employee-gateway init');
    await run('"$CLONE/node_modules/.bin/tsc" -p operations');
    expect(await run('node --test')).toMatch(/pass 2\n.*fail 0/);
    const [manual = ''] = /(?<=\]\().+(?=\))/.exec(await read('README.md')) ?? [];
    expect(await read(manual)).toMatch(/^# Manual/);
    expect(await read('config.yaml')).toMatch(/^# yaml-language-server: .*\nroles:/);
    await run(
      "sed -i 's/^    spaces:/&\\n      rooms: { fields: [{ name: id, type: unsigned }, { name: title, type: string }] }/' config.yaml",
    );
    expect(await run(`${program} init`)).not.toContain('Wrote');
    expect(await run(`${program} schema`)).toContain('type Room ');
  });

  test('the types of employee-gateway/testing need no other package', async () => {
    const source = `
      import { RequestError, startTestGateway } from 'employee-gateway/testing';
      export async function use(error: RequestError): Promise<[number, string | undefined]> {
        const gateway = await startTestGateway();
        await gateway[Symbol.asyncDispose]();
        // @ts-expect-error
        gateway.as({ roles: [] });
        return [(await gateway.as('visitor').request<{ count: number }>('')).count, error.code];
      }`;
    await writeFile(inProject('typed.ts'), source);
    await run('"$CLONE/node_modules/.bin/tsc" --noEmit --strict --module nodenext --target es2023 typed.ts');
    await run(`rm typed.ts; node -e "require('employee-gateway/testing').startTestGateway.name"`);
  });

  test('a start that fails has written the types', async () => {
    expect(await run(`echo '(' > operations/draft.ts; ${program} start || rm operations/draft.ts`)).toContain(
      'operations/draft.ts:',
    );
    expect(await read('operations/spaces.d.ts')).toContain('interface Room ');
  });

  test('start serves its spaces and operations, and runs its migrations', async () => {
    await mkdir(inProject('migrations'));
    await writeFile(inProject('migrations/0002_name.lua'), migration);
    const start = launch(`${program} start`);
    expect(await ask(start, '{ rooms { nodes { id } } }')).toEqual({ data: { rooms: { nodes: [] } } });
    expect(await ask(start, raise)).toEqual(raised);
    await waitForMigration(start);
  });

  test('nodes run in its folder as under tt, and serve and check use them', async () => {
    const script = tarantool.engine === 'tarantool2' ? `${application}/tarantool2/start.lua` : '';
    const node = `env LUA_PATH="$PWD/${application}/?.lua;;" RECORDS_MIGRATIONS_DIR="$PWD/migrations" "$TARANTOOL" ${script}`;
    for (const number of [1, 2, 3])
      launch(`${node} --name instance00${number} --config config.yaml`, 'SIGKILL');
    await waitFor('a leader is writable', () => run(`${program} topology`).catch(() => null), {
      timeoutMs: 60_000,
    });
    const serve = launch(`${program} serve`);
    const isServed = async () =>
      JSON.stringify(await ask(serve, '{ rooms { nodes { id } } employee(id: 1) { name } }')).match(
        /^(?!.*"errors").*John Doe/,
      );
    await waitFor('the spaces are served', isServed, { timeoutMs: 60_000 });
    expect(await ask(serve, raise)).toEqual(raised);
    await waitForMigration(serve);
    expect(await run(`${program} check || true`)).toMatch(/instance00\d/);
  });

  test('the commands for systemd put it where the units look for it, also a second time', async () => {
    const [commands = ''] =
      /^mkdir -p \/etc\/employees[^`]+/m.exec(await readDeployed('../docs/operations.md')) ?? [];
    const gateway =
      'env CLUSTER_CONFIG="$(realpath /etc/employees/config.yaml)" node /opt/employee-gateway/dist/bundled/employee-gateway.js';
    const script = `${commands}${commands}cd /opt/employee-gateway; ${gateway} schema`;
    expect(await run(script.replaceAll(/(?<=[ =])\/(?:etc|opt)\//g, `${root}$&`))).toContain('raiseSalaries');
    expect(existsSync(join(root, 'opt/tarantool/employees/roles/records.lua'))).toBe(true);
    expect(existsSync(join(root, 'opt/tarantool/employees/migrations/0002_name.lua'))).toBe(true);
  });

  test('the Dockerfile collects the package, and the operations with all that they import', async () => {
    const [script = ''] = /(?<=^RUN )[^]+?\n\n/m.exec(await readDeployed('Dockerfile')) ?? [];
    await run(`
      mkdir node_modules/word && touch node_modules/word/index.js
      echo "import 'word';" > helper.ts
      echo "import '../helper';" >> operations/salaries.ts`);
    await run(`${script}rm -r node_modules helper.ts`);
    expect(existsSync(join(root, 'project/config.yaml'))).toBe(false);
    expect(
      await run(
        'cp config.yaml ../project; cd ../project; node ../package/dist/bundled/employee-gateway.js schema',
      ),
    ).toContain('raiseSalaries');
  });
}

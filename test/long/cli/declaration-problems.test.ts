import { readFile, writeFile } from 'node:fs/promises';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { parse, stringify } from 'yaml';
import { prepareStepCall } from '../../../src/admin/steps/step-protocol.js';
import { readClusterConfig } from '../../../src/config/cluster-config.js';
import { compileConfig } from '../../../src/config/compiled-config.js';
import { createConsoleEvaluator } from '../../../src/local/node-console.js';
import type { Launched } from '../../support/processes/launched.js';
import { Place } from '../../support/processes/place.js';

/* Rows and spaces that contradict a stored declaration: npm start is ready, and everything that people look at names them. */

let place: Place;
let refused: Launched;
let start: Launched;

/** Declares employees with unique names or without, and offices, whose title has this type. */
async function declare(isUnique: boolean, type: string): Promise<void> {
  const config: unknown = parse(await readFile(place.configPath, 'utf8'));
  const { spaces } = Object(config).roles_cfg['roles.records'];
  spaces.employees.fields[1].unique = isUnique;
  const id = { name: 'id', type: 'unsigned' };
  spaces.offices = { fields: [id, { name: 'title', type, is_nullable: true }] };
  await writeFile(place.configPath, stringify(config));
}

const isUp = /Ctrl-C stops everything/;
const equalNames = 'spaces.employees.fields[1]: name is unique, but rows 1 and 3 have equal values';
const otherType =
  'spaces.offices.fields[1]: declared as unsigned, but it is stored as string; add another field';

const omitLines = (output: string): string => output.replaceAll(/line \d+, /g, '');

/** Stores the declaration of config.yaml, as a release does whose plan has passed before the rows were written. */
async function storeWithoutPlan(): Promise<void> {
  const declaration = await compileConfig(await readClusterConfig(place.configPath));
  await declare(false, 'string');
  const former = place.start();
  const [, leader = ''] = await former.waitForOutput(/(instance\d+) .* leader +process/);
  const call = prepareStepCall('release.store', declaration);
  const evaluate = createConsoleEvaluator(place.dataDir);
  call.parseOutput(leader, await evaluate(leader, call.expression, AbortSignal.timeout(30_000)));
  former.signal('SIGTERM');
  await former.exit();
  await declare(true, 'unsigned');
}

beforeAll(async () => {
  place = await Place.create();
  await declare(false, 'string');
  const first = place.start();
  await first.waitForOutput(isUp);
  await place.query(
    'mutation { addEmployee(input: { name: "John Doe", position: "Engineer", salary: 1 }) { bookmark } }',
  );
  await place.query('mutation { addOffice(input: { title: "North" }) { bookmark } }');
  first.signal('SIGTERM');
  await first.exit();
  await declare(true, 'unsigned');
  refused = place.start();
  await refused.exit();

  await storeWithoutPlan();
  start = place.start();
  await start.waitForOutput(isUp);
});
afterAll(() => place.leave());

async function run(command: string, ...options: readonly string[]) {
  const launched = place.run([command, ...options]);
  return { code: await launched.exit(), output: launched.output };
}

test('npm start refuses such a change, and names the rows', async () => {
  expect(await refused.exit()).toBe(1);
  expect(omitLines(refused.output)).toContain(`  - field name: ${equalNames}`);
  expect(refused.output).toContain('nothing was changed');
});

test('npm start prints them with what to do', async () => {
  const [list = ''] = await start.waitForOutput(
    /The spaces in .* have problems\. Everything else works\.\n.*employees.*\n.*offices.*\nChange the declaration/,
  );
  expect(omitLines(list)).toContain(`  - field name: ${equalNames}\n  - field title: ${otherType}\n`);
});

test('the error of a request for a space that is not served names the field', async () => {
  await expect(place.query('{ offices { nodes { id } } }')).rejects.toThrow(
    /cannot serve part of this request: it cannot apply \S*spaces\.offices\.fields\[1\]; .*Try again later/,
  );
});

test('check, topology and /readyz list them', async () => {
  const checked = await run('check');
  expect(checked.code).toBe(1);
  expect(checked.output.match(/^error +schema +.*$/gm)).toEqual([
    expect.stringContaining(`field name: ${equalNames}`),
    expect.stringContaining(otherType),
  ]);

  const topology = await run('topology');
  expect(topology.code).toBe(0);
  expect(omitLines(topology.output)).toContain(
    `!  field name: ${equalNames}\n!  field title: ${otherType}\n`,
  );
  const paths = ['spaces.employees.fields[1]', 'spaces.offices.fields[1]'].map((path) => ({ path }));
  expect(JSON.parse((await run('topology', '--json')).output)).toMatchObject({ declarationProblems: paths });

  const ready = await fetch(`${place.url}/readyz`, { headers: { connection: 'close' } });
  expect(ready.status).toBe(200);
  expect(await ready.json()).toMatchObject({ status: 'ready', declarationProblems: paths });
});

test('npm start prints the list again when a row is corrected, not when another node leads', async () => {
  const [, pid] = await start.waitForOutput(/ leader +process (\d+)/);
  const before = start.output.length;
  process.kill(Number(pid), 'SIGKILL');
  await start.waitForOutput(/New leader/);
  await place.query('mutation { updateEmployee(input: { id: 3, name: "Joan Doe" }) { bookmark } }');
  await start.waitForOutput(
    new RegExp(`^[^]{${before}}[^]*The spaces in .* have problems[^]*Change the declaration`),
  );
  const printed = start.output.slice(before);
  expect(omitLines(printed).match(/ - field .*/g)).toEqual([` - field title: ${otherType}`]);
  expect(printed).not.toContain('no problems any more');
});

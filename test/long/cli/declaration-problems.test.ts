import { readFile, writeFile } from 'node:fs/promises';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { parse, stringify } from 'yaml';
import type { Launched } from '../../support/processes/launched.js';
import { Place } from '../../support/processes/place.js';

/* Rows and spaces that contradict a changed declaration: npm start is ready, and everything that people look at names them. */

let place: Place;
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
  start = place.start();
  await start.waitForOutput(isUp);
});
afterAll(() => place.leave());

async function run(command: string, ...options: readonly string[]) {
  const launched = place.run([command, ...options]);
  return { code: await launched.exit(), output: launched.output };
}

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

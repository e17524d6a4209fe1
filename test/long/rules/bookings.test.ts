import { execFileSync } from 'node:child_process';
import { mkdir, readFile, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { parse } from 'yaml';
import { getDefaultClusterConfigPath, packageRoot } from '../../../src/base/package-root.js';
import { callerOf } from '../../support/callers.js';
import { Launched, Place } from '../../support/processes/launched.js';

/* examples/bookings, set up as its README says. */

const example = join(packageRoot, 'examples/bookings');
const program = [process.execPath, join(packageRoot, 'dist/src/cli/employee-gateway.js')];
const readme = await readFile(join(example, 'README.md'), 'utf8');
const [setup = '', tokenCommands = '', found = '', furnish = '', joinAndBook = '', confirm = ''] = Array.from(
  readme.matchAll(/^```\w+\n(.*?)^```/gms),
  ([, text]) => text,
);

let place: Place;
let gateway: Launched;

const launch = (command: readonly string[]) => new Launched([...command], place.environment, place.directory);

beforeAll(async () => {
  place = await Place.create();
  await mkdir(join(place.directory, 'node_modules'));
  await symlink(packageRoot, join(place.directory, 'node_modules/employee-gateway'));
  execFileSync('sh', ['-ec', setup.replace(/^npx .*/m, '')], { cwd: place.directory });
  const config = await readFile(place.configPath, 'utf8');
  await writeFile(
    place.configPath,
    config.replaceAll(/:330(\d)/g, (_, number) => `:${place.ports[number - 1]}`),
  );
  gateway = launch([...program, 'start']);
  await gateway.waitForOutput(/Ctrl-C stops everything/);
});
afterAll(async () => {
  gateway.signal('SIGTERM');
  await gateway.exit();
  await place.leave();
});

const typesIn = (folder: string) => readFile(join(folder, 'operations/spaces.d.ts'), 'utf8');

async function signInWith(tokenCommand: string) {
  const options = tokenCommand.replace('npx employee-gateway ', '').split(' ');
  const run = launch([...program, ...options]);
  expect(await run.exit(), run.output).toBe(0);
  return callerOf(place.url, /^eyJ\S+/m.exec(run.output)?.[0]);
}

test('the example has the cluster of a new project, and current types', async () => {
  const [bookings, shipped] = await Promise.all(
    [join(example, 'config.yaml'), getDefaultClusterConfigPath(packageRoot)].map(async (path) => ({
      ...parse(await readFile(path, 'utf8')),
      roles_cfg: null,
    })),
  );
  expect(bookings).toEqual(shipped);
  expect(await typesIn(example)).toBe(await typesIn(place.directory));
});

test('the requests of the README lead from a new organization to a confirmed booking', async () => {
  const [forAnn = '', forBob = ''] = tokenCommands.split('\n');
  const [ann, bob] = await Promise.all([signInWith(forAnn), signInWith(forBob)]);
  expect(await ann.post(found)).toEqual({ data: { foundOrganization: { id: '1' } } });
  expect(await ann.codesOf(furnish)).toEqual([]);
  expect(await bob.post(joinAndBook)).toEqual({
    data: { acceptInvitation: { role: 'MEMBER' }, book: { id: '1', status: 'TENTATIVE' } },
  });
  expect(await bob.post(confirm)).toEqual({ data: { updateBooking: { booking: { status: 'CONFIRMED' } } } });
  expect(await callerOf(place.url).codesOf('{ rooms { totalCount } }')).toEqual(['FORBIDDEN']);
});

test('check finds nothing in the rules', async () => {
  const check = launch([...program, 'check']);
  expect(await check.exit(), check.output).toBe(0);
  expect(check.output).toMatch(/ok +rules/);
});

test('its own tests pass, with eight generated mutations for each of the nine spaces', async () => {
  const run = launch([process.execPath, '--test', '--test-concurrency=2', '--test-reporter=tap']);
  expect(await run.exit(), run.output).toBe(0);
  expect(run.output.match(/^ *ok .* stays within one organization$/gm)).toHaveLength(8 * 9);
  expect(run.output).toContain('# pass 83');
});

import { execFileSync } from 'node:child_process';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { callerOf } from '../../support/callers.js';
import { ExampleProject, readCodeBlocks } from '../../support/processes/example-project.js';

/* examples/bookings, set up as its README says. Each test continues the one before. */

const [
  ,
  tokenCommands = '',
  found = '',
  furnish = '',
  joinAndBook = '',
  confirm = '',
  hold = '',
  pay = '',
  close = '',
] = await readCodeBlocks('bookings');

let project: ExampleProject;

beforeAll(async () => {
  project = await ExampleProject.start('bookings');
});
afterAll(() => project.stop());

test('the example has the cluster of a new project, and current types', () => project.expectCurrentFiles());

test('the requests of the README lead from a new organization to a paid booking, and to its removal', async () => {
  const [forAnn = '', forBob = ''] = tokenCommands.split('\n');
  const [ann, bob] = await Promise.all([project.signIn(forAnn), project.signIn(forBob)]);
  expect(await ann.post(found)).toEqual({ data: { foundOrganization: { id: '1' } } });
  expect(await ann.codesOf(furnish)).toEqual([]);
  const { data: joined } = await bob.post<{ book: { id: string } }>(joinAndBook);
  expect(joined).toMatchObject({ acceptInvitation: { role: 'MEMBER' }, book: { status: 'TENTATIVE' } });
  expect(await bob.post(confirm, { id: joined?.book.id })).toEqual({
    data: { updateBooking: { booking: { status: 'CONFIRMED' } } },
  });

  const { data: held } = await bob.post<{ book: { id: string } }>(hold);
  const script = pay.replace('http://localhost:4000', new URL(project.url).origin);
  expect(
    execFileSync('sh', ['-ec', `id=${held?.book.id}\n${script}`], { encoding: 'utf8', stdio: 'pipe' }),
  ).toBe('ok');
  expect(await bob.post(`{ booking(id: ${held?.book.id}) { status holdUntil } }`)).toEqual({
    data: { booking: { status: 'CONFIRMED', holdUntil: null } },
  });

  expect(await ann.post(close)).toEqual({ data: { closeOrganization: true } });
  // The slug is free after the last step.
  await expect.poll(() => ann.codesOf(found), { timeout: 20_000 }).toEqual([]);
  expect(await callerOf(project.url).codesOf('{ rooms { totalCount } }')).toEqual(['FORBIDDEN']);
});

test('check finds nothing in the rules', async () => {
  const check = project.launch(['check']);
  expect(await check.exit(), check.output).toBe(0);
  expect(check.output).toMatch(/ok +rules/);
});

test('its own tests pass, with eight generated mutations for each of the ten spaces', async () => {
  const run = project.launchTests(['--test-concurrency=2']);
  expect(await run.exit(), run.output).toBe(0);
  expect(run.output.match(/^ *ok .* stays within one organization$/gm)).toHaveLength(8 * 10);
  expect(run.output).toContain('# pass 102');
});

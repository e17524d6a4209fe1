import { afterAll, beforeAll, expect, test } from 'vitest';
import { ExampleProject, readCodeBlocks } from '../../support/processes/example-project.js';

/* examples/hr, set up as its README says. */

const [, tokenCommands = '', directory = '', dashboard = '', move = '', payroll = ''] =
  await readCodeBlocks('hr');

let project: ExampleProject;

beforeAll(async () => {
  project = await ExampleProject.start('hr');
});
afterAll(() => project.stop());

const withPay = (...sums: readonly (string | null)[]) => ({
  data: { employees: { groups: sums.map((grossPay) => ({ sum: { grossPay } })) } },
});

test('the example has the cluster of a new project, and current types', () => project.expectCurrentFiles());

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

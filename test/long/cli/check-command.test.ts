import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeAll, expect, onTestFinished, test } from 'vitest';
import { z } from 'zod';
import { bundledProgram } from '../../../tools/testkit/bundled-program.js';
import { useCluster } from '../../support/cluster.js';
import { Launched } from '../../support/processes/launched.js';
import { waitForReplication } from '../../support/replication.js';

const cluster = useCluster();
beforeAll(async () => {
  await waitForReplication(cluster());
});

const report = z.object({
  ok: z.boolean(),
  errors: z.number(),
  findings: z.array(
    z.object({
      item: z.string(),
      // `problem` is the deprecated name of `error`.
      level: z.enum(['ok', 'warning', 'error']),
      text: z.string(),
      fix: z.string().nullable(),
    }),
  ),
});

async function check(environment: Record<string, string> = {}, ...args: readonly string[]) {
  const command = new Launched([process.execPath, bundledProgram, 'check', ...args], {
    PATH: process.env['PATH'] ?? '',
    CLUSTER_CONFIG: cluster().definition.path,
    ...environment,
  });
  const code = await command.exit();
  return { code, output: command.output };
}

/** Level, text and fix of each finding of a check. */
async function findings(environment: Record<string, string> = {}) {
  const { code, output } = await check(environment, '--json');
  const result = report.parse(JSON.parse(output));
  const of = (item: string) =>
    result.findings
      .filter((finding) => finding.item === item)
      .map(({ level, text, fix }) => `${level}: ${text}${fix === null ? '' : `: ${fix}`}`);
  return { code, errors: result.errors, of };
}

test('employee-gateway check has no errors for a healthy cluster', async () => {
  const { code, output } = await check();
  expect(output).not.toMatch(/^error/m);
  expect(code).toBe(0);
  for (const name of cluster().names)
    expect(output).toMatch(
      new RegExp(`^ok +nodes +${name} at 127\\.0\\.0\\.1:\\d+ responds in [\\d.]+ ms$`, 'm'),
    );
  expect(output).toMatch(/^ok +quorum +3 of 3 nodes are reachable, 2 are needed; 1 more can fail$/m);
  expect(output).toMatch(/^ok +rights +gateway can call 6 functions and nothing else$/m);
  expect(output).toMatch(/^ok +fencing +strict on instance001, instance002, instance003$/m);
  expect(output).toMatch(/^ok +synchronous +employees, requests$/m);
  expect(output).toMatch(/^warning +durability +wal.mode is write on instance001, instance002, instance003/m);
  expect(output).toMatch(/^ok +disk +at least [\d,]+ MiB free$/m);
  expect(output).toMatch(/^ok +schema +version 1$/m);
  expect(output).toMatch(/^ok +clock-skew +at most \d+ ms$/m);
  expect(output).toMatch(/^ok +release +package [\d.]+, declaration [\da-f]{12}$/m);
  expect(output).toMatch(/^Passed: 0 errors/m);
});

test('it reports a misspelt option once, also with --settings', async () => {
  const config = join(cluster().directory, 'misspelt.yaml');
  await writeFile(config, `${await readFile(cluster().definition.path, 'utf8')}\nsql: {cache_szie: 1}\n`);
  for (const args of [[], ['--settings']]) {
    const { code, output } = await check({ CLUSTER_CONFIG: config }, ...args);
    expect(code).toBe(1);
    expect(output.match(/^.*cache_szie.*$/gm)).toEqual([
      expect.stringMatching(/^error +options +sql\.cache_szie .*did you mean cache_size\?$/),
    ]);
  }
});

test('it reports a wrong password', async () => {
  const { code, errors, of } = await findings({ TARANTOOL_PASSWORD: 'wrong' });
  expect(code).toBe(1);
  expect(of('nodes')).toEqual(
    cluster().names.map(() =>
      expect.stringMatching(
        /^error: \w+ at \S+ rejects user gateway: password refused .*: set TARANTOOL_PASSWORD_FILE or/,
      ),
    ),
  );
  expect(errors).toBe(cluster().names.length + 2);
});

test('it reports a privilege that the gateway does not need', async () => {
  const leader = await cluster().waitForLeader();
  const what = `'gateway', 'read,write', 'space', 'employees'`;
  await cluster().evaluate(leader, `box.schema.user.grant(${what})`);
  await waitForReplication(cluster());
  const { code, of } = await findings();
  await cluster().evaluate(leader, `box.schema.user.revoke(${what})`);
  expect(code).toBe(1);
  expect(of('rights')).toEqual([
    expect.stringMatching(
      /^error: gateway has privileges that it does not need on .*: read and write on space employees/,
    ),
  ]);
});

/** Writes the mark of an archive with these ages in seconds, and removes the mark when the test ends. */
async function writeArchiveMark(ages: { mark: number; archive: number }): Promise<void> {
  const leader = await cluster().waitForLeader();
  const key = "require('records.storage.archive_mark').KEY";
  await cluster().evaluate(
    leader,
    `local ages = ...
     local function ago(seconds) return require('fiber').time64() - seconds * 1000000LL end
     box.space._schema:replace({${key}, {at = ago(ages.mark), archived_until = ago(ages.archive), declaration = 'any'}})`,
    ages,
  );
  onTestFinished(async () => {
    await cluster().evaluate(leader, `box.space._schema:delete(${key})`);
  });
}

test.each([
  ['is behind', { mark: -3_600, archive: 300 }, 0, /^warning: running, \d+ min behind: wait /],
  ['has stopped', { mark: 7_200, archive: 7_200 }, 1, /^error: not running, 2 h behind: start /],
  [
    'was marked by a clock that is ahead',
    { mark: -3_600, archive: -3_600 },
    0,
    /^ok: running, 0.0 ms behind$/,
  ],
])('it reports an archive that %s', async (_, ages, exitCode, line) => {
  await writeArchiveMark(ages);
  const { code, of } = await findings();
  expect(of('archive')).toEqual([expect.stringMatching(line)]);
  expect(code).toBe(exitCode);
});

test('it has no line for a cluster without an archive', async () => {
  expect((await findings()).of('archive')).toEqual([]);
});

test('it reports a killed node and the remaining quorum', async () => {
  const dead = await cluster().waitForLeader();
  await cluster().kill(dead);
  const leader = await cluster().waitForLeader({ not: dead });
  const { code, of } = await findings();
  expect(code).toBe(1);
  expect(of('nodes').filter((text) => text.startsWith('error'))).toEqual([
    expect.stringMatching(new RegExp(`^error: ${dead} at \\S+ is not running .*: start it`)),
  ]);
  expect(of('quorum')).toEqual([
    'warning: 2 of 3 nodes are reachable, 2 are needed; no more can fail: start the missing nodes',
  ]);
  expect(of('leader')).toEqual([expect.stringMatching(new RegExp(`^ok: ${leader} is the leader of term`))]);
  expect(of('replication')).toEqual([expect.stringMatching(/^ok: all reachable nodes replicate/)]);
  await cluster().restart(dead);
  await waitForReplication(cluster());
});

test('it reports a frozen node within seconds', async () => {
  const leader = await cluster().waitForLeader();
  const frozen = cluster().names.find((name) => name !== leader) ?? '';
  await cluster().freeze(frozen);
  const { code, of } = await findings();
  cluster().thaw(frozen);
  expect(code).toBe(1);
  expect(of('nodes').filter((text) => !text.startsWith('ok'))).toEqual([
    expect.stringMatching(new RegExp(`^error: ${frozen} at \\S+ does not respond .*: check its host`)),
  ]);
});

test('with --settings it does not connect to the nodes', async () => {
  const config = join(cluster().directory, 'elsewhere.yaml');
  const text = await readFile(cluster().definition.path, 'utf8');
  await writeFile(
    config,
    text.replaceAll(/127\.0\.0\.1:\d+/g, (_, index: number) => `127.0.0.1:${1000 + (index % 60_000)}`),
  );
  const { code, output } = await check({ CLUSTER_CONFIG: config }, '--settings');
  expect(code).toBe(0);
  expect(output).not.toMatch(/^\w+ +nodes/m);
  expect(output).toMatch(/^Passed: 0 errors, 0 warnings$/m);
});

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { expect, onTestFinished, test } from 'vitest';
import { ExactCpuTime, parseUsage, readUsage } from '../../../../tools/bench/harness/process-usage.js';

test('CPU time is the user and system time, whatever the name of the program', () => {
  const stat = '77 (node) x (y)) S 1 77 77 0 -1 4194560 0 0 0 0 150 25 0 0 20 0 11 0 900 1000 200';
  expect(parseUsage(stat, 'Name:\tnode\nVmRSS:\t    2048 kB\n')).toEqual({
    cpuMs: 1_750,
    residentBytes: 2 * 2 ** 20,
  });
});

test('the usage of this process can be read', async () => {
  const { cpuMs, residentBytes } = await readUsage(process.pid);
  expect(cpuMs).toBeGreaterThan(0);
  expect(residentBytes).toBeGreaterThan(2 ** 20);
});

test('the exact CPU time has that of a child, also after its exit', async () => {
  const burn = 'while (process.cpuUsage().user < 200_000); console.log(); process.stdin.resume()';
  const shell = spawn('sh', ['-c', `"$0" -e "$1"; echo; exec sleep 60`, process.execPath, burn]);
  onTestFinished(() => void shell.kill());
  const time = new ExactCpuTime(shell.pid ?? 0);

  await once(shell.stdout, 'data');
  const whileRunningMs = await time.readMs();
  expect(whileRunningMs).toBeGreaterThan(150);

  shell.stdin.end();
  await once(shell.stdout, 'data');
  expect(await time.readMs()).toBeGreaterThanOrEqual(whileRunningMs);
});

import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { findParentDeathWrapper } from '../../../src/local/parent-death-signal.js';
import { LocalNodes } from '../../../src/local/local-nodes.js';
import { NodeControl } from '../../../src/local/node-control.js';

let directory: string;
let nodes: LocalNodes;
let control: NodeControl;
let printed: string[];

beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'node-control-'));
  const command = {
    name: 'a',
    program: '/bin/sh',
    args: ['-c', 'exec sleep 100'],
    cwd: directory,
    environment: { PATH: process.env['PATH'] },
    logPath: join(directory, 'a.log'),
  };
  nodes = new LocalNodes([command], await findParentDeathWrapper());
  printed = [];
  control = new NodeControl(nodes, (line) => printed.push(line));
  await nodes.start();
});
afterEach(async () => {
  nodes.kill();
  await nodes.stop();
  await rm(directory, { recursive: true });
});

const state = async () => (await control.list())[0]?.state;

test('an action resolves when the process is frozen, resumed, killed or started', async () => {
  const first = nodes.process('a');
  expect(await state()).toBe('running');
  expect(await control.act('a', 'freeze')).toBe('done');
  expect(await state()).toBe('frozen');
  expect(await control.act('a', 'resume')).toBe('done');
  expect(await state()).toBe('running');
  expect(await control.act('a', 'kill')).toBe('done');
  expect([await state(), first?.hasExited()]).toEqual(['ended', true]);
  expect(await control.act('a', 'start')).toBe('done');
  expect(await state()).toBe('running');
  expect(nodes.process('a')?.pid).not.toBe(first?.pid);
  expect(printed.at(-1)).toBe(`Started a (process ${nodes.process('a')?.pid})`);
});

test('a process that was frozen by another process is reported as frozen, and can be killed', async () => {
  process.kill(nodes.process('a')?.pid ?? 0, 'SIGSTOP');
  await expect.poll(state).toBe('frozen');
  expect(await control.act('a', 'kill')).toBe('done');
  expect(await state()).toBe('ended');
});

test('an action that is not possible is refused with the reason', async () => {
  expect(await control.act('a', 'start')).toEqual({ refusal: 'a is running' });
  expect(await control.act('b', 'kill')).toEqual({ refusal: 'Unknown node b' });
  await control.act('a', 'kill');
  expect(await control.act('a', 'freeze')).toEqual({ refusal: 'a is not running' });
});

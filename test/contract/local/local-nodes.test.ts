import { mkdtemp, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { findParentDeathWrapper, noParentDeathSignal } from '../../../src/local/parent-death-signal.js';
import { LocalNodes, type ExitedNode } from '../../../src/local/local-nodes.js';
import type { NodeCommand } from '../../../src/node-setup/node-command.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';

let directory: string;
let nodes: LocalNodes;

beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'local-nodes-'));
});
afterEach(async () => {
  nodes.kill();
  await nodes.stop();
  await rm(directory, { recursive: true });
});

/** A shell script in place of Tarantool. */
const command = (name: string, script: string): NodeCommand => ({
  name,
  program: '/bin/sh',
  args: ['-c', script],
  cwd: directory,
  environment: { PATH: process.env['PATH'] },
  logPath: join(directory, `${name}.log`),
});

/** Appends its name to a file on SIGTERM. */
const recordStop = (name: string) =>
  `trap 'echo ${name} >> order; exit 0' TERM; echo ready; while :; do sleep 0.01; done`;

const readOrder = async () =>
  (await readFile(join(directory, 'order'), 'utf8').catch(() => '')).trim().split('\n');

async function open(...commands: readonly NodeCommand[]): Promise<void> {
  nodes = new LocalNodes(commands, await findParentDeathWrapper());
}

describe('local nodes', () => {
  test('stop the node `last` after the others', async () => {
    await open(...['a', 'b', 'c'].map((name) => command(name, recordStop(name))));
    const processes = await nodes.start();
    await waitFor('every node handles signals', async () => {
      const lines = await Promise.all(processes.map((process) => process.lastLogLines()));
      return lines.every((text) => text === 'ready');
    });
    await nodes.stop({ last: ['b'] });
    const order = await readOrder();
    expect(order).toHaveLength(3);
    expect(order.at(-1)).toBe('b');
    expect(nodes.pids.size).toBe(0);
  });

  test('report a node that exits, but not one that was stopped', async () => {
    await open(command('short', 'exit 3'), command('long', 'exec sleep 100'));
    const lost: ExitedNode[] = [];
    nodes.onUnexpectedExit((node) => lost.push(node));
    await nodes.start();
    await waitFor('the exit is reported', () => lost.length === 1);
    await nodes.stop();
    expect(lost.map(({ process, exit }) => [process.name, exit])).toEqual([
      ['short', { code: 3, signal: null }],
    ]);
  });

  test('are started only if they are not running', async () => {
    await open(command('a', 'exec sleep 100'), command('b', 'exec sleep 100'));
    const [first] = await nodes.start();
    expect(await nodes.start()).toEqual([]);
    first?.signal('SIGKILL');
    await first?.exited;
    expect((await nodes.start()).map(({ name }) => name)).toEqual(['a']);
  });

  test('return their last log lines, without those of an earlier process and without passlines', async () => {
    const script = `echo "to replicator:secret@127.0.0.1:3301, password = 'secret'"; exec sleep 100`;
    await writeFile(join(directory, 'a.log'), 'an earlier process\n');
    await open(command('a', script));
    const [process] = await nodes.start();
    const lines = await waitFor('it has logged', async () => (await process?.lastLogLines()) || null);
    expect(lines).toBe('to replicator:***@127.0.0.1:3301, password = ***');
  });

  test('truncate a log of more than 10 MB', async () => {
    const log = join(directory, 'a.log');
    await writeFile(log, Buffer.alloc(10 * 1024 * 1024 + 1, 'x'));
    await open(command('a', 'exec sleep 100'));
    await nodes.start();
    expect((await stat(log)).size).toBe(0);
  });

  test('create the directory of a node again if it was moved away', async () => {
    const logPath = join(directory, 'a', 'node.log');
    await open({ ...command('a', 'exec sleep 100'), logPath });
    await nodes.start();
    expect((await stat(logPath)).isFile()).toBe(true);
  });

  test('reject a missing program', async () => {
    nodes = new LocalNodes([{ ...command('a', ''), program: '/nowhere' }], noParentDeathSignal);
    await expect(nodes.start()).rejects.toThrow(/^Cannot start a: .*ENOENT/);
  });
});

import { rm } from 'node:fs/promises';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { readClusterConfig } from '../../../../src/config/cluster-config.js';
import { DirectConnections } from '../../../../tools/testkit/direct-connections.js';
import { waitFor } from '../../../../tools/testkit/wait-for.js';
import { Place } from '../../../support/processes/place.js';

/* What goes wrong while `npm start` starts, runs or stops the nodes. */

let place: Place;
beforeEach(async () => {
  place = await Place.create();
});
afterEach(() => place.leave());

const isUp = /Ctrl-C stops everything/;

describe('npm start', () => {
  test('stops during a start', async () => {
    const launched = place.start();
    await waitFor('nodes are starting', async () => (await place.nodeProcesses()).length > 0);
    launched.signal('SIGINT');
    expect(await launched.exit()).toBe(0);
    expect(await place.nodeProcesses()).toEqual([]);
  });

  test('stops a frozen node', async () => {
    const launched = place.start();
    await launched.waitForOutput(isUp);
    await place.freezeNode();
    launched.signal('SIGTERM');
    expect(await launched.exit()).toBe(0);
    expect(await place.nodeProcesses()).toEqual([]);
  });

  test('restarts a node that exited with an error', async () => {
    const launched = place.startNodes();
    await launched.waitForOutput(isUp);
    const connections = new DirectConnections(await readClusterConfig(place.configPath));
    const request = { user: 'admin', fn: 'dostring', args: ['os.exit(1)'], timeoutMs: 5_000 };
    await connections.call('instance002', request).catch(() => 'exited');
    connections.stop();
    await launched.waitForOutput(/instance002 \(process \d+\) exited with code 1\. Restarting it/);
    await launched.waitForOutput(/Started instance002/);
    expect(await place.nodeProcesses()).toHaveLength(3);
  });
});

describe('nodes that ignore SIGTERM', () => {
  const stubborn = "case $1 in --version) echo Tarantool 3.10.0;; *) trap '' TERM; exec sleep 1000;; esac";

  test('are killed after a timeout', async () => {
    const launched = place.startNodes({
      TARANTOOL: await place.writeProgram('stubborn', stubborn),
    });
    await waitFor('the nodes run', async () => (await place.nodeProcesses()).length === 3);
    await launched.waitForOutput(/Waiting for a leader/);
    launched.signal('SIGTERM');
    expect(await launched.exit()).toBe(0);
    expect(await place.nodeProcesses()).toEqual([]);
  });

  test('are killed immediately by a second Ctrl-C', async () => {
    const launched = place.startNodes({
      TARANTOOL: await place.writeProgram('stubborn', stubborn),
    });
    await launched.waitForOutput(/Waiting for a leader/);
    launched.signal('SIGINT');
    await launched.waitForOutput(/Stopping/);
    const again = setInterval(() => launched.signal('SIGINT'), 100);
    expect(await launched.exit()).toBe(1);
    clearInterval(again);
    await waitFor('every node has exited', async () => (await place.nodeProcesses()).length === 0, {
      timeoutMs: 1_000,
    });
  });
});

describe('no process is left', () => {
  test('after a SIGKILL of the launcher during its start', async () => {
    for (const waitMs of [0, 2, 5, 10, 20, 50]) {
      const launched = place.startNodes();
      await waitFor('a node is starting', async () => (await place.nodeProcesses()).length > 0);
      await new Promise((resolve) => setTimeout(resolve, waitMs));
      launched.signal('SIGKILL');
      await waitFor('every node has exited', async () => (await place.nodeProcesses()).length === 0, {
        timeoutMs: 2_000,
      });
      // An interrupted first start can leave a damaged directory, or none.
      await rm(place.dataDir, { recursive: true, force: true });
    }
  });

  test('after a SIGKILL of npm', async () => {
    const launched = place.npm('run', 'cluster');
    await launched.waitForOutput(isUp);
    launched.signal('SIGKILL');
    await waitFor('every node has exited', async () => (await place.nodeProcesses()).length === 0);
  });
});

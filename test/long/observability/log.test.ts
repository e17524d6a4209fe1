import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, constants, openSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { bundledProgram } from '../../../tools/testkit/bundled-program.js';
import { findFreePorts } from '../../../tools/testkit/free-ports.js';
import { writePrivateConfig } from '../../../tools/testkit/private-config.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';

/* The gateway serves its clients even if it cannot write its log. Its nodes do not run. */

let directory = '';
let child: ChildProcess | null = null;
let url = '';
let metricsUrl = '';

beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'log-'));
});
afterEach(async () => {
  if (child?.exitCode === null) {
    child.kill('SIGKILL');
    await once(child, 'exit');
  }
  await rm(directory, { recursive: true });
});

/** Starts a gateway that logs every operation. */
async function start(stdout: number | 'pipe'): Promise<ChildProcess> {
  const [port = 0, metricsPort = 0, ...ports] = await findFreePorts(5);
  const config = join(directory, 'config.yaml');
  const addresses = { ports: new Map(ports.map((each, index) => [`node${index}`, each])) };
  await writePrivateConfig(config, { reader: null, addresses, adjust: undefined });
  url = `http://127.0.0.1:${port}`;
  metricsUrl = `http://127.0.0.1:${metricsPort}/metrics`;
  const environment = {
    CLUSTER_CONFIG: config,
    PORT: String(port),
    METRICS_ADDRESS: `127.0.0.1:${metricsPort}`,
    LOG_LEVEL: 'debug',
  };
  child = spawn(process.execPath, [bundledProgram, 'serve'], {
    env: environment,
    stdio: ['ignore', stdout, 'inherit'],
  });
  await waitFor('the gateway listens', async () => (await fetch(`${url}/livez`)).ok);
  return child;
}

/** Causes more log lines than a pipe or a socket can hold. */
async function sendOperations(): Promise<void> {
  const body = JSON.stringify({ query: `query ${'N'.repeat(100)} { topology { term } }` });
  const send = async () => {
    const response = await fetch(`${url}/graphql`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body,
      signal: AbortSignal.timeout(5_000),
    });
    expect(JSON.parse(await response.text())).toEqual({ data: { topology: { term: 0 } } });
  };
  for (let sent = 0; sent < 1_000; sent += 20) await Promise.all(Array.from({ length: 20 }, send));
}

const droppedLines = async (): Promise<number> =>
  Number(
    /^employee_gateway_log_lines_dropped_total (\d+)$/m.exec(await (await fetch(metricsUrl)).text())?.[1],
  );

async function expectToStop(gateway: ChildProcess): Promise<void> {
  const ended = once(gateway, 'exit');
  gateway.kill('SIGTERM');
  expect(await ended).toEqual([0, null]);
}

/** Creates a named pipe whose reader does not read. */
function makePipe(): { readonly reader: number; readonly writer: number } {
  const path = join(directory, 'pipe');
  execFileSync('mkfifo', [path]);
  const reader = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK);
  return { reader, writer: openSync(path, 'w') };
}

describe('the gateway serves clients', () => {
  test('when the disk of its log is full', async () => {
    const disk = openSync('/dev/full', 'w');
    const gateway = await start(disk);
    closeSync(disk);
    await sendOperations();
    expect(await droppedLines()).toBeGreaterThan(1_000);
    await expectToStop(gateway);
  });

  test('when the reader of its log stalls', async () => {
    const { reader, writer } = makePipe();
    const gateway = await start(writer);
    closeSync(writer);
    await sendOperations();
    await expectToStop(gateway);
    closeSync(reader);
  });

  test('when it logs to a socket, as under systemd', async () => {
    const gateway = await start('pipe');
    await sendOperations();
    await expectToStop(gateway);
  });

  test('when the reader of its log has exited', async () => {
    const { reader, writer } = makePipe();
    const gateway = await start(writer);
    closeSync(writer);
    closeSync(reader);
    await sendOperations();
    expect(await droppedLines()).toBeGreaterThan(900);
    await expectToStop(gateway);
  });
});

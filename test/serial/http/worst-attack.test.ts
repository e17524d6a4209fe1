import { join } from 'node:path';
import { afterEach, expect, test } from 'vitest';
import { z } from 'zod';
import { packageRoot } from '../../../src/base/package-root.js';
import { readUsage } from '../../../tools/bench/harness/process-usage.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { useCluster } from '../../support/cluster.js';
import { GatewayProcess } from '../../support/processes/gateway-process.js';
import { Launched } from '../../support/processes/launched.js';

/*
 * One process sends many kinds of expensive and invalid requests at the same time, while an ordinary client uses another IP
 * address. ATTACK_SECONDS sets the duration and prints the measurements.
 */

const seconds = Number(process.env['ATTACK_SECONDS'] ?? 1);
const cluster = useCluster();

let gateway: GatewayProcess;
const helpers: Launched[] = [];
afterEach(async () => {
  for (const helper of helpers.splice(0)) helper.signal('SIGKILL');
  await gateway.end('SIGKILL');
});

const figures = z.object({
  asked: z.number(),
  p50: z.number(),
  p99: z.number(),
  longest: z.number(),
  failures: z.array(z.string()),
});

function launch(script: string): Launched {
  const path = join(packageRoot, 'test/support/attacks', script);
  const helper = new Launched([process.execPath, path, gateway.url, String(seconds)], {});
  helpers.push(helper);
  return helper;
}

/** Returns the JSON that a script prints at its end. */
async function end(helper: Launched): Promise<unknown> {
  expect(await helper.exit(), helper.output).toBe(0);
  return JSON.parse(helper.output.trim().split('\n').at(-1) ?? '');
}

const askAround = async () => figures.parse(await end(launch('ordinary-client.mjs')));

const megabytes = async (): Promise<number> =>
  Math.round((await readUsage(gateway.pid)).residentBytes / 2 ** 20);

/** The most memory that the gateway has until something has ended. */
async function mostMegabytesUntil(over: Promise<unknown>): Promise<number> {
  let isOver = false;
  const watched = over.finally(() => (isOver = true));
  let most = 0;
  await waitFor('it is over', async () => ((most = Math.max(most, await megabytes())), isOver), {
    timeoutMs: seconds * 1_000 + 30_000,
  });
  await watched;
  return most;
}

test(
  'ordinary clients are served during an attack by one subject, and the memory of the gateway is bounded',
  async () => {
    // As where others than this machine are served; the subjects are the addresses.
    const limits = { RATE_LIMIT: '100', MAX_CONNECTIONS_PER_SUBJECT: '100' };
    gateway = await GatewayProcess.start(cluster().definition.path, limits);
    await waitFor('it is ready', async () => (await fetch(`${gateway.url}/readyz`)).ok);
    const before = { ...(await askAround()), megabytes: await megabytes() };
    const ordinary = launch('ordinary-client.mjs');
    await ordinary.waitForOutput(/begun/);
    const attack = end(launch('attack.mjs'));
    const most = await mostMegabytesUntil(Promise.all([attack, ordinary.exit()]));
    const during = { ...figures.parse(await end(ordinary)), megabytes: most };
    const after = { ...(await askAround()), megabytes: await megabytes() };
    if (process.env['ATTACK_SECONDS'] !== undefined) {
      for (const told of [{ before }, { during }, { after }, { done: await attack }])
        process.stderr.write(`${JSON.stringify(told)}\n`);
    }

    for (const { failures, asked } of [before, during, after]) {
      expect(failures).toEqual([]);
      expect(asked).toBeGreaterThan(0);
    }
    expect(most).toBeLessThan(500);
    expect(gateway.output).not.toMatch(/a reason of our own|Internal error in|FATAL|heap/);
  },
  seconds * 4_000 + 60_000,
);

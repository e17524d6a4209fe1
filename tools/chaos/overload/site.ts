import { z } from 'zod';
import { PrivateCluster } from '../../testkit/private-cluster.js';
import { type Adjust, sectionOf, writeOperations } from '../../testkit/private-config.js';
import { startGateway } from '../../testkit/project-commands.js';
import { waitForSchema } from '../../testkit/wait-for-schema.js';
import { waitFor } from '../../testkit/wait-for.js';
import type { SiteOptions } from '../trials/trial.js';
import { overloadOperations, overloadSpaces } from './workloads.js';

/** Three nodes, and the gateways. */
export interface Site {
  readonly cluster: PrivateCluster;
  readonly urls: readonly string[];
}

/** Enough for the tasks that a surge leaves behind. */
const drainTimeoutMs = 120_000;

const adjust: Adjust = (config) => {
  Object.assign(sectionOf(config, 'roles_cfg', 'roles.records', 'spaces'), overloadSpaces);
};

export async function startSite({ tarantool, directory, releases, signal }: SiteOptions): Promise<Site> {
  const cluster = await PrivateCluster.start({ tarantool, directory, adjust });
  releases.defer(() => cluster.stop());
  await waitForSchema(cluster);
  const project = { configPath: cluster.definition.path, signal };
  await writeOperations(project.configPath, overloadOperations);
  const options = { releases, settings: { RATE_LIMIT: '0' } };
  return { cluster, urls: [await startGateway(project, options), await startGateway(project, options)] };
}

async function askLeader({ cluster }: Site, chunk: string, ...args: readonly unknown[]): Promise<unknown> {
  return cluster.evaluate(await cluster.waitForLeader(), chunk, ...args);
}

/** Resolves when no task is left. */
export async function waitForTasks(site: Site): Promise<void> {
  const isEmpty = `local tasks = box.space['records.tasks']
    return tasks == nil or #tasks.index.queue:select('bookSale', {limit = 1}) == 0`;
  await waitFor('all tasks are complete', () => askLeader(site, isEmpty), { timeoutMs: drainTimeoutMs });
}

export async function readLastSaleId(site: Site): Promise<number> {
  return z.number().parse(await askLeader(site, 'return (box.space.sales.index[0]:max() or {0})[1]'));
}

/** Resolves to the request numbers in the sales after an id. Reads in pages, because one long call would cause an election. */
export async function readSaleNumbers(site: Site, afterId: number): Promise<readonly number[]> {
  const readPage = `return box.space.sales:select(..., {iterator = 'GT', limit = 5000})`;
  const pageSchema = z.array(z.tuple([z.number(), z.number(), z.number()]));
  const numbers: number[] = [];
  let lastId: number | undefined = afterId;
  while (lastId !== undefined) {
    const rows = pageSchema.parse(await askLeader(site, readPage, lastId));
    numbers.push(...rows.map(([, number]) => number));
    lastId = rows.at(-1)?.[0];
  }
  return numbers;
}

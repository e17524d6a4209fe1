import { join } from 'node:path';
import { asObject } from '../../../src/base/json.js';
import { writeTable } from '../../testkit/generated-table.js';
import { GraphQLClient } from '../../testkit/graphql-client.js';
import { PrivateCluster } from '../../testkit/private-cluster.js';
import { type Adjust, sectionOf } from '../../testkit/private-config.js';
import { type Project, runToEnd, startGateway } from '../../testkit/project-commands.js';
import {
  groupByShard,
  nodeNames,
  startShardNodes,
  waitForShardLeader,
  withSharding,
} from '../../testkit/sharded-nodes.js';
import { Tokens } from '../../testkit/tokens.js';
import { waitFor } from '../../testkit/wait-for.js';
import type { SiteOptions } from '../trials/trial.js';
import { declareSpaces, families, firstShape, generateTables, member } from './dataset.js';

export interface Caller {
  readonly url: string;
  readonly headers: Readonly<Record<string, string>>;
}

/** Two shards with the rows, and a gateway for each caller. */
export interface Site extends Project {
  readonly cluster: PrivateCluster;
  readonly ownerCount: number;
  /** Its gateway has no authentication, so no rule applies. */
  readonly operator: Caller;
  readonly member: Caller;
}

export const bucketCount = 60;
const shards = ['shard-a', 'shard-b'] as const;
/** Only the home shard has followers, which saves CPU time. */
const names = [...nodeNames('shard-a', 3), ...nodeNames('shard-b', 1)];
/** Enough for a scan or a move while all processes share one core. */
export const timeoutMs = 120_000;

const adjust: Adjust = (config) => {
  groupByShard(config);
  withSharding({ bucket_count: bucketCount, rebalancer_mode: 'off' })(config);
  // In seconds: long enough that no election starts because the machine is overloaded.
  sectionOf(config, 'replication')['timeout'] = 2;
  sectionOf(config, 'memtx')['memory'] = 2 ** 31;
  sectionOf(config, 'roles_cfg', 'roles.records')['spaces'] = declareSpaces(firstShape);
};

export async function startSite(
  ownerCount: number,
  { tarantool, directory, releases, signal }: SiteOptions,
): Promise<Site> {
  const cluster = await PrivateCluster.prepare({ tarantool, directory, names, adjust });
  releases.defer(() => cluster.stop());
  await startShardNodes(cluster, names);
  for (const shard of shards) {
    const leader = await waitForShardLeader(cluster, shard);
    const isPrepared = async () => (await cluster.status(leader)).buckets?.preparing === null;
    await waitFor(`${shard} is ready for buckets`, isPrepared, { timeoutMs });
  }
  await Promise.all(
    Array.from({ length: bucketCount / 2 }, (_, index) => moveBucket(cluster, 2 * (index + 1))),
  );

  const project = { configPath: cluster.definition.path, signal };
  const folder = join(directory, 'rows');
  for (const table of generateTables(ownerCount)) await writeTable(folder, table);
  await runToEnd(project, ['import', folder]);

  const limits = { RATE_LIMIT: '0', REQUEST_TIMEOUT_MS: String(timeoutMs), SLOW_OPERATION_MS: '0' };
  const tokens = new Tokens();
  const permissions = families.map((family) => `${family}_items:read,${family}_owners:read`);
  const authentication = {
    ...(await tokens.writeKey(directory)),
    JWT_ROLE_PERMISSIONS: `user=${permissions.join()}`,
  };
  return {
    ...project,
    cluster,
    ownerCount,
    operator: { url: await startGateway(project, { releases, settings: limits }), headers: {} },
    member: {
      url: await startGateway(project, { releases, settings: { ...limits, ...authentication } }),
      headers: { authorization: `Bearer ${tokens.sign(member)}` },
    },
  };
}

/** Resolves to the only top-level field of the response. Rejects if the response has an error. */
export async function ask(
  { url, headers }: Caller,
  query: string,
): Promise<Readonly<Record<string, unknown>>> {
  const result = await new GraphQLClient(url).ask({
    query,
    headers,
    signal: AbortSignal.timeout(2 * timeoutMs),
  });
  if (result.kind === 'data') return asObject(Object.values(result.data)[0]);
  throw new Error(
    result.kind === 'refused' ? `${result.code}: ${result.problems[0]?.message}` : result.problem,
  );
}

/** A GraphQL value without variables. A string of capital letters becomes an enum value. */
export const toLiteral = (value: object): string =>
  JSON.stringify(value).replaceAll(/"(\w+)"(?=:)|"([A-Z_]+)"/g, '$1$2');

const readStatus = "return (box.space._bucket:get(...) or {}).status or 'none'";
/** Removes the sent rows at once, while scans can still be at them. By default, vshard keeps them for a minute. */
const send = `local bucket, to = ...
  vshard.consts.BUCKET_SENT_GARBAGE_DELAY = 0
  vshard.storage.garbage_collector_wakeup()
  vshard.storage.recovery_wakeup()
  if (box.space._bucket:get(bucket) or {}).status == 'active' then
    pcall(vshard.storage.bucket_send, bucket, to, {timeout = 60})
  end
  require('fiber').sleep(0.2)`;

/** Resolves when only the other shard has the bucket. Repeats the attempt, because the nodes refuse moves during a release. */
export async function moveBucket(cluster: PrivateCluster, bucket: number): Promise<void> {
  const evaluate = async (shard: string, chunk: string, ...args: readonly unknown[]) =>
    cluster.evaluate(await waitForShardLeader(cluster, shard), chunk, bucket, ...args);
  const [home, other] = shards;
  const [from, to] = (await evaluate(home, readStatus)) === 'active' ? [home, other] : [other, home];
  const hasEnded = async () => {
    if (cluster.deaths.length > 0) return true;
    await evaluate(from, send, to);
    const statuses = [await evaluate(from, readStatus), await evaluate(to, readStatus)].join();
    if (statuses === 'none,active') return true;
    throw new Error(statuses);
  };
  await waitFor(`bucket ${bucket} has moved to ${to}`, hasEnded, { timeoutMs });
}

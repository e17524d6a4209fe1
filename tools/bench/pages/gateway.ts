import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parse } from 'yaml';
import { asObject } from '../../../src/base/json.js';
import { packageRoot } from '../../../src/base/package-root.js';
import { writeOperations } from '../../testkit/private-config.js';
import { Tokens } from '../../testkit/tokens.js';
import { BenchCluster, type ClusterOptions } from '../harness/bench-cluster.js';
import { type BenchTarget, comparisonFlags, startGateway } from '../harness/bench-targets.js';
import type { Output } from '../harness/compare.js';
import { insertTables } from '../harness/insert-tables.js';
import type { Table } from './dataset.js';
import { probe } from './requests.js';

/** A gateway on three nodes that have the rows of the pages. */
export interface LoadedGateway {
  readonly target: BenchTarget;
  readonly databasePids: readonly number[];
  readonly tokens: Tokens;
  /** The environment with which another gateway serves the same nodes and tokens. */
  readonly settings: Readonly<Record<string, string>>;
}

interface GatewayOptions extends ClusterOptions {
  /** The source of custom operations. */
  readonly operations?: string;
}

/** Enough for ten times the organizations. A node takes only what it needs. */
const memoryBytes = 2 ** 31;
const filmPermissions = 'users:read,artists:read,films:read,credits:read,reviews:read';
const trackerPermissions = 'orgs:read,members:read,issues:read,comments:read,comments:write';

const advanceCommentIds = 'box.sequence.comment_ids:set(box.space.comments:len())';

export async function startLoadedGateway(
  tables: readonly Table[],
  { tarantool, directory, releases, operations }: GatewayOptions,
  { terminal, signal }: Output,
): Promise<LoadedGateway> {
  const declaration = await readFile(join(packageRoot, 'tools/bench/pages/spaces.yaml'), 'utf8');
  const starting = BenchCluster.start(tarantool, directory, {
    spaces: asObject(parse(declaration)),
    memoryBytes,
  });
  const cluster = await terminal.showProgress(
    `Starting three nodes of Tarantool ${tarantool.version}`,
    starting,
  );
  releases.defer(() => cluster.stop());
  await terminal.showProgress('Adding the rows', insertTables(cluster, tables, signal));
  await cluster.evaluate(advanceCommentIds);
  if (operations !== undefined) await writeOperations(cluster.configPath, operations);

  const tokens = new Tokens();
  const settings = {
    CLUSTER_CONFIG: cluster.configPath,
    RATE_LIMIT: '0',
    MAX_CONNECTIONS_PER_SUBJECT: '0',
    ...(await tokens.writeKey(directory)),
    ANONYMOUS_PERMISSIONS: filmPermissions,
    JWT_ROLE_PERMISSIONS: `user=${filmPermissions},${trackerPermissions}`,
  };
  const target = await startGateway(
    { cluster, directory, releases, probe, nodeFlags: comparisonFlags },
    settings,
  );
  return { target, databasePids: cluster.leaderPids, tokens, settings };
}

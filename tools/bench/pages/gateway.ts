import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parse } from 'yaml';
import { asObject } from '../../../src/base/json.js';
import { packageRoot } from '../../../src/base/package-root.js';
import { writeOperations } from '../../testkit/private-config.js';
import { Tokens } from '../../testkit/tokens.js';
import { BenchCluster, type ClusterOptions } from '../harness/bench-cluster.js';
import { type BenchTarget, startGateway } from '../harness/bench-targets.js';
import type { Output } from '../harness/compare.js';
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
/** Large transactions slow down later counts. */
const rowsPerTransaction = 500;
const rowsPerCall = 5_000;

const filmPermissions = 'users:read,artists:read,films:read,credits:read,reviews:read';
const trackerPermissions = 'orgs:read,members:read,issues:read,comments:read,comments:write';

/** Bypasses the change log, which no page reads. Tarantool 2.6 stores a time as a string with nanoseconds. */
const insertRows = `local name, json = ...
  local space, rows = box.space[name], require('json').decode(json)
  for column, field in ipairs(space:format()) do
    if field.name == 'created_at' then
      for _, row in ipairs(rows) do
        if field.type == 'datetime' then
          local datetime = require('datetime')
          row[column] = datetime.new({timestamp = datetime.parse(row[column]).epoch})
        else
          row[column] = row[column]:gsub('Z', '000000Z')
        end
      end
    end
  end
  for first = 1, #rows, ${rowsPerTransaction} do
    box.begin()
    require('records.catalog.triggers').skip_transaction()
    for at = first, math.min(#rows, first + ${rowsPerTransaction} - 1) do space:insert(rows[at]) end
    box.commit()
  end`;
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
  releases.push(() => cluster.stop());
  await terminal.showProgress('Adding the rows', insertTables(cluster, tables, signal));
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
  const target = await startGateway({ cluster, directory, releases, probe }, settings);
  return { target, databasePids: cluster.leaderPids, tokens, settings };
}

async function insertTables(
  cluster: BenchCluster,
  tables: readonly Table[],
  signal: AbortSignal,
): Promise<void> {
  for (const { name, rows } of tables) {
    const tuples: unknown[] = [];
    const flush = () => cluster.evaluate(insertRows, name, JSON.stringify(tuples.splice(0)));
    for (const row of rows) {
      signal.throwIfAborted();
      tuples.push(Object.values(row));
      if (tuples.length === rowsPerCall) await flush();
    }
    await flush();
  }
  await cluster.evaluate(advanceCommentIds);
}

import { copyFile, mkdtemp, readFile, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { defaultOptions } from '../../../src/config/options/default-options.js';
import type { NodeProcess } from '../../../src/local/node-process.js';
import { PrivateCluster } from '../../testkit/private-cluster.js';
import { type Adjust, sectionOf } from '../../testkit/private-config.js';
import { type Project, startCommand, waitForSuccess } from '../../testkit/project-commands.js';
import { waitForSchema } from '../../testkit/wait-for-schema.js';
import { waitFor } from '../../testkit/wait-for.js';
import type { ClusterOptions } from '../harness/bench-cluster.js';
import type { Output } from '../harness/compare.js';
import { type FieldChanges, customerCount, declareSpaces, rowExpressions } from './orders.js';

/** Nodes with the default timeouts. */
export interface Site extends Project, Output {
  readonly cluster: PrivateCluster;
  readonly rows: number;
  /** The commands that are running. */
  readonly commands: Set<NodeProcess>;
}

/** Enough for an order with all indexes, and for its copy. A node takes only what it needs. */
const bytesPerRow = 700;
/** Few enough that the nodes do not miss a heartbeat. */
const rowsPerTransaction = 2_000;
/** Enough for an election, after which the transaction is repeated. */
const transactionTimeoutMs = 60_000;

export const configure =
  (rows: number, changes: FieldChanges): Adjust =>
  (config) => {
    sectionOf(config, 'memtx')['memory'] = defaultOptions['memtx.memory'] + rows * bytesPerRow;
    Object.assign(sectionOf(config, 'roles_cfg', 'roles.records', 'spaces'), declareSpaces(changes));
  };

/** Resolves when the nodes have the empty spaces. */
export async function startSite(
  rows: number,
  { tarantool, directory, releases }: ClusterOptions,
  output: Output,
): Promise<Site> {
  const cluster = await PrivateCluster.start({ tarantool, directory, adjust: configure(rows, {}) });
  releases.defer(() => cluster.stop());
  await waitForSchema(cluster);
  return { ...output, cluster, rows, configPath: cluster.definition.path, commands: new Set() };
}

export async function loadRows(site: Site): Promise<void> {
  await fillSpace(site, 'customers', customerCount);
  await fillSpace(site, 'orders', site.rows);
  await runCommand(site, 'wait');
}

/** Bypasses the change log, which would keep only the newest rows. */
async function fillSpace(
  { cluster, signal }: Site,
  space: keyof typeof rowExpressions,
  count: number,
): Promise<void> {
  const replaceRows = `local space, first, last = box.space.${space}, ...
    box.atomic(function()
      require('records.catalog.triggers').skip_transaction()
      for id = first, last do space:replace(${rowExpressions[space]}) end
    end)
    return true`;
  for (let first = 1; first <= count; first += rowsPerTransaction) {
    signal.throwIfAborted();
    const last = Math.min(count, first + rowsPerTransaction - 1);
    const store = async () => cluster.evaluate(await cluster.waitForLeader(), replaceRows, first, last);
    await waitFor(`${space} has ${last} rows`, store, { timeoutMs: transactionTimeoutMs });
  }
}

export const getRestoreDirectory = ({ cluster }: Site): string => join(cluster.directory, 'restored');

/** Runs a command of `employee-gateway`, and then prints its output. Rejects unless the command exits with 0. */
export async function runCommand(site: Site, name: string, ...args: readonly string[]): Promise<void> {
  const { cluster, commands, terminal } = site;
  const settings = {
    TARANTOOL: cluster.tarantool.path,
    TMPDIR: cluster.directory,
    DATA_DIR: getRestoreDirectory(site),
  };
  const command = await startCommand(site, [name, ...args], settings);
  commands.add(command);
  try {
    await waitForSuccess(command, site.signal);
  } finally {
    commands.delete(command);
    const output = await readFile(command.logPath, 'utf8');
    terminal.say(`$ employee-gateway ${name}\n${output.trimEnd()}`.replaceAll(/^/gm, '    '));
    // The next run of the command would append to the file.
    await rm(command.logPath);
  }
}

/** Copies the logs of the nodes and the gateway to a directory that outlasts the run, and resolves to its path. */
export async function keepLogs({ cluster }: Site): Promise<string> {
  const target = await mkdtemp(join(tmpdir(), 'size-logs-'));
  const paths = await readdir(cluster.directory, { recursive: true });
  for (const path of paths.filter((each) => each.endsWith('.log')))
    await copyFile(join(cluster.directory, path), join(target, path.replaceAll('/', '-')));
  return target;
}

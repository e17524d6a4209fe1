import { realpath } from 'node:fs/promises';
import { Archiver } from '../../admin/backup/archive/archiver.js';
import { openArchive } from '../../admin/backup/archive/create-archive.js';
import { ShardTracker } from '../../admin/backup/archive/shard-tracker.js';
import { explainFileError } from '../../admin/backup/scratch-copy.js';
import { formatAddress } from '../../base/address.js';
import { ConfigError, OperatorError } from '../../base/errors.js';
import { tryLock } from '../../local/locks.js';
import { silentLog } from '../../observability/log.js';
import { listAllNodes } from '../../shards/observed-shards.js';
import { type OperatorSession, runAsOperator } from '../cluster-command.js';
import type { CommandArguments } from '../command-arguments.js';
import { exitCodes } from '../exit-codes.js';
import { parseDuration, parseOption } from '../option-values.js';
import { readOrReport, type Shutdown } from '../run-command.js';
import { defaultKeepDays } from './archive-options.js';
import { type LocalBackup, runOnLocalBackup } from './local-files.js';
import { reportAsConfigError } from './moment-options.js';

const defaultKeepMs = defaultKeepDays * 86_400_000;
const keepSyntax = {
  parse: (text: string) => parseDuration(text) || null,
  expected: 'a duration above 0, such as 12h or 7d',
};

/** `employee-gateway archive`: keeps a continuous backup until it is stopped. */
export async function runArchiveCommand(args: CommandArguments, { signal }: Shutdown): Promise<number> {
  if (args.has('--retire')) return runAsOperator(args, { signal }, retireArchive);

  const keepMs = await readOrReport(() => parseKeepMs(args));
  if (keepMs === null) return exitCodes.invalidUsage;
  return runOnLocalBackup(args, signal, (backup) =>
    runAsOperator(args, { signal }, (session) =>
      keepArchive(session, { ...backup, keepMs }).catch(explainFileError),
    ),
  );
}

/** @throws ConfigError, also if the folder is not named */
function parseKeepMs(args: CommandArguments): number {
  if (args.operands.length === 0)
    throw new ConfigError('The folder is missing', [
      'name one, as in employee-gateway archive backups/archive',
    ]);
  return reportAsConfigError(() => parseOption(args, '--keep', keepSyntax)) ?? defaultKeepMs;
}

async function retireArchive({ nodes, terminal }: OperatorSession): Promise<number> {
  for (const shard of nodes.shards.all) await nodes.runOnLeader(shard, 'archive.retire');
  terminal.say('The nodes report no archive any more');
  return exitCodes.success;
}

async function keepArchive(
  session: OperatorSession,
  { folder, tarantool, project, keepMs }: LocalBackup & { keepMs: number },
): Promise<number> {
  const { nodes, terminal, connection } = session;
  assertSupported(session, tarantool);
  const { homeShard } = await openArchive(folder, nodes);
  const report = (text: string) => terminal.say(text);

  const releases = new AsyncDisposableStack();
  try {
    const { cluster } = connection.configuration;
    const isLocked = await tryLock(await realpath(folder), { cluster, releases });
    if (!isLocked)
      throw new OperatorError(`${folder} is in use`, ['another employee-gateway archive writes to it']);

    // The warnings of the watcher are about what only a gateway must reload.
    const log = { ...silentLog, error: (_details: object, message: string) => report(message) };
    releases.defer(connection.followNodes(log));
    const tracker = await ShardTracker.open(folder, homeShard.name);
    const listSources = (shard: string) => listReplicationSources(session, shard);
    await new Archiver({
      folder,
      homeShard,
      nodes,
      tracker,
      tarantool,
      project,
      keepMs,
      listSources,
      report,
    }).run();
  } finally {
    await releases.disposeAsync();
  }
  terminal.say('Stopped');
  return exitCodes.success;
}

function listReplicationSources({ connection, login }: OperatorSession, shard: string) {
  const replicaSet = connection.cluster.replicaSets.find(({ name }) => name === shard);
  const members = replicaSet?.nodes.filter(({ isAnonymous }) => !isAnonymous) ?? [];
  return members.map((node) => ({ uri: formatAddress(node), login: login.user, password: login.password }));
}

/** @throws OperatorError if the cluster or this machine cannot have an archive */
function assertSupported({ nodes }: OperatorSession, tarantool: LocalBackup['tarantool']): void {
  for (const { name, status } of listAllNodes(nodes.shards)) {
    if (status === null) continue;
    if (status.version.startsWith('2.'))
      throw new OperatorError(`An archive needs Tarantool 3, but ${name} runs ${status.version}`, [
        'use employee-gateway backup, or see docs/upgrading.md',
      ]);
  }

  if (tarantool.engine !== 'tarantool3')
    throw new OperatorError(`An archive needs Tarantool 3, but ${tarantool.path} is ${tarantool.version}`, [
      'install the version of the nodes on this machine, and set TARANTOOL to its path',
    ]);
}

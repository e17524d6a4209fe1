import { isDeepStrictEqual } from 'node:util';
import { readChanges, ignoreMissingLog, readLoggedValue } from '../../admin/history/selection.js';
import { OperatorError } from '../../base/errors.js';
import { formatPlainQuantity } from '../../base/quantities.js';
import type { FileJob } from '../../import-export/file-job.js';
import { formatId, parseId, type Id } from '../../records/model/ids.js';
import { findSpace } from '../../records/model/space.js';
import { leaderMode } from '../../records/query/read-mode.js';
import { createRowRead } from '../../records/query/read.js';
import type { OperatorSession } from '../cluster-command.js';
import type { CommandArguments } from '../command-arguments.js';
import { exitCodes } from '../exit-codes.js';
import type { Shutdown } from '../run-command.js';
import { runOnSpaceAsOperator } from '../space-command.js';
import { quoteUnlessPlain } from './change-text.js';

/**
 * `employee-gateway erase`: after a row is removed, the nodes still have copies of it in the change log, in tasks, and in the results
 * that they store for retries of writes. This command erases these copies. `job` has the space, and unrestricted access to its rows.
 */
export function runEraseCommand(args: CommandArguments, { signal }: Shutdown): Promise<number> {
  return runOnSpaceAsOperator(args, signal, async (job, session) => {
    const { terminal } = session;
    const ids = args.operands.slice(1).map((text) => parseId(job.space, text, 'ID'));
    await assertRemoved(ids, job);

    const { changes, results, tasks, isRepeated } = await eraseCopies(ids, job, session);
    terminal.say(
      `Erased ${formatPlainQuantity(changes, 'change')} and ${formatPlainQuantity(results, 'stored result')}`,
    );
    if (tasks > 0)
      terminal.say(
        `Erased the rows in ${formatPlainQuantity(tasks, 'task')}, except for their ids. These tasks no longer learn the author`,
      );
    if (isRepeated)
      terminal.say(
        'The erasure is complete. It was interrupted and repeated, so these numbers can be too low',
      );
    else if (changes + results + tasks === 0)
      terminal.say('No copy was found. If these rows were not erased before, check the space and the ids');

    for (const warning of await warnOfRemovedReferrers(ids, job))
      terminal.say(terminal.paint('yellow', warning));
    terminal.say('The files of the nodes and backups keep their copies for longer: docs/erasure.md');
    return exitCodes.success;
  });
}

/** Rejects with OperatorError if one of the rows still exists. */
async function assertRemoved(ids: readonly Id[], job: FileJob): Promise<void> {
  const { space } = job;
  const store = await job.beginBatch();
  const rows = await Promise.all(ids.map((id) => store.read(createRowRead(space, id, leaderMode))));

  const existingIds = ids.filter((_id, index) => rows[index] !== null);
  const problems = existingIds.map(
    (id) => `${space.name} ${quoteUnlessPlain(formatId(id))} exists: remove it first`,
  );
  if (problems.length > 0) throw new OperatorError('Nothing was erased', problems);
}

/** Erases on the leader of each shard. Resolves to the numbers of erased changes, stored results and tasks. */
async function eraseCopies(ids: readonly Id[], { space }: FileJob, { nodes, terminal }: OperatorSession) {
  const request = { hash: space.declarationHash, space: space.name, ids };
  async function readBuckets(): Promise<readonly string[]> {
    const replies = await Promise.all(
      nodes.shards.all.map((shard) => nodes.runOnLeader(shard, 'erasure.buckets')),
    );
    return replies.map(({ result }) => result);
  }

  // A bucket that moves during the erasure could carry a copy to a shard that has already finished, so the buckets of all shards are
  // compared before and after.
  const bucketsBefore = await readBuckets();
  const erasures = nodes.shards.all.map((shard) => nodes.runOnLeader(shard, 'erasure.erase', request));
  const replies = await terminal.showProgress('Erasing', Promise.all(erasures));
  const countsByShard = replies.map(({ result }) => result);
  const bucketsAfter = await readBuckets();
  if (!isDeepStrictEqual(bucketsAfter, bucketsBefore))
    throw new OperatorError('A bucket has moved meanwhile, and can still have a copy', [
      'repeat the command',
    ]);

  return {
    changes: countsByShard.reduce((sum, { changes }) => sum + changes, 0),
    results: countsByShard.reduce((sum, { results }) => sum + results, 0),
    tasks: countsByShard.reduce((sum, { tasks }) => sum + tasks, 0),
    isRepeated: replies.some(({ isRepeated }) => isRepeated),
  };
}

/**
 * Names the removed rows that referred to the erased rows, such as the rows of a cascading removal. Only the operator knows
 * whether they must be erased too.
 */
async function warnOfRemovedReferrers(ids: readonly Id[], job: FileJob): Promise<readonly string[]> {
  const erasedIds = new Set(ids.map(formatId));
  const warnings = new Set<string>();
  for (const { space: spaceName, field } of job.space.referrers) {
    const space = findSpace(spaceName, job.context.spaces);
    // A renamed space is listed a second time, as an alias with its former name and the same rows.
    const isFormerName = space.renamedTo !== null;
    if (isFormerName) continue;

    const log = await readChanges(job, { space, filter: {}, kind: 'REMOVED' }).catch(ignoreMissingLog);
    const removals = log?.changes ?? [];
    const referrers = removals.filter(({ previous }) =>
      erasedIds.has(formatId(readLoggedValue(previous, field))),
    );
    if (referrers.length === 0) continue;

    const referrerIds = new Set(referrers.map(({ id }) => quoteUnlessPlain(id)));
    warnings.add(
      `These removed ${spaceName} referred to an erased row, and must be erased separately: ${[...referrerIds].join(' ')}`,
    );
  }
  return [...warnings];
}

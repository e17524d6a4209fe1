import { isDeepStrictEqual } from 'node:util';
import {
  CascadedRows,
  findExistingIds,
  parseErasedId,
  type ErasedRow,
} from '../../admin/history/cascaded-rows.js';
import { OperatorError } from '../../base/errors.js';
import { formatPlainQuantity } from '../../base/quantities.js';
import type { FileJob } from '../../import-export/file-job.js';
import { formatId } from '../../records/model/ids.js';
import type { Space } from '../../records/model/space.js';
import type { OperatorSession } from '../cluster-command.js';
import type { CommandArguments } from '../command-arguments.js';
import { exitCodes } from '../exit-codes.js';
import type { Shutdown } from '../run-command.js';
import { runOnSpaceAsOperator } from '../space-command.js';
import { quoteUnlessPlain } from './change-text.js';

/**
 * `employee-gateway erase`: after a row is removed, the nodes still have copies of it in the change log, in tasks, and in the results
 * that they store for retries of writes. This command erases these copies, and those of the rows that a cascade has removed
 * with the row. `job` has the space, and unrestricted access to its rows.
 */
export function runEraseCommand(args: CommandArguments, { signal }: Shutdown): Promise<number> {
  return runOnSpaceAsOperator(args, signal, async (job, session) => {
    const { terminal } = session;
    const ids = args.operands.slice(1).map((text) => formatId(parseErasedId(job.space, text)));
    await assertRemoved(ids, job);

    const erased = new CascadedRows(job, session.nodes);
    async function findAndErase() {
      await erased.collect(ids);
      // The warnings need the references that the erasure removes.
      const warnings = await warnOfRemainingRows(erased, ids);
      return { ...(await eraseCopies(erased, session)), warnings };
    }
    const { changes, results, tasks, references, warnings, isRepeated } = await terminal.showProgress(
      'Erasing',
      whileBucketsStay(findAndErase, session),
    );
    terminal.say(
      `Erased ${formatPlainQuantity(changes, 'change')} and ${formatPlainQuantity(results, 'stored result')}`,
    );
    if (tasks > 0)
      terminal.say(
        `Erased the rows in ${formatPlainQuantity(tasks, 'task')}, except for their ids. These tasks no longer learn the author`,
      );
    if (references > 0)
      terminal.say(`Removed the erased ids from ${formatPlainQuantity(references, 'change')} of other rows`);
    if (isRepeated)
      terminal.say(
        'The erasure is complete. It was interrupted and repeated, so these numbers can be too low',
      );
    else if (changes + results + tasks + references === 0)
      terminal.say('No copy was found. If these rows were not erased before, check the space and the ids');

    for (const line of describeCascade(erased, ids)) terminal.say(line);
    for (const warning of warnings) terminal.say(terminal.paint('yellow', warning));
    terminal.say('The files of the nodes and backups keep their copies for longer: docs/erasure.md');
    return exitCodes.success;
  });
}

/** Rejects with OperatorError if one of the rows still exists. */
async function assertRemoved(ids: readonly string[], job: FileJob): Promise<void> {
  const existingIds = await findExistingIds(job.space, ids, job);
  const problems = ids
    .filter((id) => existingIds.has(id))
    .map((id) => `${job.space.name} ${quoteUnlessPlain(id)} exists: remove it first`);
  if (problems.length > 0) throw new OperatorError('Nothing was erased', problems);
}

/** Rejects with OperatorError if a bucket has moved during the work. It could carry a copy to a shard that has already finished. */
async function whileBucketsStay<Result>(
  work: () => Promise<Result>,
  { nodes }: OperatorSession,
): Promise<Result> {
  async function readBuckets(): Promise<readonly string[]> {
    const replies = await Promise.all(
      nodes.shards.all.map((shard) => nodes.runOnLeader(shard, 'erasure.buckets')),
    );
    return replies.map(({ result }) => result);
  }

  const bucketsBefore = await readBuckets();
  const result = await work();
  if (!isDeepStrictEqual(await readBuckets(), bucketsBefore))
    throw new OperatorError('A bucket has moved meanwhile, and can still have a copy', [
      'repeat the command',
    ]);
  return result;
}

function buildRequest(space: Space, rows: readonly ErasedRow[]) {
  const parsed = rows.map(({ id, until }) => ({ id: parseErasedId(space, id), until }));
  return {
    hash: space.declarationHash,
    space: space.name,
    ids: parsed.filter(({ until }) => until === undefined).map(({ id }) => id),
    reused_ids: parsed.flatMap(({ id, until }) => (until === undefined ? [] : [{ id, until_ms: until }])),
  };
}

/** Erases on the leader of each shard. Resolves to the numbers of erased changes, stored results, tasks and references. */
async function eraseCopies(erased: CascadedRows, { nodes }: OperatorSession) {
  const total = { changes: 0, results: 0, tasks: 0, references: 0, isRepeated: false };
  // The farthest rows come first. If the command is interrupted, its repetition finds the rest through the nearer rows.
  for (const { space, rows } of erased.bySpace.toReversed()) {
    const request = buildRequest(space, rows);
    const erasures = nodes.shards.all.map((shard) => nodes.runOnLeader(shard, 'erasure.erase', request));
    for (const { result, isRepeated } of await Promise.all(erasures)) {
      total.changes += result.changes;
      total.results += result.results;
      total.tasks += result.tasks;
      total.isRepeated ||= isRepeated;
    }

    // These references lead to no row that is still to be erased, because such rows were farther.
    for (const { space: referring, field } of erased.listErasableReferences(space)) {
      const referrer = { space: referring.name, field: field.name };
      const replies = nodes.shards.all.map((shard) =>
        nodes.runOnLeader(shard, 'erasure.erase_references', { ...request, referrer }),
      );
      for (const { result } of await Promise.all(replies)) total.references += result;
    }
  }
  return total;
}

function describeCascade(erased: CascadedRows, givenIds: readonly string[]): readonly string[] {
  return erased.bySpace.flatMap(({ space, rows }, index) => {
    const count = index === 0 ? rows.length - new Set(givenIds).size : rows.length;
    return count > 0
      ? [`This includes ${formatPlainQuantity(count, 'row')} of ${space.name}, by a cascade`]
      : [];
  });
}

/** Names the removed rows that referred to an erased row without a cascade. Only the operator knows whether they must be erased too. */
async function warnOfRemainingRows(
  erased: CascadedRows,
  givenIds: readonly string[],
): Promise<readonly string[]> {
  const ofReferrers = Array.from(await erased.listOtherReferrers(), ([{ name }, ids]) => {
    const list = Array.from(ids, quoteUnlessPlain).join(' ');
    return `These removed ${name} referred to an erased row, and must be erased separately: ${list}`;
  });
  const ofLostLinks = (await erased.listUncertainSpaces(givenIds)).map(
    ({ name }) =>
      `The change log no longer tells which removed ${name} went with these rows: see history ${name} --kind removed`,
  );
  return [...ofReferrers, ...ofLostLinks];
}

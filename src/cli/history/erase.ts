import { isDeepStrictEqual } from 'node:util';
import { z } from 'zod';
import { OperatorError } from '../../base/errors.js';
import type { Transfer } from '../../import-export/file-job.js';
import { readChanges, unlessUnrecorded, valueIn } from '../../admin/history/selection.js';
import type { Step } from '../../admin/node-steps.js';
import { formatId, parseId, type Id } from '../../records/model/ids.js';
import { findSpace } from '../../records/model/space.js';
import { leaderMode } from '../../records/query/read-mode.js';
import { rowById } from '../../records/query/read.js';
import type { Arguments } from '../command.js';
import { withTransfer } from '../import-export/open-file-job.js';
import { asOperator } from '../admin-connection.js';
import { counted, word } from './change-text.js';

/** The results of operator/erasure.lua. */
const counts = z.array(z.object({ changes: z.number(), results: z.number() }));

/** `employee-gateway erase`. Resolves to the exit code. */
export const erase = (signal: AbortSignal, args: Arguments): Promise<number> =>
  asOperator(signal, args, ({ nodes, terminal }) =>
    withTransfer(signal, args, async (source) => {
      const { space } = source;
      const ids = args.operands.slice(1).map((text) => parseId(space, text, 'ID'));
      await assertRemoved(ids, source);
      const request = { hash: space.declarationHash, space: space.name, ids };
      const onLeaders = (step: Step) =>
        Promise.all(
          nodes.shards.all.map(async (shard) => (await nodes.onLeader(shard, step, request)).result),
        );
      const buckets = await onLeaders('erasure.buckets');
      const erased = counts.parse(await terminal.during('Erasing', onLeaders('erasure.erase')));
      if (!isDeepStrictEqual(await onLeaders('erasure.buckets'), buckets))
        throw new OperatorError('A bucket has moved meanwhile, and can still have a copy', [
          'repeat the command',
        ]);
      const total = (key: 'changes' | 'results') => erased.reduce((sum, each) => sum + each[key], 0);
      terminal.say(
        `Erased ${counted(total('changes'), 'change')} and ${counted(total('results'), 'stored result')}`,
      );
      if (total('changes') + total('results') === 0)
        terminal.say('There was no copy. Unless you repeat the command, check the space and the id');
      for (const line of await findRemovedReferrers(ids, source))
        terminal.say(terminal.paint('yellow', line));
      terminal.say('The files of the nodes and backups keep their copies for longer: docs/erasure.md');
      return 0;
    }),
  );

async function assertRemoved(ids: readonly Id[], source: Transfer): Promise<void> {
  const store = await source.nextBatch();
  const rows = await Promise.all(ids.map((id) => store.read(rowById(source.space, id, leaderMode))));
  const problems = ids
    .filter((_, place) => rows[place] !== null)
    .map((id) => `${source.space.name} ${word(formatId(id))} exists: remove it first`);
  if (problems.length > 0) throw new OperatorError('Nothing was erased', problems);
}

/** Such as the rows of a cascade. Only the operator knows whether they must be erased, too. */
async function findRemovedReferrers(ids: readonly Id[], source: Transfer): Promise<readonly string[]> {
  const [erased, lines] = [new Set(ids.map(formatId)), new Set<string>()];
  for (const { space: name, field } of source.space.referrers) {
    const space = findSpace(name, source.context.spaces);
    if (space.renamedTo !== null) continue;
    const log = await readChanges(source, { space, filter: {}, kind: 'REMOVED' }).catch(unlessUnrecorded);
    const found = new Set(
      log?.changes
        .filter(({ previous }) => erased.has(formatId(valueIn(previous, field))))
        .map(({ id }) => word(id)),
    );
    if (found.size > 0)
      lines.add(`These removed ${name} referred to it, and need their own erase: ${[...found].join(' ')}`);
  }
  return [...lines];
}

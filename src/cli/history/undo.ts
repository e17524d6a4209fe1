import type { Reversal } from '../../admin/history/reversals.js';
import { checkUndo } from '../../admin/history/undo-check.js';
import { planUndo } from '../../admin/history/undo-plan.js';
import { applyUndo } from '../../admin/history/undo.js';
import { OperatorError } from '../../base/errors.js';
import { formatPlainQuantity } from '../../base/quantities.js';
import { Announcer } from '../../records/store/sharded/announcer.js';
import { createBucketRouter } from '../../shards/bucket-router.js';
import type { CommandArguments } from '../command-arguments.js';
import { exitCodes } from '../exit-codes.js';
import type { Shutdown } from '../run-command.js';
import { runOnSpaceAsOperator } from '../space-command.js';
import { describeCausedTasks, type PlannedChanges } from '../tasks/caused-tasks.js';
import { parseListLimit } from './limit.js';
import { parseSelection } from './options.js';
import { renderHeldRows, renderRefusedReversals, renderUndoPlan, suggestApplyOptions } from './undo-text.js';

/**
 * `employee-gateway undo`: shows how rows would get back the values that they had before the selected changes, and with `--apply`
 * writes these values. Exits with 1 if some rows must be left alone.
 * `job` gives access to the rows of the space. A reversal is the undo of one row.
 */
export function runUndoCommand(args: CommandArguments, { signal }: Shutdown): Promise<number> {
  return runOnSpaceAsOperator(args, signal, async (job, { nodes, terminal, connection: { shards } }) => {
    const selection = parseSelection(job.space, args);
    const limit = parseListLimit(args);
    if (selection.filter.since === undefined)
      throw new OperatorError('undo needs --since or --transaction', [
        'employee-gateway history shows times and transactions',
      ]);

    const options = { includesTasks: args.has('--with-task-writes'), isPartial: args.has('--partial') };
    const plan = await planUndo(job, selection, options);
    const { scope } = plan;
    const { clock } = job.context;
    const router = createBucketRouter(shards, clock);
    const cluster = { nodes, source: job, announcer: router && new Announcer(router, clock) };
    const check = await checkUndo(scope, cluster);
    terminal.say(renderUndoPlan(plan, check, limit));
    const reversals = scope.listReversals();
    const causedTasks = await describeCausedTasks(reversals.map(toPlannedChange), { shards, job });
    for (const line of causedTasks) terminal.say(line);

    let leftAloneCount = scope.countRemainingRows();
    if (reversals.length === 0) {
      terminal.say('Nothing to put back');
    } else if (args.has('--apply')) {
      const listedRows = new Set(scope.listHeldRows());
      const result = await terminal.showProgress('Putting the rows back', applyUndo(scope, cluster));
      const heldRows = scope.listHeldRows().filter((row) => !listedRows.has(row));
      const lines = [...renderRefusedReversals(result.refused, limit), ...renderHeldRows(heldRows, limit)];
      for (const line of lines) terminal.say(line);
      if (result.unfinishedCount > 0 && !scope.isPartial)
        terminal.say(
          'A large transaction is reverted only in part: remove these obstacles, and repeat the command',
        );

      leftAloneCount = scope.countRemainingRows() + result.unfinishedCount;
      const restored = formatPlainQuantity(result.restoredCount, 'row');
      terminal.say(`Put back ${restored}, and left ${leftAloneCount} alone`);
    } else {
      terminal.say(`Nothing was changed. To do exactly this, add: ${suggestApplyOptions(plan)}`);
    }
    return leftAloneCount === 0 ? exitCodes.success : exitCodes.failure;
  });
}

function toPlannedChange({ space, wanted, last }: Reversal): PlannedChanges {
  if (wanted === null) return { space, kind: 'REMOVED', count: 1 };
  return { space, kind: last.row === null ? 'ADDED' : 'UPDATED', count: 1 };
}

import { checkUndo } from '../../admin/history/undo-check.js';
import { planUndo, type Reversal } from '../../admin/history/undo-plan.js';
import { applyUndo } from '../../admin/history/undo.js';
import { OperatorError } from '../../base/errors.js';
import { formatPlainQuantity } from '../../base/quantities.js';
import type { CommandArguments } from '../command-arguments.js';
import { exitCodes } from '../exit-codes.js';
import type { Shutdown } from '../run-command.js';
import { runOnSpaceAsOperator } from '../space-command.js';
import { describeCausedTasks, type PlannedChanges } from '../tasks/caused-tasks.js';
import { parseListLimit } from './limit.js';
import { parseSelection } from './options.js';
import { renderRefusedReversals, renderUndoPlan, suggestApplyOptions } from './undo-text.js';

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

    const plan = await planUndo(job, selection, { includesTasks: args.has('--with-task-writes') });
    const check = await checkUndo(plan.reversals, { nodes, source: job });
    const reversals = plan.reversals.filter((reversal) => !check.refused.has(reversal));
    terminal.say(renderUndoPlan({ ...plan, reversals }, check, limit));
    const causedTasks = await describeCausedTasks(reversals.map(toPlannedChange), { shards, job });
    for (const line of causedTasks) terminal.say(line);

    let leftAloneCount = plan.overtaken.length + plan.reusedIdConflicts.size + check.refused.size;
    if (reversals.length === 0) {
      terminal.say('Nothing to put back');
    } else if (args.has('--apply')) {
      const refusals = await terminal.showProgress(
        'Putting the rows back',
        applyUndo(reversals, { nodes, source: job }),
      );
      for (const line of renderRefusedReversals(refusals, limit)) terminal.say(line);

      leftAloneCount += refusals.size;
      const restoredCount = reversals.length - refusals.size;
      terminal.say(`Put back ${formatPlainQuantity(restoredCount, 'row')}, and left ${leftAloneCount} alone`);
    } else {
      terminal.say(`Nothing was changed. To do exactly this, add: ${suggestApplyOptions(plan)}`);
    }
    return leftAloneCount === 0 ? exitCodes.success : exitCodes.failure;
  });
}

function toPlannedChange({ space, first, last }: Reversal): PlannedChanges {
  if (first.previous === null) return { space, kind: 'REMOVED', count: 1 };
  return { space, kind: last.row === null ? 'ADDED' : 'UPDATED', count: 1 };
}

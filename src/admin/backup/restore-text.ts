import { formatQuantity } from '../../base/quantities.js';
import { alignColumns } from '../../base/terminal.js';
import { type BackupComparison, nameLoss, type RestoreLoss } from './comparison.js';
import type { ReleasePlan } from '../release/plan.js';
import { formatField } from './declaration-text.js';

/* The messages of `employee-gateway restore`. A loss is a space or field of the backup that the new config.yaml would hide or erase. */

/** The first id that a space generates after a restore. */
export interface NextGeneratedId {
  readonly space: string;
  /** Absent if the sequence has no room to skip the requested number of ids. */
  readonly id?: string | undefined;
}

/** Returns the title and the indented lines; or nothing if there are no lines. */
function renderSection(title: string, lines: readonly string[]): readonly string[] {
  if (lines.length === 0) return [];
  return [title, ...lines.map((line) => `  ${line}`)];
}

function renderLosses(losses: readonly RestoreLoss[], kind: RestoreLoss['kind']): readonly string[] {
  const matching = losses.filter((loss) => loss.kind === kind);
  return alignColumns(matching.map((loss) => [nameLoss(loss), formatQuantity(loss.rows, 'row')]));
}

/**
 * Describes what the nodes will do with the data of the backup when they start with the config.yaml at `path`. `obstacles` are data
 * that does not fit that file, and `widenings` are changes that let more users read or write.
 */
export function describeComparison(
  plan: BackupComparison & Pick<ReleasePlan, 'widenings' | 'grantChanges'>,
  path: string,
): string {
  const { steps, obstacles, warnings, losses, widenings, grantChanges } = plan;
  const stepTable = steps.map(({ subject, text }) => [subject, text]);
  const stepLines = steps.length > 0 ? alignColumns(stepTable) : ['Nothing that is stored changes.'];
  return [
    ...renderSection(`Plan from the backup to ${path}`, stepLines),
    ...renderSection('More users can read or write', widenings),
    ...renderSection('Permissions', grantChanges),
    ...renderSection('Warnings', warnings),
    ...renderSection('In the way', obstacles),
    ...renderSection('Hides', renderLosses(losses, 'hide')),
    ...renderSection('ERASES', renderLosses(losses, 'erase')),
  ].join('\n');
}

/** Explains what to write into config.yaml to avoid a loss, and which option allows the loss. */
export function explainLoss(loss: RestoreLoss): string {
  const name = nameLoss(loss);
  const rows = formatQuantity(loss.rows, 'row');
  const key = loss.field === undefined ? 'removed_spaces' : 'removed';
  if (loss.kind === 'erase')
    return `${name} would be erased in ${rows}. To keep the values, take it out of \`${key}\`, and ${adviseDeclaring(loss)}. To erase them, give --erase ${name}`;
  return `${name} would be hidden in ${rows}. ${adviseRenaming(loss)}To show it as before, ${adviseDeclaring(loss)}. To hide it, give --hide ${name}`;
}

/** Suggests `renamed_from` if config.yaml has names that the backup lacks. Otherwise returns an empty string. */
function adviseRenaming({ space, field, new_names: newNames }: RestoreLoss): string {
  if (newNames.length === 0) return '';
  const kind = field === undefined ? 'space' : 'field';
  return `If it is now ${newNames.join(' or ')}, write \`renamed_from: ${field ?? space}\` in that ${kind}. `;
}

/** Suggests declaring the lost space or field again, with the former entry of the field (`given`) if the backup has it. */
function adviseDeclaring({ field, given }: RestoreLoss): string {
  if (field === undefined) return 'declare the space';
  return given === undefined ? 'declare the field' : `add \`${formatField(given)}\` to the fields`;
}

/** Lists the next id of each space. A restore skips `gap` ids, which the original cluster may have generated after the backup. */
export function describeNextIds(nextIds: readonly NextGeneratedId[], gap: number): string {
  if (gap === 0)
    return 'No gap in the generated ids: ids that were generated after the backup will be generated again';

  const sortedIds = nextIds.toSorted((a, b) => a.space.localeCompare(b.space));
  const table = sortedIds.map(({ space, id }) => {
    const text =
      id === undefined ? 'NO GAP: its sequence would overflow; use a smaller --id-gap' : `next id ${id}`;
    return [`  ${space}`, text];
  });
  const title = `Generated ids go on after a gap of ${gap.toLocaleString('en')} (--id-gap)`;
  return [title, ...alignColumns(table)].join('\n');
}

import { alignColumns } from '../../base/terminal.js';
import { type Comparison, type Loss, nameLoss } from './comparison.js';
import { formatField } from './declaration-text.js';

/** An entry of the result of backup/id_gap.lua. */
export interface NextId {
  readonly space: string;
  /** Absent if the sequence has no room for the gap. */
  readonly id?: string | undefined;
}

const countRows = (rows: number): string => `${rows.toLocaleString('en')} ${rows === 1 ? 'row' : 'rows'}`;

const section = (title: string, lines: readonly string[]): readonly string[] =>
  lines.length === 0 ? [] : [title, ...lines.map((line) => `  ${line}`)];

/** What the nodes will do with the data of the backup when they start with the file at `path`. */
export function describeComparison(
  plan: Comparison & { readonly widenings: readonly string[] },
  path: string,
): string {
  const { steps, obstacles, warnings, losses, widenings } = plan;
  const stepLines = alignColumns(steps.map(({ subject, text }) => [subject, text]));
  const listLosses = (kind: Loss['kind']) =>
    alignColumns(
      losses.filter((loss) => loss.kind === kind).map((loss) => [nameLoss(loss), countRows(loss.rows)]),
    );
  return [
    ...section(
      `Plan from the backup to ${path}`,
      steps.length > 0 ? stepLines : ['Nothing that is stored changes.'],
    ),
    ...section('More users can read or write', widenings),
    ...section('Warnings', warnings),
    ...section('In the way', obstacles),
    ...section('Hides', listLosses('hide')),
    ...section('ERASES', listLosses('erase')),
  ].join('\n');
}

/** What to write into config.yaml to avoid a loss, and the option that allows it. */
export function explainLoss(loss: Loss): string {
  const name = nameLoss(loss);
  const rows = countRows(loss.rows);
  if (loss.kind === 'erase')
    return `${name} would be erased in ${rows}. To keep the values, take it out of \`removed\`, and ${adviseDeclaring(loss)}. To erase them, give --erase ${name}`;
  return `${name} would be hidden in ${rows}. ${adviseRenaming(loss)}To show it as before, ${adviseDeclaring(loss)}. To hide it, give --hide ${name}`;
}

function adviseRenaming({ space, field, new_names: newNames }: Loss): string {
  if (newNames.length === 0) return '';
  const kind = field === undefined ? 'space' : 'field';
  return `If it is now ${newNames.join(' or ')}, write \`renamed_from: ${field ?? space}\` in that ${kind}. `;
}

function adviseDeclaring({ field, given }: Loss): string {
  if (field === undefined) return 'declare the space';
  return given === undefined ? 'declare the field' : `add \`${formatField(given)}\` to the fields`;
}

export function describeNextIds(nextIds: readonly NextId[], gap: number): string {
  if (gap === 0) return 'No gap in the generated ids: those from after the backup will be generated again';
  const lines = nextIds
    .toSorted((a, b) => a.space.localeCompare(b.space))
    .map(({ space, id }) => [
      `  ${space}`,
      id === undefined ? 'NO GAP: its sequence would end; use a smaller one' : `next id ${id}`,
    ]);
  const title = `Generated ids go on after a gap of ${gap.toLocaleString('en')} (--id-gap)`;
  return [title, ...alignColumns(lines)].join('\n');
}

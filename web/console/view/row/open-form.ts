import { camelCaseToWords, type SpaceDescription } from '../../../spaces.js';
import type { ApiRow } from '../../graphql/records.js';
import type { ChildList } from '../../graphql/row-queries.js';
import { escapeRowId } from '../../state/address.js';
import { formatFieldTitle } from '../../state/values.js';
import { formatChangeTime, type PutBackPlan } from '../../state/versions.js';
import { readDraft, writeDraft } from '../drafts.js';
import { navigate } from '../navigation.js';

/* Opens the form of a row from its page, with content that the page prepares in the form's draft. A row is null if it is new. */

const formatEditParameter = (row: ApiRow | null): string => (row === null ? 'new' : escapeRowId(row.id));

export const nameFormDraft = (space: SpaceDescription, row: ApiRow | null): string =>
  `${space.many} edit ${formatEditParameter(row)}`;

/** Opens the form of a row, with the stored children of one list. */
export function openFormWithChildren(space: SpaceDescription, row: ApiRow, list: ChildList): void {
  const draftName = nameFormDraft(space, row);
  writeDraft(draftName, { changes: { [list.name]: [], ...readDraft(draftName).changes } });
  navigate({ edit: formatEditParameter(row) });
}

interface FormerVersion extends PutBackPlan {
  /** The time of the change that has replaced the version. */
  readonly at: string;
  /** The transaction of the newest change. For a removed row, that is the removal. */
  readonly lastTransaction: string;
}

/** Opens the form of a row, with the values that it had before a change. */
export function openFormWithVersion(
  space: SpaceDescription,
  row: ApiRow | null,
  { edits, skipped, at, lastTransaction }: FormerVersion,
): void {
  const draftName = nameFormDraft(space, row);
  const draft = readDraft(draftName);
  const childItems = [...Object.values(draft.children ?? {}), ...Object.values(draft.changes ?? {})].flat();
  const hasUnsavedInput = Object.keys(draft.edits).length > 0 || childItems.length > 0;
  if (hasUnsavedInput && !confirm('Discard what you typed earlier?')) return;

  const sentences = [`Saving puts back the values from before ${formatChangeTime(at)}.`];
  if (skipped.length > 0) sentences.push(`Cannot be put back: ${skipped.map(formatFieldTitle).join(', ')}.`);
  const { removed, cleared } = space.dependents;
  if (row === null && removed.length > 0)
    sentences.push(
      `The ${removed.map(camelCaseToWords).join(', ')} that were removed with it do not return.`,
    );
  if (row === null && cleared.length > 0)
    sentences.push(`Cleared references of ${cleared.map(camelCaseToWords).join(', ')} stay empty.`);
  if (row === null && removed.length + cleared.length > 0)
    sentences.push(
      `To get them back too, cancel, and ask your administrator to run “undo ${space.declaredName} --transaction ${lastTransaction}”.`,
    );

  writeDraft(draftName, { edits, children: {}, changes: {}, origin: sentences.join(' ') });
  navigate({ edit: formatEditParameter(row) });
}

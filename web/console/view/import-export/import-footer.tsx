import { useState } from 'preact/hooks';
import type { ImportSummary } from '../../../../src/import-export/import/report.js';
import { formatCountWithNoun, formatCount } from '../../state/format.js';
import { Button } from '../button.js';
import { ImportProgressBar } from './import-report.js';
import { UpdateQuestion } from './questions.js';
import type { ImportSession } from './use-import.js';

interface Props {
  readonly session: ImportSession;
  /** The key by which the footer offers to update rows that already exist. Undefined if there is no such offer. */
  readonly proposedKey: string | undefined;
  /** Receives the proposed key if the user accepts it, or the empty string to only add rows. */
  readonly onChooseMode: (mode: string) => void;
  /** Closes the dialog at the user's request. */
  readonly onDismiss: () => void;
  /** Closes the dialog after a successful import. */
  readonly onImported: (message: string) => void;
}

/**
 * The bottom of the import dialog: progress, summary and buttons.
 * An import has two steps: a dry run (outcome `checked`), and then the write (outcome `imported` or `refused`).
 */
export function ImportFooter(props: Props) {
  const { session, proposedKey, onChooseMode } = props;

  function answerUpdateQuestion(mode: string): void {
    // The buttons of the question disappear, so the focus moves to the button for the next step.
    document.querySelector<HTMLElement>('dialog .buttons .primary')?.focus();
    onChooseMode(mode);
  }

  return (
    <footer class="file-form">
      {session.isRunning && <ImportProgressBar progress={session.progress} />}
      <p role="status" class="summary">
        {proposedKey === undefined ? (
          <SummaryText session={session} />
        ) : (
          <UpdateQuestion upsertKey={proposedKey} onAnswer={answerUpdateQuestion} />
        )}
      </p>
      {session.failure !== null && (
        <p class="problem" role="alert">
          {session.failure}
        </p>
      )}
      <ImportButtons {...props} />
    </footer>
  );
}

function SummaryText({ session: { summary } }: { session: ImportSession }) {
  if (summary === null) return null;
  return <>{describeImportOutcome(summary)}</>;
}

interface PrimaryAction {
  readonly label: string;
  /** The handler of the button. Null disables the button. */
  readonly run: (() => unknown) | null;
}

function ImportButtons({ session, proposedKey, onDismiss, onImported }: Props) {
  const { isRunning, mayHaveWritten, problems, summary, failure } = session;
  const [skipsInvalid, setSkipsInvalid] = useState(false);
  const isImported = summary?.outcome === 'imported';
  const validRowCount = summary?.outcome === 'checked' ? summary.added + summary.updated : 0;
  // While the user is asked about updating, the count of valid rows is not final.
  const canOfferImport = validRowCount > 0 && proposedKey === undefined;

  async function importRows(): Promise<void> {
    const dryRun = summary;
    const result = await session.write({ skipsInvalid });
    if (result?.outcome !== 'imported') return;

    // If more rows were skipped than the dry run has announced, the dialog stays open to show their problems.
    if (result.skipped > (dryRun?.skipped ?? 0)) return;

    // If an import skips rows, the gateway may not know how many rows were unchanged. The count from the dry run is then used,
    // provided that the dry run and the import have the same number of updated rows.
    const unchangedInDryRun = result.updated === dryRun?.updated ? dryRun.unchanged : 0;
    const unchanged = result.unchanged ?? unchangedInDryRun;
    onImported(describeImportOutcome({ ...result, unchanged }));
  }

  function choosePrimaryAction(): PrimaryAction {
    if (isImported) return { label: 'Done', run: onDismiss };

    const hasFailed = failure !== null || summary?.outcome === 'refused';
    if (hasFailed && mayHaveWritten) return { label: 'Continue', run: importRows };
    if (hasFailed) return { label: 'Check again', run: session.check };

    // The valid rows include the `unchanged` rows, whose values are already stored.
    const writtenRowCount = validRowCount - (summary?.unchanged ?? 0);
    const changesRows = writtenRowCount > 0;
    const isBlockedByProblems = problems.length > 0 && !skipsInvalid;
    return {
      label:
        canOfferImport && changesRows ? `Import ${formatCountWithNoun(writtenRowCount, 'row')}` : 'Import',
      run: changesRows && !isBlockedByProblems ? importRows : null,
    };
  }

  const action = choosePrimaryAction();
  return (
    <div class="buttons">
      {canOfferImport && problems.length > 0 && (
        <label class="option">
          <input type="checkbox" checked={skipsInvalid} onChange={() => setSkipsInvalid(!skipsInvalid)} />
          Skip the rows with problems
        </label>
      )}
      {!isImported && <Button onPress={onDismiss}>{mayHaveWritten ? 'Stop' : 'Cancel'}</Button>}
      <Button
        kind="primary"
        isDisabled={isRunning || action.run === null}
        onPress={() => void action.run?.()}
      >
        {action.label}
      </Button>
    </div>
  );
}

/** Says what an import has done or, after a dry run, what it would do. */
export function describeImportOutcome(summary: ImportSummary): string {
  const { outcome, rows, added, updated, unchanged = 0, skipped, problemCount } = summary;
  const problemNote = problemCount === 0 ? '' : ` ${formatCountWithNoun(problemCount, 'problem')}.`;
  if (outcome === 'refused') return `Nothing was imported.${problemNote}`;

  const validRowCount = added + updated;
  // `updated` includes the rows that already had all their values.
  const changed = updated - unchanged;
  const unchangedNote = unchanged === 0 ? '' : `, ${formatCount(unchanged)} unchanged`;

  if (outcome === 'imported') {
    const effects = `${formatCount(added)} added, ${formatCount(changed)} updated`;
    const skippedNote = skipped === 0 ? '' : `, ${formatCount(skipped)} skipped`;
    return `Imported ${formatCountWithNoun(validRowCount, 'row')}: ${effects}${unchangedNote}${skippedNote}`;
  }

  if (validRowCount === 0) return problemCount === 0 ? 'There are no rows.' : problemNote.trim();

  const plannedEffects = `${formatCount(added)} to add, ${formatCount(changed)} to update`;
  return `${formatCountWithNoun(rows, 'row')}: ${plannedEffects}${unchangedNote}.${problemNote}`;
}

import { useState } from 'preact/hooks';
import { camelCaseToWords, listColumns, type SpaceDescription } from '../../../spaces.js';
import type { ConsoleListRequest } from '../../state/list-request.js';
import '../../style/files.css';
import { Dialog } from '../dialog.js';
import { Select } from '../select.js';
import { getVisibleColumns } from '../table/columns.js';
import type { PasteCorner } from '../table/grid-focus.js';
import { ColumnMappingForm } from './column-mapping.js';
import { buildUploadParameters, type ImportAnswers, overwriteCellsMode } from './import-answers.js';
import { describeImportOutcome, ImportFooter } from './import-footer.js';
import { ImportFindings } from './import-report.js';
import { beginsWithHeader, findOverwrittenFields } from './pasted-rows.js';
import { PastedText } from './pasted-text.js';
import { ImportQuestions } from './questions.js';
import { useColumnMapping } from './use-column-mapping.js';
import { type ImportSession, type UploadSource, useImport } from './use-import.js';

interface Props extends ConsoleListRequest {
  /** The initial text of the dialog. Null lets the user choose a file instead. */
  readonly pastedText: string | null;
  /** The last pasted text if it was copied from this console. Otherwise empty. */
  readonly textFromConsole: string;
  /** The table cell on which the text was pasted, if any: its field, and the ids of the rows from that cell down. */
  readonly targetCell: PasteCorner | null;
  /** Closes the dialog. `message` is given if rows may have changed. */
  readonly onClose: (message?: string) => void;
}

/**
 * Imports a file or pasted text into a space. Each change of the source or of an option starts a dry run, whose questions, problems and
 * preview are shown before the user confirms.
 */
export function ImportDialog(props: Props) {
  const { space, address, pastedText, textFromConsole, targetCell, onClose } = props;
  const targetFields = findTargetFields(props);
  const canOverwriteCells = targetFields !== null;
  const { source, setSource, answers, setAnswers, mode, chooseMode, chooseFile } = useImportChoices(
    canOverwriteCells && !isWholeTable(props) ? { by: overwriteCellsMode } : {},
  );
  const targetRowIds = mode === overwriteCellsMode && targetCell !== null ? targetCell.rowIds : null;

  const session = useImport(space.many, source, buildUploadParameters(source, answers));
  const { mayHaveWritten, problems, summary } = session;
  // Pasted text has its own controls for the columns.
  const file = pastedText === null ? source : null;
  const mapping = useColumnMapping(space.many, { file, session, answers, onAnswer: setAnswers });

  // The mode says whether rows are only added, or also update stored rows. If no mode is chosen yet and some rows already exist,
  // the dialog offers to update them by `proposedKey`, instead of listing them as problems.
  const proposedKey = mode === undefined ? proposeUpsertKey(space, session) : undefined;
  const isAskingForMode = proposedKey !== undefined;

  const dismiss = () => onClose(describeWrittenRows(session));

  return (
    <Dialog
      title={`${pastedText === null ? 'Import' : 'Paste'} ${camelCaseToWords(space.many)}`}
      onClose={dismiss}
    >
      <div class="file-form import">
        <fieldset class="file-form" disabled={mayHaveWritten}>
          {pastedText === null ? (
            <FileInput onSource={chooseFile} />
          ) : (
            <PastedText
              space={space}
              address={address}
              initialText={pastedText}
              textFromConsole={textFromConsole}
              targetFields={targetFields}
              targetRowIds={targetRowIds}
              onSource={setSource}
            />
          )}
          <div class="field-choices wide">
            <ModeSelect
              space={space}
              canOverwriteCells={canOverwriteCells}
              value={isAskingForMode ? 'Choose…' : (mode ?? addOnlyMode)}
              onInput={chooseMode}
            />
            <ImportQuestions
              // Another file resets the questions. An edit of the pasted text keeps them.
              key={pastedText ?? source}
              problems={problems}
              warnings={summary?.warnings ?? []}
              answers={answers}
              hasMappingForm={pastedText === null}
              onAnswer={setAnswers}
            />
          </div>
          {mapping !== null && <ColumnMappingForm space={space} mapping={mapping} />}
        </fieldset>
        <ImportFindings
          space={space}
          summary={summary}
          problems={isAskingForMode ? [] : problems}
          summedProblems={isAskingForMode ? [] : session.summedProblems}
          addedLines={source?.addedLines ?? 0}
        />
      </div>
      <ImportFooter
        session={session}
        proposedKey={proposedKey}
        onChooseMode={chooseMode}
        onDismiss={dismiss}
        onImported={onClose}
      />
    </Dialog>
  );
}

const addOnlyMode = '';

/**
 * Holds what to import (`source`) and how (`answers`). The answer `by` is the mode: `addOnlyMode`, `overwriteCellsMode`, or
 * the comma-separated fields of a unique key by which stored rows are updated. The mode is undefined until it is chosen.
 */
function useImportChoices(initialAnswers: ImportAnswers) {
  const [source, setSource] = useState<UploadSource | null>(null);
  const [answers, setAnswers] = useState(initialAnswers);
  const mode = answers['by'];

  function chooseMode(nextMode: string): void {
    // Text that overwrites cells is uploaded with row ids, so `PastedText` must build a new source.
    const hadRowIds = mode === overwriteCellsMode;
    const needsRowIds = nextMode === overwriteCellsMode;
    if (hadRowIds !== needsRowIds) setSource(null);
    setAnswers({ ...answers, by: nextMode });
  }

  function chooseFile(file: UploadSource | null): void {
    setSource(file);
    // If the mode is a key for updates, it is kept. All other answers were about the previous file.
    setAnswers(mode ? { by: mode } : {});
  }

  return { source, setSource, answers, setAnswers, mode, chooseMode, chooseFile };
}

/** True if the pasted text begins with the names of several fields. A single name can be a value, as `Manager` is a position. */
const isWholeTable = ({ pastedText, space }: Props): boolean =>
  beginsWithHeader(pastedText ?? '', listColumns(space), 2);

/** Returns the fields of the table cells that the pasted text would overwrite. Null if the text cannot overwrite cells. */
function findTargetFields({ pastedText, targetCell, space, address }: Props): readonly string[] | null {
  if (!pastedText || targetCell === null || !space.can.update) return null;
  return findOverwrittenFields(pastedText, getVisibleColumns(space, address), targetCell.fieldName);
}

/**
 * Returns a unique key with which the rows that could not be added would update stored rows instead. Undefined if there is no such
 * key, if the user must first answer other questions, or if writing has begun.
 */
function proposeUpsertKey(
  space: SpaceDescription,
  { problems, mayHaveWritten }: ImportSession,
): string | undefined {
  const hasOtherQuestions = problems.some(({ question }) => question !== undefined);
  if (mayHaveWritten || hasOtherQuestions) return undefined;

  // `upsertBy` is the unique key, such as `email`, with which an update would avoid the problem.
  const suggestedKeys = new Set(problems.map(({ upsertBy }) => upsertBy));
  return listModes(space).find(({ mode }) => suggestedKeys.has(mode))?.mode;
}

/** Returns the message to show after the dialog is dismissed. Undefined if nothing was written. */
function describeWrittenRows({ summary, mayHaveWritten }: ImportSession): string | undefined {
  if (summary?.outcome === 'imported') return describeImportOutcome(summary);
  if (mayHaveWritten) return 'The import was stopped. Some of its rows may have been written.';
  return undefined;
}

/** Lists the mode that only adds rows and, if the user may update rows, one mode for each unique key. */
function listModes(space: SpaceDescription): { mode: string; label: string }[] {
  const modes = [{ mode: addOnlyMode, label: 'Add all rows' }];
  if (!space.can.update) return modes;

  for (const keyFields of space.upsertKeys) {
    const keyTitle = keyFields.map(camelCaseToWords).join(' and ');
    modes.push({ mode: keyFields.join(','), label: `Update by ${keyTitle}, add the others` });
  }
  return modes;
}

interface ModeSelectProps {
  readonly space: SpaceDescription;
  readonly canOverwriteCells: boolean;
  /** The current mode. Any other string is displayed as a placeholder. */
  readonly value: string;
  readonly onInput: (mode: string) => void;
}

function ModeSelect({ space, canOverwriteCells, value, onInput }: ModeSelectProps) {
  const modes = listModes(space);
  if (canOverwriteCells)
    modes.unshift({ mode: overwriteCellsMode, label: 'Overwrite cells, starting at the current cell' });

  return (
    <label>
      <span class="caption">Rows</span>
      <Select value={value} options={modes.map(({ mode, label }) => [mode, label])} onInput={onInput} />
    </label>
  );
}

function FileInput({ onSource }: { readonly onSource: (source: UploadSource | null) => void }) {
  return (
    <label>
      <span class="caption">A CSV, JSON or .xlsx file</span>
      <input
        type="file"
        accept=".csv,.tsv,.txt,.json,.jsonl,.ndjson,.xlsx"
        // Without this reset, choosing a corrected file with the same name would fire no change event.
        onClick={({ currentTarget }) => {
          currentTarget.value = '';
          onSource(null);
        }}
        onChange={({ currentTarget }) => {
          const file = currentTarget.files?.[0];
          onSource(file === undefined ? null : buildFileSource(file));
        }}
      />
    </label>
  );
}

/** The gateway recognizes a workbook and a JSON array by their content, whatever the extension says. */
function buildFileSource(file: File): UploadSource {
  const isJsonLines = /\.(jsonl|ndjson)$/i.test(file.name);
  return { body: file, extension: isJsonLines ? 'jsonl' : 'csv', addedLines: 0, parameters: {} };
}

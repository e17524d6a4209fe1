import { useState } from 'preact/hooks';
import type { ImportSummary } from '../../../../src/import-export/import/report.js';
import { wordsOf, type SpaceDescription } from '../../../spaces.js';
import { counted, formatCount } from '../../state/format.js';
import type { ListRequest } from '../../state/list-request.js';
import '../../style/files.css';
import { Button } from '../button.js';
import { Dialog } from '../dialog.js';
import { Select, type Options } from '../select.js';
import { columnsOf } from '../table/columns.js';
import type { Corner } from '../table/grid-focus.js';
import { Preview, Problems, Progress, Warnings } from './import-report.js';
import { beginsWithHeader, coveredFields } from './pasted-rows.js';
import { PastedText } from './pasted-text.js';
import { emptyAnswer, Questions, UpdateQuestion, type Answers } from './questions.js';
import { useImport, type Source } from './use-import.js';

interface Props extends ListRequest {
  /** Null to choose a file. */
  readonly pasted: string | null;
  /** The text that was pasted last, if a console has copied it. */
  readonly ownCopy: string;
  /** The cell that the text was pasted on. */
  readonly corner?: Corner | null;
  readonly onClose: (message?: string) => void;
}

const ifAny = (count: number, effect: string): string =>
  count === 0 ? '' : `, ${formatCount(count)} ${effect}`;

function describe(summary: ImportSummary): string {
  const { outcome, rows, added, updated, unchanged = 0, skipped, problemCount } = summary;
  const problems = problemCount === 0 ? '' : ` ${counted(problemCount, 'problem')}.`;
  if (outcome === 'refused') return `Nothing was imported.${problems}`;
  const [adding, updating] = [formatCount(added), formatCount(updated - unchanged)];
  if (outcome === 'imported')
    return `Imported ${counted(added + updated, 'row')}: ${adding} added, ${updating} updated${ifAny(unchanged, 'unchanged')}${ifAny(skipped, 'skipped')}`;
  if (added + updated === 0) return problems.trim() || 'There are no rows.';
  return `${counted(rows, 'row')}: ${adding} to add, ${updating} to update${ifAny(unchanged, 'unchanged')}.${problems}`;
}

/** The value is that of the parameter `by`. */
const modesOf = ({ can, upsertKeys }: SpaceDescription): Options => [
  ['', 'Add all rows'],
  ...(can.update ? upsertKeys : []).map(
    (key) => [key.join(), `Update by ${key.map(wordsOf).join(' and ')}, add the others`] as const,
  ),
];

/** The mode that updates the rows of the table, by their ids. */
const inPlace = '#cell';

/** Null unless the text can replace cells. */
function coveredBy({ pasted, corner, space, address }: Props): readonly string[] | null {
  if (!pasted || !corner || !space.can.update || beginsWithHeader(pasted, space.fields)) return null;
  return coveredFields(pasted, columnsOf(space, address), corner.name);
}

function FileInput({ onSource }: { readonly onSource: (source: Source | null) => void }) {
  return (
    <label>
      <span class="caption">A CSV or JSON Lines file</span>
      <input
        type="file"
        accept=".csv,.tsv,.txt,.jsonl,.ndjson"
        // Otherwise a corrected file of the same name would be no change.
        onClick={({ currentTarget }) => {
          currentTarget.value = '';
          onSource(null);
        }}
        onChange={({ currentTarget }) => {
          const body = currentTarget.files?.[0];
          const ending = /\.(jsonl|ndjson)$/i.test(body?.name ?? '') ? 'jsonl' : 'csv';
          onSource(body === undefined ? null : { body, ending, addedLines: 0, parameters: {} });
        }}
      />
    </label>
  );
}

function parametersOf(source: Source | null, answers: Answers): Answers {
  const ignore = [source?.parameters['ignore'], answers['ignore']].filter(Boolean).join();
  return Object.fromEntries(
    Object.entries({
      ...source?.parameters,
      ...answers,
      ignore,
      ...(answers['by'] === inPlace && { by: 'id' }),
    })
      .filter(([, value]) => value !== '')
      .map(([name, value]) => [name, value === emptyAnswer ? '' : value]),
  );
}

export function ImportDialog(props: Props) {
  const { pasted, corner, onClose, ...list } = props;
  const { space } = list;
  const covered = coveredBy(props);
  const [source, setSource] = useState<Source | null>(null);
  const [answers, setAnswers] = useState<Answers>(covered === null ? {} : { by: inPlace });
  const [skipsInvalid, setSkipsInvalid] = useState(false);
  const run = useImport(space.many, source, parametersOf(source, answers));
  const { isRunning, hasBegun, problems, summary, failure } = run;
  const addedLines = source?.addedLines ?? 0;
  const valid = summary?.outcome === 'checked' ? summary.added + summary.updated : 0;
  const canImport = valid > (summary?.unchanged ?? 0) && (problems.length === 0 || skipsInvalid);
  const isImported = summary?.outcome === 'imported';
  // Undefined until the user has chosen. Stored keys are then a question, not a list of problems.
  const mode = answers['by'];
  const [proposed] = modesOf(space).find(([by]) => problems.some(({ upsertBy }) => upsertBy === by)) ?? [];
  const isAsking =
    mode === undefined && proposed !== undefined && !hasBegun && problems.every(({ question }) => !question);
  const listed = isAsking ? [] : problems;

  function setMode(by: string): void {
    if ((by === inPlace) !== (mode === inPlace)) setSource(null);
    setAnswers({ ...answers, by });
  }
  /** The buttons of the question disappear, so the focus goes on to the next step. */
  function answerQuestion(by: string): void {
    document.querySelector<HTMLElement>('dialog .buttons .primary')?.focus();
    setMode(by);
  }
  function close(): void {
    if (isImported) onClose(describe(summary));
    else onClose(hasBegun ? 'The import was stopped. Some of its rows may have been written.' : undefined);
  }
  async function write(): Promise<void> {
    const result = await run.write(skipsInvalid ? { 'skip-invalid': '' } : {});
    // An import that skips rows does not compare the others again.
    const unchanged = result?.updated === summary?.updated ? summary?.unchanged : 0;
    // Skipped rows that the check has not shown keep the dialog open.
    if (result?.outcome === 'imported' && result.skipped <= (summary?.skipped ?? 0))
      onClose(describe({ unchanged, ...result }));
  }
  function nextStep(): readonly [label: string, act: (() => unknown) | null] {
    if (isImported) return ['Done', close];
    if (failure !== null || summary?.outcome === 'refused')
      return hasBegun ? ['Continue', write] : ['Check again', run.check];
    return [valid === 0 || isAsking ? 'Import' : `Import ${counted(valid, 'row')}`, canImport ? write : null];
  }
  const [label, act] = nextStep();

  return (
    <Dialog title={`${pasted === null ? 'Import' : 'Paste'} ${wordsOf(space.many)}`} onClose={close}>
      <div class="file-form import">
        <fieldset class="file-form" disabled={hasBegun}>
          {pasted === null ? (
            <FileInput
              onSource={(next) => {
                setSource(next);
                // An answer about another file would be a guess.
                setAnswers(mode ? { by: mode } : {});
              }}
            />
          ) : (
            <PastedText
              {...list}
              pasted={pasted}
              covered={covered}
              ids={mode === inPlace && corner ? corner.ids : null}
              onSource={setSource}
            />
          )}
          <div class="field-choices wide">
            <label>
              <span class="caption">Rows</span>
              <Select
                value={isAsking ? 'Choose…' : (mode ?? '')}
                options={
                  covered === null
                    ? modesOf(space)
                    : [[inPlace, 'Update the rows from the cell on'], ...modesOf(space)]
                }
                onInput={setMode}
              />
            </label>
            <Questions
              key={pasted ?? source}
              problems={problems}
              warnings={summary?.warnings ?? []}
              answers={answers}
              onAnswer={setAnswers}
            />
          </div>
        </fieldset>
        {summary?.warnings !== undefined && <Warnings warnings={summary.warnings} />}
        {listed.length > 0 && <Problems problems={problems} addedLines={addedLines} />}
        {summary?.preview !== undefined && summary.preview.rows.length > 0 && (
          <Preview space={space} preview={summary.preview} problems={listed} addedLines={addedLines} />
        )}
      </div>
      <footer class="file-form">
        {isRunning && <Progress progress={run.progress} />}
        <p role="status" class="summary">
          {isAsking ? (
            <UpdateQuestion by={proposed} onAnswer={answerQuestion} />
          ) : (
            summary !== null && describe(summary)
          )}
          {!isAsking &&
            summary !== null &&
            summary.problemCount > problems.length &&
            ` (the first ${problems.length} are listed)`}
        </p>
        {failure !== null && (
          <p class="problem" role="alert">
            {failure}
          </p>
        )}
        <div class="buttons">
          {valid > 0 && listed.length > 0 && (
            <label class="option">
              <input type="checkbox" checked={skipsInvalid} onChange={() => setSkipsInvalid(!skipsInvalid)} />
              Skip the rows with problems
            </label>
          )}
          {!isImported && <Button onPress={close}>{hasBegun ? 'Stop' : 'Cancel'}</Button>}
          <Button kind="primary" isDisabled={isRunning || act === null} onPress={() => void act?.()}>
            {label}
          </Button>
        </div>
      </footer>
    </Dialog>
  );
}

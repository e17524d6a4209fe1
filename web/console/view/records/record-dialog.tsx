import { useLayoutEffect, useState } from 'preact/hooks';
import { wordsOf } from '../../../spaces.js';
import { inputErrorOf } from '../../api/mutate.js';
import { type Row, writeOperation } from '../../graphql/records.js';
import { toAddress } from '../../state/address.js';
import {
  type Edits,
  type FormProblems,
  inputsOf,
  invalidInputOf,
  parseForm,
  problemsOf,
  rebase,
  textOf,
  withText,
} from '../../state/record-form.js';
import { fieldTitle, formatValue, nameOf } from '../../state/values.js';
import { Button } from '../button.js';
import { Dialog, type RowDialogProps } from '../dialog.js';
import { readDraft, writeDraft } from '../drafts.js';
import { closeDialog } from '../navigation.js';
import { PendingNotice } from '../pending-notice.js';
import { useMutation } from '../use-mutation.js';
import { Field } from './field.js';
import { completeReference } from './value-input.js';

interface Props extends RowDialogProps {
  /** Null to add a row. */
  readonly row: Row | null;
  readonly reloadRow: () => Promise<Row | null>;
}

/** Adds or changes a row. A change fails if another user has changed one of the edited fields. */
export function RecordDialog({ space, row, live, reloadRow, onFinish }: Props) {
  const draftName = `${space.many} edit ${row === null ? 'new' : toAddress(row.id)}`;
  const [edits, setEdits] = useState(readDraft(draftName).edits);
  const edited = inputsOf(space, row).filter(({ name }) => Object.hasOwn(edits, name));
  const [notice, setNotice] = useState<'restored' | 'conflict' | null>(edited.length > 0 ? 'restored' : null);
  /** Replace the error of the last mutation. */
  const [ownProblems, setOwnProblems] = useState<FormProblems | null>(null);
  const operation = writeOperation(row === null ? 'add' : 'update', space);
  const { isPending, error, submit } = useMutation(operation, draftName);
  const problems = ownProblems ?? (error === null ? {} : problemsOf(inputsOf(space, row), error));

  // Focuses the first invalid field before the error is painted.
  useLayoutEffect(() => {
    const invalid = inputsOf(space, row).find(({ name }) => problems[name] !== undefined);
    if (invalid !== undefined) document.getElementById(`field-${invalid.name}`)?.focus();
  }, [error, ownProblems]);

  function edit(next: Edits): void {
    writeDraft(draftName, { edits: next });
    setEdits(next);
    if (Object.keys(next).length === 0) setNotice(null);
  }

  function close(): void {
    if (isPending) return onFinish('Stopped waiting. The change may still be saved.');
    if (edited.length > 0 && !confirm('Discard what you have typed?')) return;
    writeDraft(draftName, null);
    closeDialog();
  }

  async function readInput(): Promise<object | null> {
    const completed = { ...edits };
    for (const field of edited) {
      const typed = edits[field.name];
      if (typed !== undefined)
        completed[field.name] = { ...typed, text: await completeReference(field, typed.text) };
    }
    const parsed = parseForm(space, { row, edits: completed });
    if (Object.keys(parsed.problems).length === 0) return parsed.input;
    const invalid = invalidInputOf(space, parsed);
    const refusal = invalid && (await inputErrorOf(operation, invalid));
    setOwnProblems({ ...(refusal && problemsOf(inputsOf(space, row), refusal)), ...parsed.problems });
    return null;
  }

  async function save(): Promise<void> {
    if (row !== null && edited.length === 0) return close();
    setOwnProblems(null);
    const written = await submit(readInput);
    if (written !== null)
      onFinish(`${nameOf(space, written.row)} was ${row === null ? 'added' : 'changed'}`, written);
  }

  async function showCurrent(): Promise<void> {
    const current = await reloadRow();
    if (current === null) return;
    edit(rebase(space, { edits: readDraft(draftName).edits, row: current }));
    setOwnProblems({});
    setNotice('conflict');
  }

  const one = wordsOf(space.one);
  return (
    <Dialog title={row === null ? `Add ${one}` : `Edit ${one} ${row.id}`} onClose={close}>
      <form
        noValidate
        onSubmit={(event) => {
          event.preventDefault();
          if (!isPending) void save();
        }}
      >
        {inputsOf(space, row).map((field) => {
          const { name, isReadable, isRequired, isNullable } = field;
          const isHidden = row !== null && !isReadable;
          // Only a new row gets the default.
          const isOptional = row === null ? !isRequired : isNullable;
          return (
            <Field
              key={name}
              field={field}
              value={textOf({ row, edits }, field)}
              placeholder={isHidden ? 'hidden – leave empty to keep' : isOptional ? 'optional' : null}
              problem={problems[name] ?? null}
              onInput={(text) => edit(withText({ row, edits }, { field, text }))}
            />
          );
        })}
        {problems[''] !== undefined && (
          <p class="problem" role="alert">
            {problems['']}{' '}
            {error?.code.endsWith('_CHANGED') === true && (
              <Button kind="small" onPress={() => void showCurrent()}>
                Show current values
              </Button>
            )}
          </p>
        )}
        {notice !== null && (
          <p class="notice" role="status">
            {row === null || notice === 'restored'
              ? `This is what you typed earlier. Not saved yet: ${edited.map(fieldTitle).join(', ')}.`
              : `Saving replaces the current values. ${edited.map((field) => `${fieldTitle(field)}: ${formatValue(row, field)}`).join('. ')}.`}{' '}
            <Button kind="small" onPress={() => edit({})}>
              {row === null ? 'Clear form' : 'Use current values'}
            </Button>
          </p>
        )}
        {isPending && <PendingNotice live={live} action="Saving" />}
        <div class="buttons">
          <button type="button" onClick={close}>
            {isPending ? 'Stop waiting' : 'Cancel'}
          </button>
          <button type="submit" class="primary" aria-disabled={isPending}>
            {error?.retryable === true ? 'Try again' : 'Save'}
          </button>
        </div>
      </form>
    </Dialog>
  );
}

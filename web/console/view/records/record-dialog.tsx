import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { titleOf, wordsOf } from '../../../spaces.js';
import type { Row } from '../../graphql/records.js';
import type { Address } from '../../state/address.js';
import { partsOfList } from '../../state/child-forms.js';
import { type Edits, inputsOf, rebase } from '../../state/record-form.js';
import { fieldTitle, formatValue, nameOf } from '../../state/values.js';
import { Button } from '../button.js';
import { Dialog, type RowDialogProps } from '../dialog.js';
import { closeDialog } from '../navigation.js';
import { PendingNotice } from '../pending-notice.js';
import { FormFields, NewChildren } from '../row/form-fields.js';
import { useRecordForm } from '../row/use-record-form.js';

interface Props extends RowDialogProps {
  readonly address: Address;
  /** Null to add a row. */
  readonly row: Row | null;
  readonly reloadRow: () => Promise<Row | null>;
}

/** More inputs stand in columns. */
const maxNarrowInputs = 6;

/** Adds or changes a row, with new children. A change fails if another user has changed one of the edited fields. */
export function RecordDialog({ space, address, row, live, reloadRow, onFinish }: Props) {
  const form = useRecordForm(space, row, address);
  const { family, edited, problems, error, isPending } = form;
  const unsaved = [...edited.map(fieldTitle), ...form.editedLists.map(({ name }) => titleOf(name))];
  const [notice, setNotice] = useState<'restored' | 'conflict' | null>(
    unsaved.length > 0 ? 'restored' : null,
  );
  if (notice !== null && unsaved.length === 0) setNotice(null);

  // Focuses the first invalid field before the error is painted.
  const element = useRef<HTMLFormElement>(null);
  useLayoutEffect(() => {
    const invalid = element.current?.querySelector<HTMLElement>('[aria-invalid=true]');
    invalid?.focus();
    (invalid?.parentElement ?? element.current?.querySelector('[role=alert]'))?.scrollIntoView({
      block: 'nearest',
    });
  }, [form.failure]);

  function close(): void {
    if (isPending) return onFinish('Stopped waiting. The change may still be saved.');
    if (unsaved.length > 0 && !confirm('Discard what you have typed?')) return;
    form.discard();
    closeDialog();
  }

  async function save(): Promise<void> {
    if (row !== null && unsaved.length === 0) return close();
    const written = await form.save();
    if (written !== null)
      onFinish(`${nameOf(space, written.row)} was ${row === null ? 'added' : 'changed'}`, written);
  }

  async function showCurrent(): Promise<void> {
    const current = await reloadRow();
    if (current === null) return;
    form.edit({ edits: rebase(space, { edits: form.currentEdits(), row: current }) });
    form.clearProblems();
    setNotice('conflict');
  }

  function editChildren(name: string, all: readonly Edits[]): void {
    // Problems are known by the places of their children.
    if (all.length < (family.children[name] ?? []).length) form.clearProblems();
    form.edit({ children: { ...family.children, [name]: all } });
  }

  const one = wordsOf(space.one);
  const isWide =
    inputsOf(space, row).length > maxNarrowInputs ||
    family.lists.some((list) => partsOfList(family, list).length > 0);
  return (
    <Dialog title={row === null ? `Add ${one}` : `Edit ${one} ${row.id}`} isWide={isWide} onClose={close}>
      <form
        ref={element}
        noValidate
        onSubmit={(event) => {
          event.preventDefault();
          if (!isPending) void save();
        }}
      >
        <FormFields
          prefix=""
          space={space}
          form={family.form}
          problems={problems}
          onEdit={(edits) => form.edit({ edits })}
        />
        {family.lists.map((list) => (
          <NewChildren
            key={list.name}
            list={list}
            parts={partsOfList(family, list)}
            problems={problems}
            onEdit={(all) => editChildren(list.name, all)}
          />
        ))}
        <footer>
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
                ? `This is what you typed earlier. Not saved yet: ${unsaved.join(', ')}.`
                : `Saving replaces the current values. ${edited.map((field) => `${fieldTitle(field)}: ${formatValue(row, field)}`).join('. ')}.`}{' '}
              <Button
                kind="small"
                onPress={() => {
                  form.edit({ edits: {}, ...(notice === 'restored' && { children: {} }) });
                  setNotice(null);
                }}
              >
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
        </footer>
      </form>
    </Dialog>
  );
}

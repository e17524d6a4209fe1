import { Fragment } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { camelCaseToWords } from '../../../spaces.js';
import type { ApiRow } from '../../graphql/records.js';
import type { ConsoleAddress } from '../../state/address.js';
import { listChildForms, canChangeChildren } from '../../state/child-forms.js';
import { describeSavedChildren } from '../../state/family-saving.js';
import { chooseFormLists, maxListsWithoutSearch } from '../../state/name-search.js';
import { listOrphanedInput } from '../../state/orphaned-input.js';
import { nameNewChild } from '../../state/record-dialog.js';
import { type Edits, listEditableFields, dropVersionEdits } from '../../state/record-form.js';
import { formatIdAndLabel, formatRowName } from '../../state/values.js';
import { Dialog, type RowDialogProps } from '../dialog.js';
import { NameInput } from '../name-search.js';
import { closeDialog } from '../navigation.js';
import { FormFields, NewChildren } from '../row/form-fields.js';
import { FormFooter, listUnsavedTitles } from '../row/form-footer.js';
import { isListOpen, StoredChildren } from '../row/stored-children.js';
import { type RecordFormState, useRecordForm } from '../row/use-record-form.js';

interface Props extends RowDialogProps {
  readonly address: ConsoleAddress;
  /** The row to edit, or null to add a row. */
  readonly row: ApiRow | null;
  /** Loads `row` again. Resolves to null if that fails, or if the row no longer exists. */
  readonly reloadRow: () => Promise<ApiRow | null>;
}

/** A dialog with more inputs than this is wide, and arranges them in columns. */
const maxNarrowInputs = 6;

/**
 * The dialog that adds or edits a row. It can also write children: rows that refer to this row. The row and its
 * children are a family. Saving fails with a conflict if another user has changed one of the edited fields.
 */
export function RecordDialog(props: Props) {
  const { space, address, row, onFinish } = props;
  const form = useRecordForm(space, row, address);
  // Grows when the stored children must be read again.
  const [revision, setRevision] = useState(0);
  const formElement = useRevealFirstProblem(form.lastFailure);
  const hasUnsavedInput = listUnsavedTitles(form).length > 0;

  function close(): void {
    if (form.isPending) {
      onFinish('Stopped waiting. The change may still be saved.');
      return;
    }
    const typedEdits = dropVersionEdits(form.family.form.edits);
    const hasTyped = Object.keys(typedEdits).length > 0 || form.editedLists.length > 0;
    if (hasUnsavedInput && hasTyped && !confirm('Discard what you have typed?')) return;
    form.draft.discard();
    closeDialog();
  }

  async function save(): Promise<void> {
    if (row !== null && !hasUnsavedInput) {
      close();
      return;
    }
    const written = await form.save();
    if (written === null) return;

    const verb = row === null ? 'added' : 'changed';
    const savedRow = written.row ?? row;
    const message = `${savedRow === null ? noun : formatRowName(space, savedRow)} was ${verb}`;
    onFinish([message, ...describeSavedChildren(form.family)].join('. '), written);
  }

  const noun = camelCaseToWords(space.one);
  const title = row === null ? `Add ${noun}` : `Edit ${noun} ${formatIdAndLabel(space, row)}`;
  const { family } = form;
  const showsChildren = family.lists.some(
    (list) => isListOpen(family, list) || listChildForms(family, list).length > 0,
  );
  const isWide = showsChildren || listEditableFields(space, row).length > maxNarrowInputs;

  return (
    <Dialog title={title} isWide={isWide} onClose={close}>
      <form
        ref={formElement}
        noValidate
        onSubmit={(event) => {
          event.preventDefault();
          if (!form.isPending) void save();
        }}
      >
        <OrphanedInput form={form} />
        <FamilyInputs form={form} revision={revision} />
        <FormFooter {...props} form={form} onRebase={() => setRevision(revision + 1)} onClose={close} />
      </form>
    </Dialog>
  );
}

/** Reports the typed texts whose fields a release has removed. Saving writes the other fields. */
function OrphanedInput({ form }: { readonly form: RecordFormState }) {
  const orphans = listOrphanedInput(form.family).join(', ');
  const element = useRef<HTMLParagraphElement>(null);
  useLayoutEffect(() => {
    element.current?.scrollIntoView({ block: 'nearest' });
  }, [orphans]);

  if (orphans === '') return null;
  return (
    <p ref={element} class="problem" role="status">
      Will not be saved, because the form no longer has the field: {orphans}.
    </p>
  );
}

/** After each failed save, focuses the first invalid input and scrolls to the first error. Returns the ref for the form. */
function useRevealFirstProblem(lastFailure: object | null) {
  const formElement = useRef<HTMLFormElement>(null);
  // A layout effect moves the focus before the error is painted.
  useLayoutEffect(() => {
    const invalidInput = formElement.current?.querySelector<HTMLElement>('[aria-invalid=true]');
    invalidInput?.focus();
    const firstProblem = invalidInput?.parentElement ?? formElement.current?.querySelector('[role=alert]');
    firstProblem?.scrollIntoView({ block: 'nearest' });
  }, [lastFailure]);
  return formElement;
}

/** The inputs of the row, followed by the inputs of its stored and new children. */
function FamilyInputs({ form, revision }: { readonly form: RecordFormState; readonly revision: number }) {
  const { family, draft, problems } = form;
  const [searchText, setSearchText] = useState('');

  function updateChildren(listName: string, childEdits: readonly Edits[]): void {
    // Problems are attached to children by index, and removing a child shifts the indexes.
    const previousCount = family.children[listName]?.length ?? 0;
    if (childEdits.length < previousCount) form.clearProblems();
    draft.update({ children: { ...family.children, [listName]: childEdits } });
  }

  return (
    <>
      <FormFields
        prefix=""
        space={family.space}
        form={family.form}
        problems={problems}
        onEdit={(edits) => draft.update({ edits })}
      />
      {family.lists.length > maxListsWithoutSearch && (
        <NameInput
          label={`Find one of ${family.lists.length} lists`}
          text={searchText}
          onInput={setSearchText}
        />
      )}
      {chooseFormLists(family, searchText).map((list) => (
        <Fragment key={list.name}>
          <StoredChildren
            family={family}
            list={list}
            problems={problems}
            revision={revision}
            onChange={(changes) => draft.update({ changes: { ...family.changes, [list.name]: changes } })}
          />
          {list.can.add && (
            <NewChildren
              list={list}
              childName={nameNewChild(family.space, list)}
              childForms={listChildForms(family, list)}
              problems={problems}
              hasHeading={canChangeChildren(list)}
              onEdit={(childEdits) => updateChildren(list.name, childEdits)}
            />
          )}
        </Fragment>
      ))}
    </>
  );
}

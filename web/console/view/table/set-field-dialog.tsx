import { useLayoutEffect, useState } from 'preact/hooks';
import { camelCaseToWords, type FieldDescription, type SpaceDescription } from '../../../spaces.js';
import { completeReference } from '../../api/find-rows.js';
import { buildUpdateManyMutation } from '../../graphql/bulk-mutations.js';
import { getCellValue, type ApiRow, type MutationRequest, type WritePayload } from '../../graphql/records.js';
import type { ApiError } from '../../graphql/response.js';
import { listAllowedValues } from '../../state/allowed-values.js';
import { describeError } from '../../state/messages.js';
import { findFieldByName } from '../../state/outdated-address.js';
import { parseForm } from '../../state/record-form.js';
import { compareSharedValues } from '../../state/shared-value-dialogs.js';
import { formatFieldTitle, formatValue, formatRowName } from '../../state/values.js';
import { explainViolation } from '../../state/violations.js';
import { Dialog, type RowDialogProps } from '../dialog.js';
import { PendingNotice } from '../pending-notice.js';
import { LabeledInput } from '../records/labeled-input.js';
import { Select } from '../select.js';
import { useMutation } from '../use-mutation.js';
import { readCellState, saveCell } from './cell-edits.js';
import { findCurrentCell } from './grid-focus.js';
import { subscribeToStoredRows } from './stored-rows.js';

interface Props extends RowDialogProps {
  /** The checked rows, with the values that the list has now. */
  readonly selectedRows: readonly ApiRow[];
  /** The fields that the user may change. */
  readonly fields: readonly [FieldDescription, ...FieldDescription[]];
  readonly onCancel: () => void;
}

/** The maximum number of rows or values that one message lists. */
const maxListedItems = 5;

/**
 * Gives one field the same value in all selected rows, in one transaction. The transaction fails if another user has
 * changed one of the old values. Rows on several shards have no common transaction, and can be saved one by one.
 */
export function SetFieldDialog(props: Props) {
  const { space, fields, live, onFinish, onCancel } = props;
  const form = useSetFieldForm(props);
  const { rows, field, isPending, error } = form;
  const rowCountText = `${rows.length} ${camelCaseToWords(rows.length === 1 ? space.one : space.many)}`;
  const oldValues = rows.map((row) => formatValue(row, field));
  const choices = describeChoices(space, { rows, field });

  // After a retryable error, such as a lost connection, the outcome can be unknown.
  const outcome = error?.retryable === true ? '' : 'Nothing was changed. ';
  const failure = error === null ? null : outcome + explainError(error, space, form.snapshotRows);
  const isViolation = error?.errors.some(({ constraint }) => constraint !== null) === true;
  const violation = isViolation && form.isAsSubmitted ? failure : null;

  async function save(): Promise<void> {
    if (isCrossShardError(error)) {
      form.saveOneByOne();
      // This only closes the dialog. The cells of the table show how each write ends.
      onCancel();
    } else if (!isPending) {
      const written = await form.saveInTransaction();
      if (written !== null) onFinish(`${formatFieldTitle(field)} was set for ${rowCountText}`, written);
    }
  }

  function close(): void {
    if (isPending) onFinish('Stopped waiting. The change may still be saved.');
    else onCancel();
  }

  return (
    <Dialog title={`Set a field for ${rowCountText}`} onClose={close}>
      <form
        noValidate
        onSubmit={(event) => {
          event.preventDefault();
          void save();
        }}
      >
        <div class="field">
          <label>
            Field
            <Select
              value={field.name}
              options={fields.map((option) => [option.name, formatFieldTitle(option)])}
              onInput={form.chooseField}
            />
          </label>
        </div>
        <LabeledInput
          key={field.name}
          field={field}
          value={form.text}
          // An empty text stores null, except in a field that is hidden from the user, which keeps its value.
          placeholder={field.isNullable && field.isReadable ? 'no value' : null}
          problem={form.textProblem ?? violation}
          allowedValues={choices.allowedValues}
          sharedValues={choices.sharedValues}
          onInput={form.setText}
        />
        {choices.note !== null && <p class="notice">{choices.note}</p>}
        <p class="muted replaced">Replaces: {joinFirstDistinct(oldValues, ', ')}</p>
        {failure !== null && !isViolation && (
          <p class="problem" role="alert">
            {failure}
          </p>
        )}
        <div class="buttons">
          {isPending && <PendingNotice live={live} action="Saving" />}
          <button type="button" onClick={close}>
            {isPending ? 'Stop waiting' : 'Cancel'}
          </button>
          <button type="submit" class="primary" aria-disabled={isPending}>
            {getSubmitLabel(error)}
          </button>
        </div>
      </form>
    </Dialog>
  );
}

/** Returns what the constraints allow in all the rows at once, and a note if the differences between the rows limit the choice. */
function describeChoices(
  space: SpaceDescription,
  { rows, field }: { rows: readonly ApiRow[]; field: FieldDescription },
) {
  const allowedValues = listAllowedValues(field, rows);
  const { common: sharedValues, differing } = compareSharedValues(space, { rows, reference: field });

  let note: string | null = null;
  if (differing.length > 0) {
    const titles = differing.map(formatFieldTitle).join(' and ').toLowerCase();
    note = `These rows differ in their ${titles}, so no ${formatFieldTitle(field).toLowerCase()} fits all of them.`;
  } else if (allowedValues?.length === 0) {
    note = 'There is no value to which all these rows can change. Select fewer rows.';
  } else if (allowedValues !== null) {
    note = 'Only values that all these rows can get are offered.';
  }
  return { allowedValues, sharedValues, note };
}

/** Holds the chosen field, the typed text, and the state of the mutation. */
function useSetFieldForm({ space, selectedRows, fields }: Props) {
  // The rows as the user saw them. They ignore live updates of the list, so that a change by another user causes a conflict.
  const [snapshotRows, setSnapshotRows] = useState(selectedRows);
  const [chosenField, setField] = useState(() => chooseInitialField(fields));
  // A release can rename or remove the field while the dialog is open.
  const presentField = findFieldByName(space, chosenField.name);
  const field = presentField ?? chosenField;
  const [text, setText] = useState('');
  const [textProblem, setTextProblem] = useState<string | null>(null);
  const [submitted, setSubmitted] = useState<{ field: FieldDescription; text: string } | null>(null);
  const { isPending, error, submit } = useMutation<WritePayload>(`${space.many} set`);

  // The user's own write of a cell can end after the dialog has opened, and must not count as a conflict.
  useLayoutEffect(
    () =>
      subscribeToStoredRows(space, (storedRow) =>
        setSnapshotRows((seenRows) => seenRows.map((row) => (row.id === storedRow.id ? storedRow : row))),
      ),
    [space],
  );

  // After a conflict the dialog shows the current values, which the next attempt replaces.
  const isConflict = error?.code.endsWith('_CHANGED') === true;
  const findCurrentVersion = (row: ApiRow) => selectedRows.find(({ id }) => id === row.id) ?? row;
  const rows = isConflict ? snapshotRows.map(findCurrentVersion) : snapshotRows;

  function chooseField(fieldName: string): void {
    setField(fields.find(({ name }) => name === fieldName) ?? field);
    setText('');
    setTextProblem(null);
  }

  /** Resolves to the request of the mutation. If the text is invalid, shows the problem and resolves to null. */
  async function validateAndBuildRequest(): Promise<MutationRequest<WritePayload> | null> {
    if (presentField === undefined) {
      setTextProblem('This field no longer exists.');
      return null;
    }
    const { common: sharedValues } = compareSharedValues(space, { rows, reference: field });
    const completedText = await completeReference(field, text, { sharedValues });
    const updates = rows.map((row) => {
      const edit = { text: completedText, seen: getCellValue(row, field) };
      return parseForm(space, { row, edits: { [field.name]: edit } });
    });

    // All rows get the same text, so they all have the same problem.
    const problem = updates[0]?.problems[field.name] ?? null;
    setTextProblem(problem);
    if (problem !== null) return null;
    const inputs = updates.map(({ input }) => input);
    return { operation: buildUpdateManyMutation(space), input: { [space.many]: inputs } };
  }

  /** Resolves to the payload of the mutation, or to null if saving has failed. */
  function saveInTransaction() {
    setSnapshotRows(rows);
    setSubmitted({ field, text });
    return submit(validateAndBuildRequest);
  }

  /** Queues one background write for each row, as if the user had typed the text into each cell of the table. */
  function saveOneByOne(): void {
    for (const row of snapshotRows) {
      const cell = { space, row, field };
      saveCell(cell, text, readCellState(cell));
    }
  }

  return {
    rows,
    snapshotRows,
    field,
    text,
    textProblem,
    isAsSubmitted: submitted?.field === field && submitted.text === text,
    isPending,
    error,
    chooseField,
    setText,
    saveInTransaction,
    saveOneByOne,
  };
}

/** Returns the field of the table's current cell if it is among `fields`, and otherwise the first field. */
function chooseInitialField(fields: Props['fields']): FieldDescription {
  const currentFieldName = findCurrentCell()?.dataset['field'];
  return fields.find(({ name }) => name === currentFieldName) ?? fields[0];
}

const isCrossShardError = (error: ApiError | null): boolean => error?.code === 'SEVERAL_SHARDS';

function getSubmitLabel(error: ApiError | null): string {
  if (isCrossShardError(error)) return 'Save one by one';
  return error?.retryable === true ? 'Try again' : 'Save';
}

/** Returns the message for a failed mutation, with the names of the rows that have caused the failure. */
function explainError(error: ApiError, space: SpaceDescription, sentRows: readonly ApiRow[]): string {
  if (isCrossShardError(error))
    return 'These rows are on several shards, so one transaction cannot write them all.';

  // An invalid value is reported for every row, so naming the rows would only repeat the message.
  const isInvalidValue = error.code === 'BAD_USER_INPUT';
  const messages = error.errors.map((detail) => {
    // `detail.field` is a path with the index of the row, such as `input.tasks[3].title`.
    const row = sentRows.find((_, index) => detail.field?.includes(`[${index}]`));
    const message = explainViolation(detail, [space])?.sentence ?? describeError(detail);
    if (row === undefined || isInvalidValue) return message;
    return `${formatRowName(space, row)}: ${message}`;
  });
  return joinFirstDistinct(messages, ' ');
}

/** Joins the first few distinct texts, and appends an ellipsis if there are more. */
function joinFirstDistinct(texts: readonly string[], separator: string): string {
  const distinctTexts = [...new Set(texts)];
  const listedTexts = distinctTexts.slice(0, maxListedItems);
  if (distinctTexts.length > maxListedItems) listedTexts.push('…');
  return listedTexts.join(separator);
}

import { useState } from 'preact/hooks';
import { wordsOf, type FieldDescription } from '../../../spaces.js';
import { completeReference } from '../../api/find-rows.js';
import { fieldValueOf, type Row, updateManyOperation } from '../../graphql/records.js';
import type { ApiError } from '../../graphql/response.js';
import { describeError } from '../../state/messages.js';
import { parseForm } from '../../state/record-form.js';
import { fieldTitle, formatValue, nameOf } from '../../state/values.js';
import { Dialog, type RowDialogProps } from '../dialog.js';
import { PendingNotice } from '../pending-notice.js';
import { Field } from '../records/field.js';
import { Select } from '../select.js';
import { useMutation } from '../use-mutation.js';
import { saveCell, stateOf } from './cell-edits.js';
import { currentCell } from './grid-focus.js';

interface Props extends RowDialogProps {
  /** As the list has them now. */
  readonly selected: readonly Row[];
  /** Those that the user may change. */
  readonly fields: readonly [FieldDescription, ...FieldDescription[]];
  readonly onCancel: () => void;
}

/** A message names this many rows, or values. */
const maxNamed = 5;

const listOf = (texts: readonly string[], separator: string): string =>
  [...texts.slice(0, maxNamed), ...(texts.length > maxNamed ? ['…'] : [])].join(separator);

/** Gives one field the same value in all rows, in one transaction. It fails if another user has changed one of the former values. */
export function SetFieldDialog({ space, selected, fields, live, onFinish, onCancel }: Props) {
  const [rows, setRows] = useState(selected);
  const [field, setField] = useState(
    () => fields.find(({ name }) => name === currentCell()?.dataset['field']) ?? fields[0],
  );
  const [text, setText] = useState('');
  const [problem, setProblem] = useState<string | null>(null);
  const { isPending, error, submit } = useMutation(updateManyOperation(space), `${space.many} set`);
  const counted = `${rows.length} ${wordsOf(rows.length === 1 ? space.one : space.many)}`;
  const current = rows.map((row) => selected.find(({ id }) => id === row.id) ?? row);
  // After a conflict the dialog shows the current values, which the next attempt replaces.
  const shown = error?.code.endsWith('_CHANGED') === true ? current : rows;
  const isSplit = error?.code === 'SEVERAL_SHARDS';

  async function readInput(): Promise<object | null> {
    const completed = await completeReference(field, text);
    const forms = shown.map((row) => {
      const seen = fieldValueOf(stateOf({ space, row, field }).row, field);
      return parseForm(space, { row, edits: { [field.name]: { text: completed, seen } } });
    });
    const found = forms[0]?.problems[field.name] ?? null;
    setProblem(found);
    return found === null ? { [space.many]: forms.map(({ input }) => input) } : null;
  }
  async function save(): Promise<void> {
    setRows(shown);
    const written = await submit(readInput);
    if (written !== null) onFinish(`${fieldTitle(field)} was set for ${counted}`, written);
  }
  function saveEach(): void {
    for (const row of rows) saveCell({ space, row, field }, text, stateOf({ space, row, field }));
    onCancel();
  }
  const close = () => (isPending ? onFinish('Stopped waiting. The change may still be saved.') : onCancel());

  // The field of an error is such as `input.tasks[3].title`. An invalid value is reported for each row.
  function explain({ code, errors }: ApiError): string {
    const texts = errors.map((each) => {
      const row = rows.find((_, index) => each.field?.includes(`[${index}]`));
      const isOfRow = row !== undefined && code !== 'BAD_USER_INPUT';
      return `${isOfRow ? `${nameOf(space, row)}: ` : ''}${describeError(each)}`;
    });
    return listOf([...new Set(texts)], ' ');
  }

  return (
    <Dialog title={`Set a field for ${counted}`} onClose={close}>
      <form
        noValidate
        onSubmit={(event) => {
          event.preventDefault();
          if (isSplit) saveEach();
          else if (!isPending) void save();
        }}
      >
        <div class="field">
          <label>
            Field
            <Select
              value={field.name}
              options={fields.map((each) => [each.name, fieldTitle(each)])}
              onInput={(name) => {
                setField(fields.find((each) => each.name === name) ?? field);
                setText('');
                setProblem(null);
              }}
            />
          </label>
        </div>
        <Field
          key={field.name}
          field={field}
          value={text}
          placeholder={field.isNullable && field.isReadable ? 'no value' : null}
          problem={problem}
          onInput={setText}
        />
        <p class="muted replaced">
          Replaces: {listOf([...new Set(shown.map((row) => formatValue(row, field)))], ', ')}
        </p>
        {error !== null && (
          <p class="problem" role="alert">
            {error.retryable ? '' : 'Nothing was changed. '}
            {isSplit ? 'These rows are on several shards, which have no common transaction.' : explain(error)}
          </p>
        )}
        {isPending && <PendingNotice live={live} action="Saving" />}
        <div class="buttons">
          <button type="button" onClick={close}>
            {isPending ? 'Stop waiting' : 'Cancel'}
          </button>
          <button type="submit" class="primary" aria-disabled={isPending}>
            {isSplit ? 'Save one by one' : error?.retryable === true ? 'Try again' : 'Save'}
          </button>
        </div>
      </form>
    </Dialog>
  );
}

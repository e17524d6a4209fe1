import { useLayoutEffect, useRef } from 'preact/hooks';
import { camelCaseToTitle, camelCaseToWords, isSerialId, type FieldDescription } from '../../../spaces.js';
import type { ChildList } from '../../graphql/row-queries.js';
import { explainFixedValue, listAllowedValues } from '../../state/allowed-values.js';
import { isReadded } from '../../state/child-changes.js';
import { getChildName, maxWrittenChildren, type PrefixedForm } from '../../state/child-forms.js';
import { describeEmptyInput } from '../../state/record-dialog.js';
import {
  type Edits,
  type FormProblems,
  listEditableFields,
  getFormText,
  withEditedText,
} from '../../state/record-form.js';
import { withSharedValuesOf } from '../../state/shared-value-dialogs.js';
import { type ChosenRow, listSharedValues } from '../../state/shared-values.js';
import { formatFieldTitle, formatValue } from '../../state/values.js';
import { Button } from '../button.js';
import { LabeledInput } from '../records/labeled-input.js';
import '../../style/form-fields.css';
import '../../style/children.css';

/*
 * The inputs of the dialog that adds or edits a row. The dialog can also write children: rows that refer to that row,
 * such as the lines of an order. The names of a child's inputs begin with a prefix, such as `lines[2].`.
 */

interface FormFieldsProps extends PrefixedForm {
  /** The error messages of the whole dialog, by input name. */
  readonly problems: FormProblems;
  /** `all` also shows the stored values that the user cannot change, and `values` shows no inputs. */
  readonly shows?: 'editable' | 'all' | 'values';
  readonly onEdit: (edits: Edits) => void;
}

/** The inputs of one row: the main row, or a child. */
export function FormFields(props: FormFieldsProps) {
  return (
    <div class="fields">
      {props.space.fields.map((field) => (
        <FormField key={field.name} {...props} field={field} />
      ))}
    </div>
  );
}

/** The input of a field, or its stored value if a constraint has fixed that value. */
function FormField(props: FormFieldsProps & { readonly field: FieldDescription }) {
  const { prefix, space, form, field, problems, shows = 'editable', onEdit } = props;
  const { row } = form;
  const title = formatFieldTitle(field);
  const problem = problems[prefix + field.name] ?? null;
  const isEditable = shows !== 'values' && listEditableFields(space, row).includes(field);

  if (row === null && isSerialId(field)) {
    const formerId = form.edits[field.name]?.text;
    if (formerId === undefined) return null;
    return <FixedValue title={title} text={formerId} reason="The former id." problem={problem} />;
  }
  if (row !== null && shows !== 'editable' && !isEditable) {
    return field.isReadable ? <FixedValue title={title} text={formatValue(row, field)} /> : null;
  }

  const fixedReason = row === null ? null : explainFixedValue(field, row);
  // Another user can make a value final while this form has an edit of it. The input then stays, so that the edit can be undone.
  const hasEdit = isEditable && Object.hasOwn(form.edits, field.name);
  if (row !== null && fixedReason !== null && field.isReadable && !hasEdit) {
    return <FixedValue title={title} text={formatValue(row, field)} reason={fixedReason} />;
  }
  if (!isEditable) return null;

  function editText(text: string, chosen?: ChosenRow): void {
    const edits = withEditedText(form, { field, text });
    if (chosen === undefined) onEdit(edits);
    else onEdit(withSharedValuesOf({ space, form: { ...form, edits } }, chosen));
  }

  return (
    <div class={row !== null && hasEdit ? 'form-field edited' : 'form-field'}>
      <LabeledInput
        field={field}
        prefix={prefix}
        value={getFormText(form, field)}
        placeholder={describeEmptyInput(form, field)}
        problem={problem}
        allowedValues={listAllowedValues(field, [row])}
        sharedValues={listSharedValues({ space, form }, field)}
        onInput={editText}
      />
    </div>
  );
}

interface FixedValueProps {
  readonly title: string;
  readonly text: string;
  readonly reason?: string;
  readonly problem?: string | null;
}

function FixedValue({ title, text, reason, problem = null }: FixedValueProps) {
  return (
    <dl class="field fixed-value">
      <dt>{title}</dt>
      <dd>{text}</dd>
      {reason !== undefined && <dd class="field-note">{reason}</dd>}
      {problem !== null && (
        <dd class="field-problem">
          <p role="alert">{problem}</p>
        </dd>
      )}
    </dl>
  );
}

interface NewChildrenProps {
  readonly list: ChildList;
  /** The words after "Add" on the button. */
  readonly childName: string;
  readonly childForms: readonly PrefixedForm[];
  readonly problems: FormProblems;
  /** True if the stored children are shown above, under a heading that names the list. */
  readonly hasHeading: boolean;
  /** Called with the edits of all children of the list. */
  readonly onEdit: (childEdits: readonly Edits[]) => void;
}

const addButtonSelector = ':scope > button';
const lastChildInputSelector = '.new-child:last-of-type :is(input, select, textarea)';

/** The forms for the new children of one relation, with buttons that add and remove a child. */
export function NewChildren({ list, childName, childForms, problems, hasHeading, onEdit }: NewChildrenProps) {
  const childEdits = childForms.map(({ form }) => form.edits);
  const fieldset = useRef<HTMLFieldSetElement>(null);

  // The focus moves only after the render that adds or removes the child.
  const selectorToFocus = useRef<string | null>(null);
  useLayoutEffect(() => {
    if (selectorToFocus.current === null) return;
    const elements = [...(fieldset.current?.querySelectorAll<HTMLElement>(selectorToFocus.current) ?? [])];
    // An input that has a value from the parent needs no typing.
    const firstEmpty = elements.find((element) => 'value' in element && element.value === '');
    (firstEmpty ?? elements[0])?.focus();
    selectorToFocus.current = null;
  }, [childEdits.length]);

  function addEmptyChild(): void {
    selectorToFocus.current = lastChildInputSelector;
    onEdit([...childEdits, {}]);
  }

  function removeChild(index: number): void {
    selectorToFocus.current = addButtonSelector;
    onEdit(childEdits.toSpliced(index, 1));
  }

  return (
    <fieldset ref={fieldset} class="new-children">
      <legend class={childForms.length === 0 && hasHeading ? 'visually-hidden' : undefined}>
        New {camelCaseToWords(list.name)}
      </legend>
      {childForms.map((childForm, index) => (
        <NewChild
          key={index}
          {...childForm}
          number={index + 1}
          problems={problems}
          onEdit={(edits) => onEdit(childEdits.with(index, edits))}
          onRemove={() => removeChild(index)}
        />
      ))}
      <Button kind="small" isDisabled={childEdits.length >= maxWrittenChildren} onPress={addEmptyChild}>
        Add {childEdits.length === 0 ? '' : 'another '}
        {childName}
      </Button>
    </fieldset>
  );
}

interface NewChildProps extends FormFieldsProps {
  /** The position of the child in its list, from 1. */
  readonly number: number;
  readonly onRemove: () => void;
}

function NewChild({ number, onRemove, ...fieldsProps }: NewChildProps) {
  const { space, form, problems } = fieldsProps;
  const wasStored = isReadded(form.edits);
  const childProblem = problems[getChildName(fieldsProps)];

  return (
    <div class="new-child" role="group" aria-label={`${camelCaseToTitle(space.one)} ${number}`}>
      <FormFields {...fieldsProps} />
      <Button kind="dismiss" onPress={onRemove}>
        <span class="visually-hidden">
          Remove {camelCaseToWords(space.one)} {number}
        </span>
      </Button>
      {wasStored && (
        <p class="child-warning">
          This {camelCaseToWords(space.one)} was removed in the meantime. Saving adds it again.
        </p>
      )}
      {childProblem !== undefined && (
        <p class="field-problem" role="alert">
          {childProblem}
        </p>
      )}
    </div>
  );
}

import { useLayoutEffect, useRef } from 'preact/hooks';
import { titleOf, wordsOf } from '../../../spaces.js';
import type { ChildList } from '../../graphql/row-queries.js';
import { maxNewChildren, type Part } from '../../state/child-forms.js';
import {
  type Edits,
  type FormProblems,
  inputsOf,
  placeholderOf,
  textOf,
  withText,
} from '../../state/record-form.js';
import { Button } from '../button.js';
import { Field } from '../records/field.js';

interface FieldsProps extends Part {
  readonly problems: FormProblems;
  readonly onEdit: (edits: Edits) => void;
}

/** The inputs of one row. */
export function FormFields({ prefix, space, form, problems, onEdit }: FieldsProps) {
  const { row } = form;
  return (
    <div class="fields">
      {inputsOf(space, row).map((field) => {
        const { name } = field;
        return (
          <Field
            key={name}
            field={field}
            prefix={prefix}
            value={textOf(form, field)}
            placeholder={placeholderOf(form, field)}
            problem={problems[prefix + name] ?? null}
            onInput={(text) => onEdit(withText(form, { field, text }))}
          />
        );
      })}
    </div>
  );
}

interface ChildrenProps {
  readonly list: ChildList;
  readonly parts: readonly Part[];
  readonly problems: FormProblems;
  readonly onEdit: (children: readonly Edits[]) => void;
}

/** The new children of one list. The focus goes into a child that is added, and to the button after a removal. */
export function NewChildren({ list: { name, space }, parts, problems, onEdit }: ChildrenProps) {
  const all = parts.map(({ form }) => form.edits);
  const element = useRef<HTMLFieldSetElement>(null);
  const nextFocus = useRef<string | null>(null);
  useLayoutEffect(() => {
    if (nextFocus.current !== null) element.current?.querySelector<HTMLElement>(nextFocus.current)?.focus();
    nextFocus.current = null;
  }, [all.length]);
  function change(children: readonly Edits[], focus: string): void {
    nextFocus.current = focus;
    onEdit(children);
  }
  return (
    <fieldset ref={element} class="new-children">
      <legend>New {wordsOf(name)}</legend>
      {parts.map((part, at) => {
        const problem = problems[part.prefix.slice(0, -1)];
        return (
          <div key={at} class="new-child" role="group" aria-label={`${titleOf(space.one)} ${at + 1}`}>
            <FormFields {...part} problems={problems} onEdit={(edits) => onEdit(all.with(at, edits))} />
            <Button kind="dismiss" onPress={() => change(all.toSpliced(at, 1), ':scope > button')}>
              <span class="visually-hidden">
                Remove {wordsOf(space.one)} {at + 1}
              </span>
            </Button>
            {problem !== undefined && (
              <p class="field-problem" role="alert">
                {problem}
              </p>
            )}
          </div>
        );
      })}
      <Button
        kind="small"
        isDisabled={all.length >= maxNewChildren}
        onPress={() => change([...all, {}], '.new-child:last-of-type :is(input, select, textarea)')}
      >
        Add {all.length === 0 ? '' : 'another '}
        {wordsOf(space.one)}
      </Button>
    </fieldset>
  );
}

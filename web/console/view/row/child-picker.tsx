import { useEffect, useId, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { camelCaseToWords, type FieldDescription } from '../../../spaces.js';
import { findKnownSpace } from '../../api/known-spaces.js';
import { readAncestors } from '../../api/read-family.js';
import { type ApiRow, getCellValue } from '../../graphql/records.js';
import type { ChildList } from '../../graphql/row-queries.js';
import type { FamilyForm } from '../../state/child-forms.js';
import { type ChosenRow, listSharedValues } from '../../state/shared-values.js';
import { ReferencePicker } from '../records/reference-picker.js';
import { useEnteredTexts } from './use-entered-texts.js';

interface Props {
  readonly family: FamilyForm;
  readonly list: ChildList;
  readonly onChoose: (row: ApiRow) => void;
}

/** Finds an existing row, to put it into a list of children. */
export function ChildPicker({ family, list, onChoose }: Props) {
  const inputId = useId();
  const [text, setText] = useState('');
  const [problem, setProblem] = useState<string | null>(null);
  const cyclicIds = useCyclicIds(family, list);
  const container = useRef<HTMLDivElement>(null);
  // The picker handles a key first, and can choose a row before this component renders again.
  const unchosenText = useRef('');
  const enter = useEnteredTexts(container, { isOffered, onChoose, onRefuse: showProblem });

  // A chosen row appears above the input, and could push the input under the footer.
  useLayoutEffect(() => {
    if (document.activeElement?.id === inputId) document.activeElement.scrollIntoView({ block: 'nearest' });
  }, [family.changes[list.name]?.length]);

  // Unlike `list.space`, this space has the reference, so a suggestion shows its present parent.
  const space = findKnownSpace(list.space.many);
  if (space === undefined) return null;

  const textId: FieldDescription = { ...list.reference, input: 'text', values: null };
  const idField = space.fields.find(({ name }) => name === 'id') ?? textId;
  const sharedValues = listSharedValues(family, list.reference);

  function isOffered(row: ApiRow): boolean {
    const isChild = String(getCellValue(row, list.reference)) === family.form.row?.id;
    const isInForm = family.changes[list.name]?.some((change) => change.row.id === row.id) === true;
    return !isChild && !isInForm && !cyclicIds.includes(row.id);
  }

  function changeText(newText: string): void {
    unchosenText.current = newText;
    setText(newText);
  }

  function handleInput(typedText: string, chosen?: ChosenRow): void {
    setProblem(null);
    changeText(chosen === undefined ? typedText : '');
    if (chosen !== undefined) onChoose(chosen.row);
  }

  function showProblem(message: string, refusedText: string): void {
    setProblem(message);
    const isInputIdle = document.activeElement?.id === inputId && unchosenText.current === '';
    if (isInputIdle) changeText(refusedText);
  }

  const handleKey = (event: KeyboardEvent): void => {
    if (event.key !== 'Enter' || event.isComposing) return;
    // Enter would save the form.
    event.preventDefault();
    if (unchosenText.current.trim() === '') return;
    setProblem(null);
    enter({ field: idField, space, text: unchosenText.current, sharedValues });
    changeText('');
  };

  return (
    <div
      ref={container}
      class="field child-picker"
      onKeyDown={handleKey}
      // A text that stays would look as if it were saved.
      onFocusOut={() => changeText('')}
    >
      <label for={inputId}>Put in an existing {camelCaseToWords(space.one)}</label>
      <ReferencePicker
        id={inputId}
        name={`${list.name}.putIn`}
        field={idField}
        space={space}
        sharedValues={sharedValues}
        isOffered={isOffered}
        value={text}
        placeholder="Search, and choose from the list"
        aria-invalid={problem !== null}
        onInput={handleInput}
      />
      {problem !== null && (
        <p class="field-problem" role="alert">
          {problem}
        </p>
      )}
    </div>
  );
}

/** Returns the ids of the rows that a tree forbids as children: the parent itself, and its ancestors. */
function useCyclicIds({ space, form }: FamilyForm, list: ChildList): readonly string[] {
  const [ancestors, setAncestors] = useState<readonly ApiRow[]>([]);
  const isTree = list.space.many === space.many && list.reference.name === space.treeField;
  const parentId = isTree ? form.row?.id : undefined;

  useEffect(() => {
    // After a failure, the ancestors are offered, and saving refuses them.
    if (parentId !== undefined) readAncestors(space, parentId).then(setAncestors, () => setAncestors([]));
  }, [space, parentId]);

  if (parentId === undefined) return [];
  const isParentMoved = Object.hasOwn(form.edits, list.reference.name);
  return isParentMoved ? [parentId] : [parentId, ...ancestors.map(({ id }) => id)];
}

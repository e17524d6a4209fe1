import type { FieldDescription } from '../../../spaces.js';
import { completeReference } from '../../api/find-rows.js';
import { type AddressCondition, newList, parseConsoleAddress } from '../../state/address.js';
import {
  type FilterField,
  newCondition,
  findConditionProblem,
  resolveCondition,
} from '../../state/conditions.js';
import { Button } from '../button.js';
import { chooseHistoryEntryForTyping, navigate } from '../navigation.js';
import { Select } from '../select.js';
import { ValueInput } from './value-input.js';

interface Props {
  /** The fields by which the list can be filtered. */
  readonly fields: readonly FilterField[];
  readonly condition: AddressCondition;
  /** The position of the condition in the filter. */
  readonly index: number;
}

/**
 * The inputs for one condition of a list's filter: field, operator and value. The filter is kept in the URL fragment,
 * so each change is a navigation.
 */
export function ConditionRow({ fields, condition, index }: Props) {
  // Null if the URL names a field or an operator that is not available.
  const resolved = resolveCondition(fields, condition);
  // Only the operators "is empty" and "is not empty" define `isNull`, and they take no value.
  const takesValue = resolved !== null && resolved.operator.isNull === undefined;
  const problem = findConditionProblem(fields, condition);
  const problemId = `filter-${index}-problem`;

  function changeField(path: string): void {
    const chosenFields = fields.filter((field) => field.path === path);
    replaceCondition(index, chosenFields.map(newCondition));
  }

  function changeText(text: string): void {
    const historyEntry = chooseHistoryEntryForTyping(condition.text, text);
    replaceCondition(index, [{ ...condition, text }], historyEntry);
  }

  const changeOperator = (operator: string) => replaceCondition(index, [{ ...condition, operator }]);
  const removeCondition = () => replaceCondition(index, [], 'new');

  return (
    <div class="condition" role="group" aria-label={`Filter ${index + 1}`}>
      <Select
        aria-label="Field"
        value={condition.path}
        options={fields.map(({ path, title }) => [path, title])}
        onInput={changeField}
      />
      <Select
        aria-label="Operator"
        value={condition.operator}
        options={resolved?.operators.map(({ name, label }) => [name, label]) ?? []}
        onInput={changeOperator}
      />
      {takesValue && (
        <div
          key={condition.path}
          class="operand"
          onChange={() => void completeTypedReference(index, resolved.field)}
        >
          <ValueInput
            name={`filter-${index}`}
            field={resolved.field}
            type="search"
            value={condition.text}
            aria-label={`${resolved.title} ${resolved.operator.label}`}
            aria-invalid={problem !== null}
            aria-describedby={problem === null ? undefined : problemId}
            onInput={changeText}
          />
        </div>
      )}
      <Button kind="dismiss" onPress={removeCondition}>
        <span class="visually-hidden">Remove filter {index + 1}</span>
      </Button>
      {problem !== null && (
        <p class="field-problem" id={problemId} role="alert">
          {problem}
        </p>
      )}
    </div>
  );
}

const readFilterFromUrl = () => parseConsoleAddress(location.hash).filter;

/** Replaces one condition in the URL, and returns to the first page. A `new` history entry lets Back undo the change. */
function replaceCondition(
  index: number,
  replacements: readonly AddressCondition[],
  historyEntry: 'new' | 'same' = 'same',
): void {
  const filter = readFilterFromUrl().toSpliced(index, 1, ...replacements);
  navigate({ ...newList, filter }, historyEntry);
}

/** If the user has typed the label of a related row, replaces it with a reference to that row. If the lookup fails, the text stays. */
async function completeTypedReference(index: number, field: FieldDescription): Promise<void> {
  const condition = readFilterFromUrl()[index];
  if (condition === undefined) return;

  const completedText = await completeReference(field, condition.text).catch(() => condition.text);

  const wasEditedMeanwhile = JSON.stringify(readFilterFromUrl()[index]) !== JSON.stringify(condition);
  if (wasEditedMeanwhile || completedText === condition.text) return;
  replaceCondition(index, [{ ...condition, text: completedText }]);
}

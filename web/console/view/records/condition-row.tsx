import type { FieldDescription } from '../../../spaces.js';
import { completeReference } from '../../api/find-rows.js';
import { type Condition, newList, parseAddress } from '../../state/address.js';
import {
  type FilterField,
  newCondition,
  problemOfCondition,
  resolveCondition,
} from '../../state/conditions.js';
import { Button } from '../button.js';
import { entryOfTyping, navigate } from '../navigation.js';
import { Select } from '../select.js';
import { ValueInput } from './value-input.js';

interface Props {
  readonly fields: readonly FilterField[];
  readonly condition: Condition;
  /** Its place in the filter of the address. */
  readonly index: number;
}

const currentFilter = () => parseAddress(location.hash).filter;

const replace = (index: number, conditions: readonly Condition[], entry: 'new' | 'same' = 'same') =>
  navigate({ ...newList, filter: currentFilter().toSpliced(index, 1, ...conditions) }, entry);

/** The field, operator and value of a condition. */
export function ConditionRow({ fields, condition, index }: Props) {
  const resolved = resolveCondition(fields, condition);
  const problem = problemOfCondition(fields, condition);
  const problemId = `filter-${index}-problem`;
  return (
    <div class="condition" role="group" aria-label={`Filter ${index + 1}`}>
      <Select
        aria-label="Field"
        value={condition.path}
        options={fields.map(({ path, title }) => [path, title])}
        onInput={(chosen) => replace(index, fields.filter(({ path }) => path === chosen).map(newCondition))}
      />
      <Select
        aria-label="Operator"
        value={condition.operator}
        options={resolved?.operators.map(({ name, label }) => [name, label]) ?? []}
        onInput={(operator) => replace(index, [{ ...condition, operator }])}
      />
      {resolved !== null && resolved.operator.isNull === undefined && (
        <div key={condition.path} class="operand" onChange={() => void complete(index, resolved.field)}>
          <ValueInput
            name={`filter-${index}`}
            field={resolved.field}
            type="search"
            value={condition.text}
            aria-label={`${resolved.title} ${resolved.operator.label}`}
            aria-invalid={problem !== null}
            aria-describedby={problem === null ? undefined : problemId}
            onInput={(text) => replace(index, [{ ...condition, text }], entryOfTyping(condition.text, text))}
          />
        </div>
      )}
      <Button kind="dismiss" onPress={() => replace(index, [], 'new')}>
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

/** Applies a reference that was typed by its label. If the lookup fails, the text stays. */
async function complete(index: number, field: FieldDescription): Promise<void> {
  const typed = currentFilter()[index];
  if (typed === undefined) return;
  const text = await completeReference(field, typed.text).catch(() => typed.text);
  const isUnchanged = JSON.stringify(currentFilter()[index]) === JSON.stringify(typed);
  if (text !== typed.text && isUnchanged) replace(index, [{ ...typed, text }]);
}

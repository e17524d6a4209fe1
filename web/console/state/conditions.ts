import { titleOf, wordsOf, type FieldDescription, type SpaceDescription } from '../../spaces.js';
import { type Condition, conditionKey } from './address.js';
import { inputOf } from './inputs.js';
import { fieldTitle, parseValue, problemOf } from './values.js';

/* The conditions that a user can put on a list. All functions are pure. */

interface Operator {
  /** In the address. */
  readonly name: string;
  readonly label: string;
  /** The operand of `isNull`, for the operators that need no value. */
  readonly isNull?: boolean;
}

const operators: readonly Operator[] = [
  { name: 'contains', label: 'contains' },
  { name: 'startsWith', label: 'starts with' },
  { name: 'eq', label: 'is' },
  { name: 'ne', label: 'is not' },
  { name: 'gte', label: 'from' },
  { name: 'lte', label: 'up to' },
  { name: 'gt', label: 'above' },
  { name: 'lt', label: 'below' },
  { name: 'empty', label: 'is empty', isNull: true },
  { name: 'notEmpty', label: 'is not empty', isNull: false },
];

/** A field of the listed rows, or of a row that they refer to. */
export interface FilterField {
  /** The keys in the filter: `name`, `department.title`. */
  readonly path: string;
  readonly title: string;
  readonly field: FieldDescription;
  readonly operators: readonly Operator[];
}

/** The operators of the API that are not offered by their own name: the form has no input for a list, and two entries for `isNull`. */
const omittedOperators = ['in', 'isNull'];

/** Returns the operators that the console offers for a field. An operator without a label above is called by the words of its name. */
function listOperators(field: FieldDescription): readonly Operator[] {
  const labeled = operators.filter(({ name, isNull }) =>
    field.operators.includes(isNull === undefined ? name : 'isNull'),
  );
  const handledNames = new Set([...omittedOperators, ...labeled.map(({ name }) => name)]);
  const otherNames = field.operators.filter((name) => !handledNames.has(name));
  return [...labeled, ...otherNames.map((name) => ({ name, label: wordsOf(name) }))];
}

function ownFieldsOf({ fields }: SpaceDescription): readonly FilterField[] {
  return fields
    .filter((field) => field.operators.length > 0)
    .map((field) => ({
      path: field.name,
      title: fieldTitle(field),
      field,
      operators: listOperators(field),
    }));
}

/** `spaces` are all that the user may read. */
export function filterFieldsOf(
  space: SpaceDescription,
  spaces: readonly SpaceDescription[],
): readonly FilterField[] {
  const related = space.fields.flatMap(({ relation }) => {
    const target = spaces.find(({ many }) => many === relation?.many);
    if (relation?.canFilter !== true || target === undefined) return [];
    return ownFieldsOf(target)
      .filter(({ path }) => path !== 'id')
      .map((each) => ({
        ...each,
        path: `${relation.name}.${each.path}`,
        title: `${titleOf(relation.name)} › ${each.title}`,
      }));
  });
  return [...ownFieldsOf(space), ...related];
}

/** The texts of related rows that the table shows for its references. */
export function relatedLabelsOf(
  space: SpaceDescription,
  spaces: readonly SpaceDescription[],
): readonly FilterField[] {
  const shown = space.fields.flatMap(
    ({ relation }) => relation?.labelFields.map((name) => `${relation.name}.${name}`) ?? [],
  );
  return filterFieldsOf(space, spaces).filter(
    ({ path, field }) => shown.includes(path) && field.operators.includes('contains'),
  );
}

/** With the usual operator of the field, and no value yet. */
export function newCondition({ path, field }: FilterField): Condition {
  const { operator } = inputOf(field);
  return { path, operator: field.operators.includes(operator) ? operator : 'eq', text: '' };
}

/** Null if the address names a field or an operator that the user does not have. */
export function resolveCondition(fields: readonly FilterField[], condition: Condition) {
  const found = fields.find(({ path }) => path === condition.path);
  const operator = found?.operators.find(({ name }) => name === condition.operator);
  return found === undefined || operator === undefined ? null : { ...found, operator };
}

/** Why a condition cannot be sent; null if it can. */
export function problemOfCondition(fields: readonly FilterField[], condition: Condition): string | null {
  const { text } = condition;
  const resolved = resolveCondition(fields, condition);
  if (resolved === null)
    return `The filter ${conditionKey(condition)} does not exist, or needs a permission.`;
  return text === '' || filterOfCondition(fields, condition) !== null
    ? null
    : problemOf(resolved.field, text);
}

export type Filter = Readonly<Record<string, object | string>>;

/** Null while the condition has no valid value. */
export function filterOfCondition(fields: readonly FilterField[], condition: Condition): Filter | null {
  const resolved = resolveCondition(fields, condition);
  if (resolved === null) return null;
  const { name, isNull } = resolved.operator;
  const operand = isNull ?? (condition.text === '' ? null : parseValue(condition.text, resolved.field));
  if (operand === null) return null;
  const test = { [isNull === undefined ? name : 'isNull']: operand };
  const [key = '', relatedKey] = condition.path.split('.');
  return { [key]: relatedKey === undefined ? test : { [relatedKey]: test } };
}

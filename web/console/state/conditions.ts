import {
  camelCaseToTitle,
  camelCaseToWords,
  isSerialId,
  listColumns,
  type FieldDescription,
  type SpaceDescription,
} from '../../spaces.js';
import type { ApiRow } from '../graphql/records.js';
import { type AddressCondition, formatConditionKey } from './address.js';
import { getInputKind } from './inputs.js';
import {
  formatFieldTitle,
  formatReferenceText,
  formatRowName,
  parseInputText,
  explainInvalidText,
} from './values.js';

/*
 * Lists the fields and operators by which a user can filter the rows of a space, and converts conditions to GraphQL filters. A condition
 * is a field path, an operator and a typed text, as stored in the URL.
 */

interface Operator {
  /** The name of the operator in the URL. */
  readonly name: string;
  readonly label: string;
  /** Set for the operators that need no typed value. They are sent as the API operator `isNull`, with this operand. */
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
  /** The path of the field in the GraphQL filter, such as `name` or `department.title`. */
  readonly path: string;
  readonly title: string;
  readonly field: FieldDescription;
  readonly operators: readonly Operator[];
}

/**
 * The operators of the API that the form does not list. `in` takes a list, for which the form has no input. `isNull` is offered as
 * `empty` and `notEmpty` instead.
 */
const omittedOperators = ['in', 'isNull'];

/** Returns the operators that the console offers for a field. An operator that is missing from `operators` gets a label made from its name. */
function listOperators(field: FieldDescription): readonly Operator[] {
  const labeled = operators.filter(({ name, isNull }) =>
    field.operators.includes(isNull === undefined ? name : 'isNull'),
  );
  const handledNames = new Set([...omittedOperators, ...labeled.map(({ name }) => name)]);
  const otherNames = field.operators.filter((name) => !handledNames.has(name));
  return [...labeled, ...otherNames.map((name) => ({ name, label: camelCaseToWords(name) }))];
}

/** Returns the filterable fields of the space itself, without the fields of related rows. */
function listDirectFields(space: SpaceDescription): readonly FilterField[] {
  return listColumns(space)
    .filter((field) => field.operators.length > 0)
    .map((field) => ({
      path: field.name,
      title: formatFieldTitle(field),
      field,
      operators: listOperators(field),
    }));
}

/** Returns the filterable fields of the row that `reference` refers to, except its id. Empty if the field is no filterable reference. */
function listRelatedFields(
  reference: FieldDescription,
  readableSpaces: readonly SpaceDescription[],
): readonly FilterField[] {
  const { relation } = reference;
  // A space is identified by `many`, its plural name.
  const relatedSpace = readableSpaces.find(({ many }) => many === relation?.many);
  if (relation?.canFilter !== true || relatedSpace === undefined) return [];

  // The id of the related row is left out, because the reference field holds the same value and is already offered.
  return listDirectFields(relatedSpace)
    .filter(({ path }) => path !== 'id')
    .map((relatedField) => ({
      ...relatedField,
      path: `${relation.name}.${relatedField.path}`,
      title: `${camelCaseToTitle(relation.name)} › ${relatedField.title}`,
    }));
}

/** The path of the condition that selects all rows below a row of a tree. */
export const ancestorPath = 'ancestors.id';

/** Offers the reference of a tree once more, to match an ancestor on any level. */
function listAncestorFields({ fields, treeField }: SpaceDescription): readonly FilterField[] {
  const field = fields.find(({ name }) => name === treeField);
  if (field === undefined) return [];
  const title = `${formatFieldTitle(field)} (any level)`;
  return [{ path: ancestorPath, title, field, operators: operators.filter(({ name }) => name === 'eq') }];
}

/** Returns the condition that the reference at `path` leads to a row of `target`. */
export function buildReferenceCondition(
  path: string,
  target: SpaceDescription,
  row: ApiRow,
): AddressCondition {
  // The input of a filter shows a generated id together with a label, as in `12 · Research`.
  const hasGeneratedId = target.fields.some(isSerialId);
  const text = hasGeneratedId ? formatReferenceText(row.id, formatRowName(target, row)) : row.id;
  return { path, operator: 'eq', text };
}

/** Returns all fields by which the user can filter a space: first its own fields, then the fields of related rows. */
export function listFilterFields(
  space: SpaceDescription,
  readableSpaces: readonly SpaceDescription[],
): readonly FilterField[] {
  const relatedFields = space.fields.flatMap((field) => listRelatedFields(field, readableSpaces));
  return [...listDirectFields(space), ...listAncestorFields(space), ...relatedFields];
}

/** Creates a condition with the default operator for the type of the field, and no value yet. */
export function newCondition({ path, field, operators: offered }: FilterField): AddressCondition {
  const findOffered = (wanted: string) => offered.find(({ name }) => name === wanted);
  // A JSON field can only be tested for null.
  const operator = findOffered(getInputKind(field).operator) ?? findOffered('eq') ?? offered[0];
  return { path, operator: operator?.name ?? 'eq', text: '' };
}

/** Looks up the field and the operator that a condition names. Null if either is not available to the user. */
export function resolveCondition(fields: readonly FilterField[], condition: AddressCondition) {
  const filterField = fields.find(({ path }) => path === condition.path);
  if (filterField === undefined) return null;

  const operator = filterField.operators.find(({ name }) => name === condition.operator);
  return operator === undefined ? null : { ...filterField, operator };
}

/** Returns the message that says what is wrong with a condition. Null if the condition is valid, or has no value yet. */
export function findConditionProblem(
  fields: readonly FilterField[],
  condition: AddressCondition,
): string | null {
  const resolved = resolveCondition(fields, condition);
  if (resolved === null)
    return `The filter ${formatConditionKey(condition)} does not exist, or needs a permission.`;
  if (condition.text === '') return null;

  const isValid = buildConditionFilter(fields, condition) !== null;
  return isValid ? null : explainInvalidText(resolved.field, condition.text);
}

/** The `filter` argument of a list, such as `{ department: { title: { eq: 'Sales' } } }`. */
export type FilterVariable = Readonly<Record<string, object | string>>;

/** Converts a condition to a GraphQL filter. Null if its field or operator is unknown, or it has no valid value. */
export function buildConditionFilter(
  fields: readonly FilterField[],
  condition: AddressCondition,
): FilterVariable | null {
  const resolved = resolveCondition(fields, condition);
  if (resolved === null) return null;

  const { name, isNull } = resolved.operator;
  if (isNull !== undefined) return nestUnderPath(condition.path, { isNull });
  if (condition.text === '') return null;

  const operand = parseInputText(condition.text, resolved.field);
  return operand === null ? null : nestUnderPath(condition.path, { [name]: operand });
}

/** Returns `{ a: comparison }` for the path `a`, and `{ a: { b: comparison } }` for the path `a.b`. */
function nestUnderPath(path: string, comparison: object): FilterVariable {
  const [key = '', relatedKey] = path.split('.');
  if (relatedKey === undefined) return { [key]: comparison };
  return { [key]: { [relatedKey]: comparison } };
}

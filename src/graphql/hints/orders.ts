import { getNamedType, type GraphQLInputType } from 'graphql';
import { maxOrderFields } from '../../records/query/order.js';
import { isValues, listInputs, toList, type Values } from './forms.js';

const orderKeys = ['field', 'direction', 'thenBy'];

/** True for the order of a list, such as `EmployeeOrder`. */
export function isOrder(type: GraphQLInputType): boolean {
  const names = listInputs(type).map(({ name }) => name);
  return orderKeys.every((key) => names.includes(key));
}

/** Rewrites `salary`, `SALARY_DESC`, `"salary desc, name"`, `"-salary"`, `{ salary: desc }`, and lists of these forms. */
export function rewriteOrder(order: unknown, notes: Set<string>): Values {
  const steps = toList(order).flatMap(listSteps);
  if (steps.length > maxOrderFields) notes.add(`An order can have up to ${maxOrderFields} fields.`);

  const [first = {}, ...following] = steps.slice(0, maxOrderFields);
  return following.length === 0 ? first : { ...first, thenBy: following };
}

function listSteps(order: unknown): readonly Values[] {
  if (typeof order === 'string') return order.split(',').map((step) => parseStep(step.trim()));
  if (!isValues(order)) return [{ field: order }];
  if (orderKeys.some((key) => key in order)) return [order];
  return Object.entries(order).map(([field, direction]) => ({ field, direction }));
}

function parseStep(step: string): Values {
  if (step.startsWith('-')) return { field: step.slice(1), direction: 'DESC' };
  if (isDirection(step)) return { direction: step };

  const suffix = /[_ :](asc|desc)$/i.exec(step);
  return suffix === null ? { field: step } : { field: step.slice(0, suffix.index), direction: suffix[1] };
}

const isDirection = (value: unknown): boolean => typeof value === 'string' && /^(asc|desc)$/i.test(value);

/** True for the order of groups, such as `EmployeeGroupOrder`. */
export const isGroupOrder = (type: GraphQLInputType): boolean =>
  /GroupOrder_*$/.test(getNamedType(type).name);

/** Rewrites `COUNT_DESC`, `{ count: desc }`, `{ position: desc }` and `{ sum: { salary: desc } }`. */
export function rewriteGroupOrder(order: unknown): unknown {
  const [step = {}, ...following] = listSteps(order);
  const { field, direction = 'ASC' } = step;
  if (following.length > 0 || typeof field !== 'string') return order;

  if (isDirection(direction))
    return /^_?count$/i.test(field) ? { count: true, direction } : { by: field, direction };
  if (!isValues(direction)) return order;

  const [inner] = listSteps(direction);
  return { [field]: inner?.['field'], direction: inner?.['direction'] };
}

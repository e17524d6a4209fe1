import { BadInputError } from '../base/errors.js';
import { asObject, isObject } from '../base/json.js';
import { withPresentKeys } from '../records/model/former-names.js';
import { findSpace } from '../records/model/space.js';
import { toStored } from '../records/model/values.js';
import { listFilterKeys } from '../records/query/filter-keys.js';
import type { Input } from '../records/query/inputs.js';
import { createMissingConditionError, parseFilterOfCode } from '../records/query/parse-filter.js';
import { normalizeText } from '../records/values/texts.js';
import type { FilterShape } from './declaration.js';

/*
 * Converts the value of a `t.filter` to the plain filter that `db.find` takes. A list ignores an empty condition. Here that is
 * refused, because code that changes the selected rows would then change too many.
 */

const isBlank = (value: unknown): boolean => typeof value === 'string' && normalizeText(value) === '';

/** @throws BadInputError */
export function toPlainFilter(shape: FilterShape, given: unknown, path: string): Input {
  if (!isObject(given) || Array.isArray(given)) throw new BadInputError(path, 'must be a filter');
  // Refuses unknown keys and invalid operands, and limits the depth.
  parseFilterOfCode(shape.space, given, shape.spaces);
  return copyFilter(shape, given, path);
}

function copyFilter(shape: FilterShape, filter: unknown, path: string): Input {
  const { space, spaces } = shape;
  const given = withPresentKeys(space, asObject(filter), path);
  const plain: Record<string, unknown> = {};
  for (const key of listFilterKeys(space)) {
    const value = given[key.name];
    const keyPath = `${path}.${key.name}`;
    if (value === undefined) continue;
    if (value === null) throw createMissingConditionError(keyPath);

    if (key.kind === 'field' || key.kind === 'id') {
      plain[key.name] = copyConditions(asObject(value), keyPath);
    } else if (key.kind === 'search') {
      if (isBlank(value)) throw createMissingConditionError(keyPath);
      plain[key.name] = value;
    } else if (key.kind === 'and' || key.kind === 'or') {
      plain[key.name] = [value].flat().map((item, index) => copyFilter(shape, item, `${keyPath}[${index}]`));
    } else {
      const nestedSpace = key.kind === 'relation' ? findSpace(key.space, spaces) : space;
      plain[key.name] = copyFilter({ ...shape, space: nestedSpace }, value, keyPath);
    }
  }
  return plain;
}

/** An empty text box gives such a condition, which every string matches. */
const isEmptySubstring = (operator: string, operand: unknown): boolean =>
  (operator === 'contains' || operator === 'startsWith') && isBlank(operand);

function copyConditions(conditions: Input, path: string): Input {
  const entries = Object.entries(conditions);
  if (entries.length === 0) throw createMissingConditionError(path);
  const plain: Record<string, unknown> = {};
  for (const [operator, operand] of entries) {
    if (operand === undefined || isEmptySubstring(operator, operand))
      throw createMissingConditionError(`${path}.${operator}`);
    plain[operator] = Array.isArray(operand) ? operand.map((item) => toStored(item)) : toStored(operand);
  }
  return plain;
}

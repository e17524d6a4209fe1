import { isObject } from '../../base/json.js';
import { Row } from './row.js';
import type { SpaceField } from './space.js';

/** Returns the value of a field in a row from the change log if that value has a former type of the field. Otherwise returns undefined. */
export function findValueOfFormerType(row: Row, field: SpaceField): unknown {
  // A node wraps a value of a former type: `logged_row` in values/wire.lua. JSON arrives as a string, so it cannot look like this.
  const sent = Row.raw(row, field);
  return isObject(sent) ? sent['former'] : undefined;
}

/** Returns a field of a row from the change log, or its default, even if the value does not fit the present declaration. */
export function readFormerValue(row: Row, field: SpaceField): unknown {
  return findValueOfFormerType(row, field) ?? Row.readOrDefault(row, field);
}

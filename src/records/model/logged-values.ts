import { isObject } from '../../base/json.js';
import { Row } from './row.js';
import type { SpaceField } from './space.js';

/** Returns a field of a row from the change log, or its default, even if the value does not fit the present declaration. */
export function readFormerValue(row: Row, field: SpaceField): unknown {
  // A node wraps a value of a former type: `logged_row` in values/wire.lua. JSON arrives as a string, so it cannot look like this.
  const sent = Row.raw(row, field);
  return isObject(sent) && 'former' in sent ? sent['former'] : Row.readOrDefault(row, field);
}

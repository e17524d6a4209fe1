import { asObject } from '../base/json.js';
import { ResultOutdatedError } from '../records/model/errors.js';
import { toPresentName } from '../records/model/former-names.js';
import { Row } from '../records/model/row.js';
import type { Space } from '../records/model/space.js';
import type { Input } from '../records/query/inputs.js';
import type { MaskedRow } from '../records/store/masks.js';
import type { Store } from '../records/store/store.js';
import { addFormerProperties, withPresentProperties } from './database/plain-rows.js';
import type { TypeShape } from './declaration.js';
import { fromPlainRow, invalidStoredValue, parseOperationResult, toPlainRow } from './values.js';

/*
 * The result of a mutation with one function is stored as JSON, for retries. A row is stored as `{ values, hidden }`, by the names of its
 * fields, so that it survives a release. It keeps its hidden values, which rules can test when a retry masks the row again.
 */

/** Encodes what `parseOperationResult` has returned. */
export const encodeStoredResult = (shape: TypeShape, result: unknown, store: Store): string =>
  JSON.stringify(encodeValue(shape, result, store));

function encodeValue(shape: TypeShape, value: unknown, store: Store): unknown {
  if (value === null) return null;
  if (shape.kind === 'nullable') return encodeValue(shape.of, value, store);
  if (shape.kind === 'list' && Array.isArray(value))
    return value.map((item) => encodeValue(shape.of, item, store));
  if (shape.kind === 'row' && value instanceof Row) return encodeRow(shape.space, value, store);
  if ('fields' in shape) {
    const entries = Object.entries(shape.fields).map(([name, field]) => [
      name,
      encodeValue(field, asObject(value)[name], store),
    ]);
    return Object.fromEntries(entries);
  }
  return typeof value === 'bigint' ? String(value) : value;
}

function encodeRow(space: Space, row: Row, store: Store): Input {
  const { unmasked, hiddenFields } = store.unmaskForRetries(space, row);
  const descriptors = Object.getOwnPropertyDescriptors(toPlainRow(space, unmasked));
  // An invalid stored value is a getter that throws.
  const entries = Object.entries(descriptors).map(([name, descriptor]) => [
    name,
    'value' in descriptor ? descriptor.value : invalidStoredValue,
  ]);
  const hidden = hiddenFields.map(({ graphqlName }) => [graphqlName, true]);
  return {
    values: addFormerProperties(space, Object.fromEntries(entries)),
    hidden: Object.keys(addFormerProperties(space, Object.fromEntries(hidden))),
  };
}

/**
 * Decodes a stored result. Its rows hide what they hid at first, and what the rules of `store` hide now.
 * @throws ResultOutdatedError if the mutation declares another type by now
 */
export function parseStoredResult(
  shape: TypeShape,
  json: string,
  { store, path }: { readonly store: Store; readonly path: string },
): unknown {
  function fromPlain(space: Space, { values, hidden }: Input): MaskedRow | null {
    if (!Array.isArray(hidden)) return null;
    const hiddenNames = new Set(hidden.map((name) => toPresentName(space, String(name))));
    const hiddenFields = space.fields.filter(({ graphqlName }) => hiddenNames.has(graphqlName));
    const row = fromPlainRow(space, withPresentProperties(space, asObject(values)));
    return store.maskAgain(space, row, hiddenFields);
  }
  // GraphQL raises an error in place of a value only if the client selects that field. A retry selects no field that is newer than it.
  const options = { path, plainRows: { fromPlain }, isCommitted: true, replaceInvalidField: explainMismatch };
  try {
    return parseOperationResult(shape, JSON.parse(json), options);
  } catch (error) {
    throw explainMismatch(error);
  }
}

const explainMismatch = (error: unknown): unknown =>
  error instanceof TypeError ? new ResultOutdatedError() : error;

import { BadInputError } from '../../base/errors.js';
import { formatId, listIdParts, parseIdPart } from '../model/ids.js';
import { findField, type SpaceField } from '../model/space.js';
import { isStoredValue, type StoredValue } from '../values/stored-value.js';
import { everyRow } from './filter.js';
import { repeatableMode } from './read-mode.js';
import { createRowRead, type Read } from './read.js';

/* The reads that code can get ahead of time: a row by its id, and the first page of a filter that has only `eq`. Neither has a rule. */

/** A read, split into what a line of code keeps from call to call, and the values that change. */
export interface PredictableRead {
  readonly read: Read<'row' | 'page'>;
  /** Equal for reads that differ only in their operands. A renamed space has other rows under each of its names. */
  readonly form: string;
  /** The fields of the key, or those of the filter. */
  readonly fields: readonly SpaceField[];
  /** One for each field. */
  readonly operands: readonly string[];
  /** Equal for equal reads. */
  readonly key: string;
}

const filteredTypes: ReadonlySet<string> = new Set(['unsigned', 'integer', 'string', 'uuid']);

export function toReadKey(form: string, operands: readonly string[]): string {
  let key = form;
  for (const operand of operands) key += ` ${operand.length} ${operand}`;
  return key;
}

/** Returns null for any other read. */
export function toPredictableRead(read: Read): PredictableRead | null {
  if ((read.rule ?? everyRow) !== everyRow || read.viewpoint !== undefined) return null;
  if (read.kind === 'page') return toPredictablePage(read);
  if (read.kind !== 'row') return null;

  const { name: form, key: fields } = read.space;
  const operands = listIdParts(read.id).map(formatId);
  return { read, form, fields, operands, key: toReadKey(form, operands) };
}

function toPredictablePage(read: Read<'page'>): PredictableRead | null {
  const { space, filter, order, descending, limit } = read;
  const isFirstPage = read.after === null && read.before === null && read.offset === undefined;
  if (!isFirstPage || read.fields !== undefined || order.thenBy !== undefined) return null;

  const fields: SpaceField[] = [];
  const operands: string[] = [];
  for (const [name, conditions] of Object.entries(filter)) {
    if (name.startsWith('$')) return null;
    const field = findField(name, space);
    const { eq, ...others } = conditions;
    const isPlainField = filteredTypes.has(field.type) && field.values === null;
    if (!isPlainField || eq == null || !isStoredValue(eq) || Object.keys(others).length > 0) return null;
    fields.push(field);
    operands.push(formatId(eq));
  }
  const sortedNames = order.parts.map(({ name }) => name);
  const form = JSON.stringify([space.name, Object.keys(filter), sortedNames, descending, limit]);
  return { read, form, fields, operands, key: toReadKey(form, operands) };
}

/** Returns the read of the same form with other operands, for a serializable run. Null if an operand does not fit its field. */
export function buildRead({ read, fields }: PredictableRead, operands: readonly string[]): Read | null {
  const values = tryToParseOperands(fields, operands);
  if (values === null) return null;
  if (read.kind === 'row')
    return createRowRead(read.space, values.length === 1 ? (values[0] ?? null) : values, repeatableMode);

  const filter = Object.fromEntries(fields.map(({ name }, index) => [name, { eq: values[index] ?? null }]));
  return { ...read, filter, mode: repeatableMode };
}

function tryToParseOperands(fields: readonly SpaceField[], texts: readonly string[]): StoredValue[] | null {
  try {
    return fields.map((field, index) => parseIdPart(field, texts[index] ?? '', field.name));
  } catch (error) {
    if (error instanceof BadInputError) return null;
    throw error;
  }
}

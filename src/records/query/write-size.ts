import { asObject } from '../../base/json.js';
import { BytesExceededError } from '../model/errors.js';
import type { Space, SpaceField } from '../model/space.js';
import type { UnparsedRow } from './children.js';
import type { WriteStep } from './write.js';

/** The limit of the nodes for the rows of one write: write/written_bytes.lua. */
export const maxMutationBytes = 2 * 2 ** 20;
const bytesPerBase64Character = 3 / 4;

/** Counts only what can be large: strings, bytes and JSON. */
function countValueBytes(field: SpaceField, value: unknown): number {
  if (typeof value === 'object' && value !== null) return Buffer.byteLength(JSON.stringify(value));
  if (typeof value !== 'string') return 0;
  return field.type === 'varbinary' ? value.length * bytesPerBase64Character : Buffer.byteLength(value);
}

function countRowBytes(space: Space, getValue: (field: SpaceField) => unknown): number {
  let bytes = 0;
  for (const field of space.fields) bytes += countValueBytes(field, getValue(field));
  return bytes;
}

/**
 * Adds up the values of a write, to refuse it before they are encoded. Code, or a variable that is used many times, can put one long
 * string into each row, so the size of a request does not limit its write. Like the leader, it counts the larger version of a row.
 *
 * Each method throws BytesExceededError, but never for a single row: only the leader knows the limit of one row.
 */
export class WriteSize {
  #bytes = 0;

  addInputs(rows: readonly UnparsedRow[]): void {
    for (const { space, input } of rows) {
      const { expected } = input;
      const newBytes = countRowBytes(space, ({ graphqlName }) => input[graphqlName]);
      const formerBytes =
        expected == null ? 0 : countRowBytes(space, ({ graphqlName }) => asObject(expected)[graphqlName]);
      this.#add(Math.max(newBytes, formerBytes));
    }
  }

  addStep(step: WriteStep): void {
    const { space } = step;
    if ('values' in step) return this.#add(countRowBytes(space, ({ index }) => step.values[index]));
    const newBytes = step.kind === 'update' ? countRowBytes(space, ({ name }) => step.changes[name]) : 0;
    const formerBytes = countRowBytes(space, ({ name }) => step.expected[name]);
    return this.#add(Math.max(newBytes, formerBytes));
  }

  #add(rowBytes: number): void {
    if (this.#bytes > 0 && this.#bytes + rowBytes > maxMutationBytes)
      throw new BytesExceededError('mutationBytes', maxMutationBytes);
    this.#bytes += rowBytes;
  }
}

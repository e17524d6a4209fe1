import { constants } from 'node:buffer';
import type { SlicedWork } from './slices.js';

/** Texts are joined and encoded as soon as they have this many characters together. */
const chunkLength = 64 * 1024;

/** Encodes a long text, which is given in parts, as UTF-8. Throws RangeError if it is longer than a string can be. */
export function* encodeInSlices(parts: Iterable<string>): SlicedWork<Buffer> {
  const chunks: Buffer[] = [];
  let pending = '';
  let totalLength = 0;
  for (const part of parts) {
    pending += part;
    totalLength += part.length;
    if (totalLength > constants.MAX_STRING_LENGTH) throw new RangeError('Invalid string length');
    if (pending.length < chunkLength) continue;

    chunks.push(Buffer.from(pending));
    pending = '';
    yield;
  }
  return yield* concatInSlices([...chunks, Buffer.from(pending)]);
}

function* concatInSlices(chunks: readonly Buffer[]): SlicedWork<Buffer> {
  const whole = Buffer.allocUnsafe(chunks.reduce((sum, chunk) => sum + chunk.length, 0));
  let offset = 0;
  for (const chunk of chunks) {
    offset += chunk.copy(whole, offset);
    yield;
  }
  return whole;
}

/** Yields the text of `JSON.stringify(value)` in parts. A value that is nested `depth` levels deep is one part. */
export function* splitJson(value: unknown, depth: number): Generator<string> {
  if (depth > 0 && Array.isArray(value)) {
    yield '[';
    for (const [index, item] of value.entries()) {
      if (index > 0) yield ',';
      yield* splitJson(item, depth - 1);
    }
    yield ']';
  } else if (depth > 0 && isPlainObject(value)) {
    const entries = Object.entries(value).filter(([, member]) => member !== undefined);
    yield '{';
    for (const [index, [key, member]] of entries.entries()) {
      yield `${index > 0 ? ',' : ''}${JSON.stringify(key)}:`;
      yield* splitJson(member, depth - 1);
    }
    yield '}';
  } else {
    yield JSON.stringify(value) ?? 'null';
  }
}

const isPlainObject = (value: unknown): value is object =>
  typeof value === 'object' && value !== null && !('toJSON' in value);

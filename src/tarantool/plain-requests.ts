/* The requests that need no stored function: SELECT needs the privilege `read`, and VOTE none. Neither changes anything. */
import { prefixLength } from './frames.js';
import type { PlainRequest } from './iproto.js';
import {
  decodeValue,
  encodeInteger,
  encodeTuple,
  entryOf,
  itemsOf,
  nil,
  splitValues,
  type Tuple,
} from './msgpack.js';

const iterators = { EQ: 0, REQ: 1, ALL: 2, LT: 3, LE: 4, GE: 5, GT: 6 } as const;

export interface Select {
  readonly space: number;
  readonly index: number;
  readonly iterator: keyof typeof iterators;
  readonly key: Tuple;
  readonly limit: number;
  readonly offset?: number;
  /** Continues after this tuple, which needs only the fields of the index and of the primary key. Since Tarantool 2.11. */
  readonly after?: Tuple;
}

export function selectRequest({
  space,
  index,
  limit,
  offset = 0,
  iterator,
  key,
  after,
}: Select): PlainRequest {
  // IPROTO_SPACE_ID and the four keys that follow it.
  const entries = [space, index, limit, offset, iterators[iterator]].map((value, at) => [
    Buffer.of(0x10 + at),
    encodeInteger(BigInt(value)),
  ]);
  entries.push([Buffer.of(0x20), encodeTuple(key)]);
  if (after !== undefined) entries.push([Buffer.of(0x2f), encodeTuple(after)]);
  return {
    name: 'SELECT',
    type: 0x01,
    body: Buffer.concat([Buffer.of(0x80 + entries.length), ...entries.flat()]),
  };
}

export const voteRequest: PlainRequest = { name: 'VOTE', type: 0x44, body: Buffer.alloc(0) };

/** `schemaVersion` changes with each change of a space or an index. */
export function splitFrame(frame: Buffer): { readonly schemaVersion: number; readonly body: Buffer } {
  const [header = nil, body = nil] = splitValues(frame.subarray(prefixLength));
  return { schemaVersion: Number(decodeValue(entryOf(header, 0x05))), body };
}

export const parseTuples = (body: Buffer): Tuple[] =>
  (itemsOf(entryOf(body, 0x30)) ?? []).map((tuple) => itemsOf(tuple) ?? []);

/** The reply to VOTE. */
export interface Ballot {
  readonly isWritable: boolean;
  /** True for a candidate in elections. */
  readonly canLead: boolean;
  /** Null before Tarantool 3. */
  readonly name: string | null;
}

export function parseBallot(body: Buffer): Ballot {
  const ballot = entryOf(body, 0x29);
  const [isConfiguredReadOnly, isReadOnly, canLead, name] = [0x01, 0x04, 0x07, 0x0a].map((key) =>
    decodeValue(entryOf(ballot, key)),
  );
  return {
    isWritable: isConfiguredReadOnly === false && isReadOnly !== true,
    canLead: canLead === true,
    name: typeof name === 'string' && name !== '' ? name : null,
  };
}

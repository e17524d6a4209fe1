/*
 * Builds plain requests and parses their replies. A plain request is built into Tarantool's binary protocol (IPROTO), and needs no
 * stored function. SELECT reads tuples, and needs the privilege `read`. VOTE asks a node for its state, and needs no privilege.
 * Neither changes anything.
 */
import { prefixLength } from './frames.js';
import type { PlainRequest } from './iproto.js';
import { markers } from './msgpack-markers.js';
import {
  decodeValue,
  encodeInteger,
  encodeTuple,
  findMapValue,
  nil,
  splitContainer,
  splitValues,
  type EncodedTuple,
} from './msgpack.js';

// The numbers of the protocol: see "Binary protocol" in Tarantool's manual.
const requestTypes = { select: 0x01, vote: 0x44 } as const;
const iterators = { EQ: 0, REQ: 1, ALL: 2, LT: 3, LE: 4, GE: 5, GT: 6 } as const;
const selectKeys = {
  spaceId: 0x10,
  indexId: 0x11,
  limit: 0x12,
  offset: 0x13,
  iterator: 0x14,
  key: 0x20,
  afterTuple: 0x2f,
} as const;
const replyKeys = { schemaVersion: 0x05, ballot: 0x29, data: 0x30 } as const;
const ballotKeys = { isConfiguredReadOnly: 0x01, isReadOnly: 0x04, canLead: 0x07, name: 0x0a } as const;

/** The parameters of a SELECT request. */
export interface SelectParameters {
  /** The id of the space. */
  readonly space: number;
  /** The id of the index within the space. */
  readonly index: number;
  /** How tuples are compared with `key`, and in which direction the index is read. */
  readonly iterator: keyof typeof iterators;
  readonly key: EncodedTuple;
  readonly limit: number;
  readonly offset?: number;
  /** Continues after this tuple, which needs only the fields of the index and of the primary key. Since Tarantool 2.11. */
  readonly after?: EncodedTuple;
}

export function buildSelectRequest(select: SelectParameters): PlainRequest {
  const entries = [
    encodeIntegerEntry(selectKeys.spaceId, select.space),
    encodeIntegerEntry(selectKeys.indexId, select.index),
    encodeIntegerEntry(selectKeys.limit, select.limit),
    encodeIntegerEntry(selectKeys.offset, select.offset ?? 0),
    encodeIntegerEntry(selectKeys.iterator, iterators[select.iterator]),
    encodeTupleEntry(selectKeys.key, select.key),
  ];
  if (select.after !== undefined) entries.push(encodeTupleEntry(selectKeys.afterTuple, select.after));

  const mapHeader = Buffer.of(markers.fixmap + entries.length);
  const body = Buffer.concat([mapHeader, ...entries.flat()]);
  return { name: 'SELECT', type: requestTypes.select, body };
}

/** One entry of a MessagePack map. */
type EncodedEntry = [key: Buffer, value: Buffer];

function encodeIntegerEntry(key: number, value: number): EncodedEntry {
  return [Buffer.of(key), encodeInteger(BigInt(value))];
}

function encodeTupleEntry(key: number, tuple: EncodedTuple): EncodedEntry {
  return [Buffer.of(key), encodeTuple(tuple)];
}

export const voteRequest: PlainRequest = { name: 'VOTE', type: requestTypes.vote, body: Buffer.alloc(0) };

/** Returns the encoded body of a reply, and the schema version in its header, which changes with each change of a space or an index. */
export function splitFrame(frame: Buffer): { readonly schemaVersion: number; readonly body: Buffer } {
  const [header = nil, body = nil] = splitValues(frame.subarray(prefixLength));
  const schemaVersion = Number(decodeMapValue(header, replyKeys.schemaVersion));
  return { schemaVersion, body };
}

/** Returns the tuples in the body of a reply to SELECT. Their fields stay encoded. */
export function parseTuples(body: Buffer): EncodedTuple[] {
  const data = findMapValue(body, replyKeys.data);
  const encodedTuples = splitContainer(data) ?? [];
  return encodedTuples.map((tuple) => splitContainer(tuple) ?? []);
}

/** The state of a node, from its reply to VOTE. */
export interface Ballot {
  readonly isWritable: boolean;
  /** True if the node can be a candidate in elections. */
  readonly canLead: boolean;
  /** The name of the node; null before Tarantool 3. */
  readonly name: string | null;
}

export function parseBallot(body: Buffer): Ballot {
  const ballot = findMapValue(body, replyKeys.ballot);
  // A key that an older Tarantool does not send is decoded as null.
  const isConfiguredReadOnly = decodeMapValue(ballot, ballotKeys.isConfiguredReadOnly);
  const isReadOnly = decodeMapValue(ballot, ballotKeys.isReadOnly);
  const canLead = decodeMapValue(ballot, ballotKeys.canLead);
  const name = decodeMapValue(ballot, ballotKeys.name);

  return {
    isWritable: isConfiguredReadOnly === false && isReadOnly !== true,
    canLead: canLead === true,
    name: typeof name === 'string' && name !== '' ? name : null,
  };
}

const decodeMapValue = (map: Buffer, key: number): unknown => decodeValue(findMapValue(map, key));

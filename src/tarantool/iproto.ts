/*
 * Encodes and decodes calls of stored functions in Tarantool's binary protocol (IPROTO). The codec of the driver takes three
 * times as long for a page of rows, and loses error numbers.
 *
 * Tarantool's manual, "Binary protocol": https://www.tarantool.io/en/doc/latest/reference/internals/iproto/
 */
import { addExtension, Packr, Unpackr } from 'msgpackr';
import type { FrameHeader } from './frame-header.js';
import { FrameError, prefixLength } from './frames.js';

export type CallReply =
  | { readonly kind: 'result'; readonly value: unknown }
  | { readonly kind: 'refused'; readonly errorNumber: number; readonly message: string }
  /** The frame is longer than allowed, and was skipped. */
  | { readonly kind: 'too-large' };

/** A request other than a call: plain-requests.ts. */
export interface PlainRequest {
  readonly name: string;
  readonly type: number;
  readonly body: Buffer;
}

/** The reply to a plain request is not decoded. `greeting` is the first line that the node has sent. */
export type PlainReply =
  | { readonly kind: 'frame'; readonly frame: Buffer; readonly greeting: string }
  | Exclude<CallReply, { kind: 'result' }>;

// Standard MessagePack: no records, maps with the shortest header, and nil for undefined.
export const packer = new Packr({ useRecords: false, variableMapSize: true, encodeUndefinedAsNil: true });
// Integers beyond 53 bits become bigints. The types of the codec lack this option.
const exactIntegers: object = { int64AsType: 'auto' };
export const unpacker = new Unpackr({ useRecords: false, mapsAsObjects: true, ...exactIntegers });
// MP_UUID: the READONLY error of Tarantool 3 has the leader's. The codec has one table of extensions for all its instances.
addExtension({ type: 2, unpack: unpackUuid });

function unpackUuid(bytes: Uint8Array): string {
  if (bytes.length !== 16) throw new FrameError(`A UUID of ${bytes.length} bytes`);
  return Buffer.from(bytes).toString('hex');
}

/** Keys of request bodies are numbers; keys of decoded replies are property names. */
const keyArguments = 0x21;
const keyFunction = 0x22;
const keyData = String(0x30);
const keyErrorText = String(0x31);
const keyError = String(0x52);
const keyErrorStack = '0';
const keyErrorMessage = '3';

const callType = 0x0a;
/** The position after prefix, map, type, key and 0xce. The driver uses the same layout. */
const syncOffset = 10;

const headerOf = (type: number): number[] => [0xce, 0, 0, 0, 0, 0x82, 0x00, type, 0x01, 0xce, 0, 0, 0, 0];

/** By function: the bytes before the arguments, with length and sync left at 0. */
const callHeaders = new Map<string, Buffer>();

/** Unbounded, because only the few functions of this application are called. */
function callHeaderOf(fn: string): Buffer {
  const known = callHeaders.get(fn);
  if (known !== undefined) return known;
  const callHeader = Buffer.concat([
    Buffer.from([...headerOf(callType), 0x82, keyFunction]),
    packer.pack(fn),
    Buffer.from([keyArguments]),
  ]);
  callHeaders.set(fn, callHeader);
  return callHeader;
}

/** Returns a whole request. `sync` has 32 bits. Throws if a value cannot be encoded. */
export function encodeCall(sync: number, fn: string, args: readonly unknown[]): Buffer {
  return encodeFrame(sync, callHeaderOf(fn), packer.pack(packIntegers(args)));
}

export const encodePlain = (sync: number, { type, body }: PlainRequest): Buffer =>
  encodeFrame(sync, Buffer.from(headerOf(type)), body);

function encodeFrame(sync: number, head: Buffer, rest: Buffer): Buffer {
  const frame = Buffer.allocUnsafe(head.length + rest.length);
  head.copy(frame);
  rest.copy(frame, head.length);
  frame.writeUInt32BE(frame.length - prefixLength, 1);
  frame.writeUInt32BE(sync, syncOffset);
  return frame;
}

/** The sync of a request, encoded here or by the driver. */
export const syncOf = (request: Buffer): number => request.readUInt32BE(syncOffset);

/** Must follow `checkDecodedSize`. Throws a {@link FrameError}, or an error of the codec. */
export function decodeReply(frame: Buffer, { bodyAt, errorNumber }: FrameHeader): CallReply {
  const body: unknown = bodyAt < frame.length ? unpacker.unpack(frame.subarray(bodyAt)) : null;
  if (!isFields(body)) throw new FrameError('A packet without a body');
  if (errorNumber !== null) return { kind: 'refused', errorNumber, message: messageIn(body) };
  const results = body[keyData];
  return { kind: 'result', value: Array.isArray(results) ? results[0] : undefined };
}

/** The message of the last error; old nodes send only the text. */
function messageIn(body: Fields): string {
  const stack: unknown = fieldsOf(body[keyError])[keyErrorStack];
  const [last]: readonly unknown[] = Array.isArray(stack) ? stack : [];
  const text = fieldsOf(last)[keyErrorMessage] ?? body[keyErrorText];
  return typeof text === 'string' ? text : 'No error message';
}

type Fields = Readonly<Record<string, unknown>>;

/** False for arrays, and for what the codec returns for invalid bytes. */
const isFields = (value: unknown): value is Fields =>
  typeof value === 'object' && value !== null && Object.getPrototypeOf(value) === Object.prototype;

const fieldsOf = (value: unknown): Fields => (isFields(value) ? value : {});

const min32 = -(2 ** 31);
const max32 = 2 ** 31 - 1;

/**
 * Replaces each integer beyond 32 bits by a bigint, at any depth, because the codec would encode it as a double. A value without
 * such integers, which is the usual case, is not copied.
 */
export function packIntegers(value: unknown): unknown {
  if (typeof value === 'number') return needsPacking(value) ? BigInt(value) : value;
  if (Array.isArray(value)) return packArray(value);
  if (isPlainObject(value)) return packObject(value);
  return value;
}

/** Integers beyond 2^53 are not exact, so they stay doubles. */
function needsPacking(value: number): boolean {
  return (value > max32 || value < min32) && Number.isSafeInteger(value);
}

function packArray(items: readonly unknown[]): readonly unknown[] {
  let copy: unknown[] | null = null;
  for (let index = 0; index < items.length; index += 1) {
    const item = items[index];
    const packed = packIntegers(item);
    if (packed === item) continue;
    copy ??= [...items];
    copy[index] = packed;
  }
  return copy ?? items;
}

function packObject(fields: Readonly<Record<string, unknown>>): unknown {
  let copy: Record<string, unknown> | null = null;
  for (const key in fields) {
    const packed = packIntegers(fields[key]);
    if (packed === fields[key]) continue;
    copy ??= { ...fields };
    copy[key] = packed;
  }
  return copy ?? fields;
}

/** The codec encodes Buffer, Date and other classes in their own way. */
function isPlainObject(value: unknown): value is Readonly<Record<string, unknown>> {
  if (typeof value !== 'object' || value === null) return false;
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype === Object.prototype || prototype === null;
}

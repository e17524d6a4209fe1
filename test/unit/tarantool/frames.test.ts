import { array, assert, nat, property } from 'fast-check';
import { describe, expect, test } from 'vitest';
import { readHeader } from '../../../src/tarantool/frame-header.js';
import {
  FrameError,
  FrameSplitter,
  checkGreeting,
  isWholeFrame,
  maxFrameLength,
} from '../../../src/tarantool/frames.js';

const greeting = Buffer.alloc(128, 'g');

function frame(packet: string): Buffer {
  const length = Buffer.from([0xce, 0, 0, 0, 0]);
  length.writeUInt32BE(packet.length, 1);
  return Buffer.concat([length, Buffer.from(packet)]);
}

/** A frame with these bytes. */
const withHeader = (...bytes: number[]): Buffer => Buffer.from([0xce, 0, 0, 0, bytes.length, ...bytes]);

describe('the frame splitter', () => {
  test('returns the greeting, then whole frames, for any chunks', async () => {
    const pieces = [greeting, frame('one'), frame('two'.repeat(300)), frame('3')];
    const stream = Buffer.concat(pieces);
    await assert(
      property(array(nat(stream.length), { maxLength: 20 }), (cuts) => {
        const splitter = new FrameSplitter();
        const ends = [...cuts.toSorted((a, b) => a - b), stream.length];
        const got = ends.flatMap((end, index) => splitter.push(stream.subarray(ends[index - 1] ?? 0, end)));
        expect(got.map((piece) => piece.toString('hex'))).toEqual(
          pieces.map((piece) => piece.toString('hex')),
        );
      }),
    );
  });

  test('returns the beginning of a frame that is too long, and skips the rest, for any chunks', async () => {
    const lengths = array(nat(300), { minLength: 1, maxLength: 8 });
    await assert(
      property(lengths, array(nat(3_000), { maxLength: 20 }), (packets, cuts) => {
        const frames = packets.map((length) => frame('x'.repeat(length + 1)));
        const stream = Buffer.concat([greeting, ...frames]);
        const splitter = new FrameSplitter({ maxFrameLength: 100 });
        const ends = [...cuts.toSorted((a, b) => a - b), stream.length];
        const got = ends.flatMap((end, index) => splitter.push(stream.subarray(ends[index - 1] ?? 0, end)));
        expect(got.slice(1).map(isWholeFrame)).toEqual(packets.map((length) => length < 100));
        expect(got.slice(1)).toEqual(frames.map((each) => (each.length > 105 ? each.subarray(0, 69) : each)));
      }),
    );
  });

  test('returns a piece as soon as its last byte arrives', () => {
    const splitter = new FrameSplitter();
    const stream = Buffer.concat([greeting, frame('abc')]);
    const sizes = [...stream].map((byte) => splitter.push(Buffer.from([byte])).length);
    expect(sizes.flatMap((size, index) => (size > 0 ? [index] : []))).toEqual([127, 135]);
  });

  test.each([
    ['no length', [0xc0, 0, 0, 0, 1], 'begins with byte 192'],
    ['length zero', [0xce, 0, 0, 0, 0], 'A packet of 0 bytes'],
    ['a length beyond the limit', [0xce, 0xff, 0xff, 0xff, 0xff], 'A packet of 4294967295 bytes'],
  ])('rejects a packet with %s before the rest arrives', (_, prefix, message) => {
    const splitter = new FrameSplitter();
    splitter.push(greeting);
    const push = () => splitter.push(Buffer.from(prefix));
    expect(push).toThrow(FrameError);
    expect(() => new FrameSplitter().push(Buffer.concat([greeting, Buffer.from(prefix)]))).toThrow(message);
  });

  test('accepts a packet of the maximum length', () => {
    const splitter = new FrameSplitter();
    splitter.push(greeting);
    const length = Buffer.from([0xce, 0, 0, 0, 0]);
    length.writeUInt32BE(maxFrameLength, 1);
    expect(splitter.push(length)).toEqual([]);
  });
});

describe('the greeting', () => {
  test('is accepted from the binary port of any version', () => {
    checkGreeting(Buffer.from('Tarantool 2.6.0 (Binary) 1b8e7d2e-0000-0000-0000-000000000000'.padEnd(128)));
    checkGreeting(Buffer.from('Tarantool 3.3.1-entrypoint (Binary) 1b8e7d2e'.padEnd(128)));
  });

  test.each(['HTTP/1.1 400 Bad Request', "Tarantool 2.6.0 (Lua console)\ntype 'help' for interactive help"])(
    'is rejected from %s',
    (text) => {
      expect(() => checkGreeting(Buffer.from(text.padEnd(128)))).toThrow('Not a binary port of Tarantool');
    },
  );
});

describe('the header of a frame', () => {
  test('has the sync of the request', () => {
    expect(readHeader(withHeader(0x82, 0x00, 0x00, 0x01, 0x07))).toEqual({
      kind: 'reply',
      sync: 7,
      errorNumber: null,
      bodyAt: 10,
    });
  });

  test('is read as Tarantool writes it, with a 64-bit sync and a schema version', () => {
    const bytes = [
      0x83, 0x00, 0xce, 0, 0, 0x80, 0x07, 0x01, 0xcf, 0, 0, 0, 1, 0, 0, 0, 5, 0x05, 0xce, 0, 0, 0, 80,
    ];
    expect(readHeader(withHeader(...bytes))).toEqual({
      kind: 'error',
      sync: 2 ** 32 + 5,
      errorNumber: 7,
      bodyAt: 28,
    });
  });

  test('is read with fields in any order and integers of any width', () => {
    const bytes = [0x83, 0x05, 0xcc, 200, 0x01, 0xcd, 1, 0, 0x00, 0xcd, 0x80, 0x74];
    expect(readHeader(withHeader(...bytes))).toEqual({
      kind: 'error',
      sync: 256,
      errorNumber: 116,
      bodyAt: 17,
    });
  });

  test('distinguishes pushes and events from replies', () => {
    expect(readHeader(withHeader(0x82, 0x00, 0xcc, 0x80, 0x01, 0x07)).kind).toBe('other');
    expect(readHeader(withHeader(0x82, 0x00, 0x4c, 0x01, 0x00)).kind).toBe('other');
  });

  test.each([
    ['no map', [0xc0]],
    ['no sync', [0x81, 0x00, 0x00]],
    ['a text for a number', [0x82, 0x00, 0xa1, 0x61, 0x01, 0x07]],
    ['a field missing', [0x82, 0x00, 0x00]],
    ['a number cut short', [0x82, 0x00, 0xce, 0, 0]],
  ])('is rejected with %s', (_, bytes) => {
    expect(() => readHeader(withHeader(...bytes))).toThrow(FrameError);
  });
});

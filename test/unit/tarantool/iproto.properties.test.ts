import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { checkDecodedSize } from '../../../src/tarantool/decoded-size.js';
import { readHeader } from '../../../src/tarantool/frame-header.js';
import { decodeReply, encodeCall, readRequestSync } from '../../../src/tarantool/iproto.js';
import { replyFrame } from '../../support/fakes/fake-tarantool.js';
import { decode, encode } from '../../support/fakes/msgpack.js';

/* The codec, checked against that of the tests, which follows the specification and not speed. */

const sync = fc.integer({ min: 0, max: 2 ** 32 - 1 });
const text = fc.string({ unit: 'grapheme', maxLength: 60 });
const leaf = fc.oneof(text, fc.maxSafeInteger(), fc.boolean(), fc.constant(null), fc.constant(1.5));
const { value } = fc.letrec((tie) => ({
  value: fc.oneof({ maxDepth: 4 }, leaf, tie('list'), tie('map')),
  list: fc.array(tie('value'), { maxLength: 40 }),
  // The codec renames this key, which no reply has.
  map: fc.dictionary(
    text.filter((key) => key !== '__proto__'),
    tie('value'),
    { maxKeys: 20, noNullPrototype: true },
  ),
}));

test('every value that a node returns is decoded', async () => {
  await fc.assert(
    fc.property(sync, value, (number, returned) => {
      const frame = replyFrame(number, returned);
      const header = readHeader(frame);
      checkDecodedSize(frame);
      expect(header.sync).toBe(number);
      expect(decodeReply(frame, header)).toEqual({ kind: 'result', value: returned });
    }),
    { numRuns: 300 },
  );
});

test('every argument of a call reaches the node', async () => {
  await fc.assert(
    fc.property(sync, fc.array(value, { maxLength: 3 }), (number, args) => {
      const frame = encodeCall(number, 'echo', args);
      expect(readRequestSync(frame)).toBe(number);
      expect(frame.length - 5).toBe(frame.readUInt32BE(1));
      const { value: body } = decode(frame, decode(frame, 5).end);
      const sent = body instanceof Map ? body.get(0x21) : null;
      expect(comparable(sent)).toEqual(comparable(decode(encode(args)).value));
    }),
    { numRuns: 300 },
  );
});

/** An integer has several encodings. */
function comparable(decoded: unknown): unknown {
  if (typeof decoded === 'bigint') return Number(decoded);
  if (decoded instanceof Map) return [...decoded].map(comparable);
  return Array.isArray(decoded) ? decoded.map(comparable) : decoded;
}

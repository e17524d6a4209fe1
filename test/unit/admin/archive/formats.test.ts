import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { formatSegmentName, parseSegmentName } from '../../../../src/admin/backup/archive/layout.js';
import { findEndOfBlocks, findFirstBlock } from '../../../../src/admin/backup/archive/log-blocks.js';
import { formatPosition, parsePosition } from '../../../../src/admin/backup/archive/moment.js';

const header = Buffer.from('XLOG\n0.13\nVClock: {}\n\n');
const endOfLog = Buffer.from('d510aded', 'hex');

/** A block whose rows look like markers of blocks. */
function createBlock(rowBytes: number): Buffer {
  const block = Buffer.alloc(19 + rowBytes, 'd5ba0bab', 'hex');
  if (rowBytes < 0x80) block.writeUInt8(rowBytes, 4);
  else if (rowBytes < 0x100) block.set([0xcc, rowBytes], 4);
  else if (rowBytes < 0x10000) block.writeUIntBE(0xcd0000 + rowBytes, 4, 3);
  else block.writeUIntBE(0xce00000000 + rowBytes, 4, 5);
  return block;
}

test('a log that is cut anywhere ends after its last complete block', () => {
  const rowBytes = fc.oneof(fc.integer({ min: 1, max: 300 }), fc.integer({ min: 65_530, max: 65_540 }));
  fc.assert(
    fc.property(fc.array(rowBytes, { maxLength: 4 }), fc.nat(600), (sizes, missingBytes) => {
      const blocks = sizes.map(createBlock);
      const whole = Buffer.concat([header, ...blocks, endOfLog]);
      const log = whole.subarray(0, Math.max(header.length, whole.length - missingBytes));

      let expectedEnd = header.length;
      for (const block of blocks) {
        if (expectedEnd + block.length > log.length) break;
        expectedEnd += block.length;
      }
      expect(findFirstBlock(log)).toBe(header.length);
      expect(findEndOfBlocks(log, header.length)).toBe(expectedEnd);
    }),
  );
});

test('a log whose header is still being written has no block', () => {
  expect(findFirstBlock(header.subarray(0, -1))).toBeNull();
});

test('the name of a segment is read as it was written', () => {
  const untilMs = fc.integer({ min: 0, max: Date.UTC(9999, 0) });
  const segment = fc.record({ number: fc.nat(), untilMs, checksum: fc.stringMatching(/^[\da-f]{16}$/) });
  fc.assert(
    fc.property(segment, (value) => {
      expect(parseSegmentName(formatSegmentName(value))).toEqual(value);
    }),
  );
});

test('the unfinished download of a segment is no segment', () => {
  const name = formatSegmentName({ number: 1, untilMs: 0, checksum: 'ab' });
  expect(parseSegmentName(`${name}.partial`)).toBeNull();
});

test('a position is read as it was printed', () => {
  const shard = fc.stringMatching(/^[a-z][a-z\d_-]*$/);
  const shardPosition = fc.record({ shard, generation: fc.nat(), base: fc.nat(), count: fc.nat() });
  const position = fc.uniqueArray(shardPosition, { minLength: 1, selector: (each) => each.shard });
  fc.assert(
    fc.property(position, (value) => {
      expect(parsePosition(formatPosition(value))).toEqual(value);
    }),
  );
});

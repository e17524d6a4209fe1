import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { formatSegmentName, parseSegmentName } from '../../../../src/admin/backup/archive/layout.js';
import { computeCrc, findFirstBlock, scanBlocks } from '../../../../src/admin/backup/archive/log-blocks.js';
import { formatPosition, parsePosition } from '../../../../src/admin/backup/archive/moment.js';

const header = Buffer.from('XLOG\n0.13\nVClock: {}\n\n');
const endOfLog = Buffer.from('d510aded', 'hex');

function encodeNumber(value: number): Buffer {
  if (value < 0x80) return Buffer.of(value);
  if (value < 0x100) return Buffer.of(0xcc, value);
  const [tag, digits] = value < 0x10000 ? ['cd', 4] : ['ce', 8];
  return Buffer.from(tag + value.toString(16).padStart(digits, '0'), 'hex');
}

/** A block whose rows look like markers of blocks. */
function createBlock(rowBytes: number): Buffer {
  const marker = Buffer.from('d5ba0bab', 'hex');
  const rows = Buffer.alloc(rowBytes, marker);
  const fields = Buffer.concat([marker, ...[rowBytes, 0, computeCrc(rows)].map(encodeNumber)]);
  const paddingBytes = 18 - fields.length;
  return Buffer.concat([fields, Buffer.of(0xa0 + paddingBytes), Buffer.alloc(paddingBytes), rows]);
}

test('a changed bit in the marker, the length or the rows of any block is found', async () => {
  const sizes = fc.array(fc.integer({ min: 1, max: 300 }), { maxLength: 2 });
  const changed = createBlock(40);
  const offset = fc.oneof(fc.nat(4), fc.integer({ min: 19, max: changed.length - 1 }));
  const shape = fc.record({ before: sizes, after: sizes, offset, bit: fc.nat(7), isClosed: fc.boolean() });
  await fc.assert(
    fc.property(shape, (drawn) => {
      const intact = Buffer.concat([header, ...drawn.before.map(createBlock)]);
      const log = Buffer.concat([
        intact,
        changed,
        ...drawn.after.map(createBlock),
        ...(drawn.isClosed ? [endOfLog] : []),
      ]);
      const position = intact.length + drawn.offset;
      log.writeUInt8(log.readUInt8(position) ^ (1 << drawn.bit), position);
      expect(scanBlocks(log)).toEqual({ end: intact.length, isDamaged: true });
    }),
    { numRuns: 400 },
  );
});

test('a log that is cut anywhere ends after its last complete block', async () => {
  const rowBytes = fc.oneof(fc.integer({ min: 1, max: 300 }), fc.integer({ min: 65_530, max: 65_540 }));
  await fc.assert(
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
      expect(scanBlocks(log)).toEqual({ end: expectedEnd, isDamaged: false });
    }),
  );
});

test('a log whose header is still being written has no block', () => {
  expect(findFirstBlock(header.subarray(0, -1))).toBeNull();
});

test('the name of a segment is read as it was written', async () => {
  const untilMs = fc.integer({ min: 0, max: Date.UTC(9999, 0) });
  const segment = fc.record({ number: fc.nat(), untilMs, checksum: fc.stringMatching(/^[\da-f]{16}$/) });
  await fc.assert(
    fc.property(segment, (value) => {
      expect(parseSegmentName(formatSegmentName(value))).toEqual(value);
    }),
  );
});

test('the unfinished download of a segment is no segment', () => {
  const name = formatSegmentName({ number: 1, untilMs: 0, checksum: 'ab' });
  expect(parseSegmentName(`${name}.partial`)).toBeNull();
});

test('a position is read as it was printed', async () => {
  const shard = fc.stringMatching(/^[a-z][a-z\d_-]*$/);
  const shardPosition = fc.record({ shard, generation: fc.nat(), base: fc.nat(), count: fc.nat() });
  const position = fc.uniqueArray(shardPosition, { minLength: 1, selector: (each) => each.shard });
  await fc.assert(
    fc.property(position, (value) => {
      expect(parsePosition(formatPosition(value))).toEqual(value);
    }),
  );
});

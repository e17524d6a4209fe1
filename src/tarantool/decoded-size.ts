import { FrameError, prefixLength } from './frames.js';
import { readContainerHeader, readScalarLength } from './msgpack-lengths.js';
import { markers } from './msgpack-markers.js';

/**
 * The limit on the values in a frame, far above the 2,500 of the largest page of rows. Without a limit, a frame of 8 MiB of empty arrays
 * (one byte each) would be decoded into half a gigabyte of objects.
 */
export const maxValues = 500_000;
/** A frame below this size cannot contain too many values. */
const smallFrameBytes = 64 * 1024;

/** The first bytes of arrays and maps with more than 15 items, for which the decoder allocates memory in advance. */
const longContainerMarkers = [markers.array16, markers.array32, markers.map16, markers.map32];

/**
 * Checks a frame (one MessagePack reply of a node) before it is decoded. Throws a {@link FrameError} if decoding would take much
 * more memory than the frame has bytes: if its arrays and maps claim more values than it can contain, or if it has very many values.
 */
export function checkDecodedSize(frame: Buffer): void {
  if (!needsScan(frame)) return;

  let seenValues = 0;
  let claimedValues = 0;
  let offset = prefixLength;
  while (offset < frame.length) {
    const marker = frame.readUInt8(offset);
    offset += 1;
    seenValues += 1;
    if (seenValues > maxValues) throw new FrameError(`A packet of more than ${maxValues} values`);

    const container = readContainerHeader(marker, frame, offset);
    if (container === null) {
      offset += readScalarLength(marker, frame, offset);
      continue;
    }

    claimedValues += container.valueCount;
    // Each value has at least one byte.
    if (claimedValues > frame.length)
      throw new FrameError('An array or a map that is longer than its packet');
    offset += container.lengthBytes;
  }
}

/** False in the usual case: a small frame in which no byte could begin a long array or map. */
function needsScan(frame: Buffer): boolean {
  return frame.length >= smallFrameBytes || longContainerMarkers.some((marker) => frame.includes(marker));
}

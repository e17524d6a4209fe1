import { createHash } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { OperatorError } from '../../../base/errors.js';
import { checksumLength, listFolder, type Segment } from './layout.js';
import { findFirstBlock, scanBlocks } from './log-blocks.js';

/*
 * A segment is a copy of the next blocks of a log of the anonymous replica. Its header has one more line than that of its source, which
 * says where the next segment must go on.
 */

/** A place in the logs of the replica. */
interface LogPosition {
  /** The name of a log. Names ascend, and a snapshot has the number of the first log after it. */
  readonly source: string;
  readonly offset: number;
}

/** The content of a segment that does not exist yet. */
export interface LogPiece {
  readonly source: string;
  readonly content: Buffer;
}

/** The log of the archive can never be continued: the state "broken" in shard-archiver.ts. */
export class BrokenLogError extends OperatorError {
  constructor(reason: string) {
    super('The log cannot be continued', [reason]);
  }
}

/** A log of the replica has a block that does not match its checksum. */
export class DamagedLogError extends BrokenLogError {
  readonly damage: string;

  constructor(path: string) {
    const damage = `${path} is damaged`;
    super(damage);
    this.damage = damage;
  }
}

const logNamePattern = /^\d{20}\.xlog$/;
const positionPattern = /^Source: (\d{20}\.xlog) (\d+)$/m;

export const computeChecksum = (content: Buffer): string =>
  createHash('sha256').update(content).digest('hex').slice(0, checksumLength);

/**
 * Yields what the replica's logs have after the segment `last`, or all of it: one piece for each log. Throws BrokenLogError if these logs
 * do not continue that segment, and DamagedLogError after the last block before any damage.
 */
export async function* readNewPieces(
  replicaFolder: string,
  last: Segment | undefined,
): AsyncGenerator<LogPiece> {
  const start = last === undefined ? undefined : await readEndPosition(last);
  const names = await listFolder(replicaFolder);
  const sources = names.filter((name) => logNamePattern.test(name)).toSorted();
  if (start !== undefined && !sources.includes(start.source))
    throw new BrokenLogError(`${join(replicaFolder, start.source)} is missing`);

  for (const source of sources) {
    if (start !== undefined && source < start.source) continue;
    const path = join(replicaFolder, source);
    const log = await readFile(path);

    const offset = source === start?.source ? start.offset : 0;
    if (offset > log.length) throw new BrokenLogError(`${path} has become shorter`);
    const { end, isDamaged } = scanBlocks(log, offset);
    const piece = cutPiece(log, { source, offset, end });
    if (piece !== null) yield piece;
    if (isDamaged) throw new DamagedLogError(path);
  }
}

/** Returns the blocks of a log from a position until the offset `end`, or null if there are none. */
function cutPiece(log: Buffer, { source, offset, end }: LogPosition & { end: number }): LogPiece | null {
  const firstBlock = findFirstBlock(log);
  if (firstBlock === null) return null;
  const start = Math.max(firstBlock, offset);
  if (end <= start) return null;

  const sourceHeader = log.toString('latin1', 0, firstBlock).trimEnd();
  const header = Buffer.from(`${sourceHeader}\nSource: ${source} ${end}\n\n`, 'latin1');
  return { source, content: Buffer.concat([header, log.subarray(start, end)]) };
}

/** Resolves to the position in the replica's logs at which a segment ends. */
export async function readEndPosition({ path, checksum }: Segment): Promise<LogPosition> {
  const content = await readFile(path);
  const header = content.toString('latin1', 0, findFirstBlock(content) ?? 0);
  const [, source, offset] = positionPattern.exec(header) ?? [];
  if (source === undefined || computeChecksum(content) !== checksum)
    throw new BrokenLogError(`${path} is damaged`);
  return { source, offset: Number(offset) };
}

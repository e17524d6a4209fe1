import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { asObject } from '../../../base/json.js';
import { measureFile } from '../manifest.js';
import type { Base, Generation, Segment } from './layout.js';
import { scanBlocks } from './log-blocks.js';

/** What is wrong with files of an archive, by the path of the segment, or the folder of the base. */
export type Damage = ReadonlyMap<string, string>;

/** Compares the files with their checksums. */
export async function findDamage(files: {
  readonly bases: readonly Base[];
  readonly segments: readonly Segment[];
}): Promise<Damage> {
  const damage = new Map<string, string>();
  for (const base of files.bases) {
    for (const { name, sha256 } of base.files) {
      const problem = await checkFile(join(base.folder, name), sha256);
      if (problem !== null) damage.set(base.folder, problem);
    }
  }
  for (const { path, checksum } of files.segments) {
    const problem = (await checkFile(path, checksum)) ?? (await checkBlocks(path));
    if (problem !== null) damage.set(path, problem);
  }
  return damage;
}

export function findAllDamage(generations: readonly Generation[]): Promise<Damage> {
  const bases = generations.flatMap((generation) => generation.bases);
  const segments = generations.flatMap((generation) => generation.segments);
  return findDamage({ bases, segments });
}

/** `checksum` is a SHA-256, or its beginning. Resolves to null if the file is intact. */
async function checkFile(path: string, checksum: string): Promise<string | null> {
  try {
    const { sha256 } = await measureFile(path);
    return sha256.startsWith(checksum) ? null : `${path} is damaged`;
  } catch (error) {
    if (asObject(error)['code'] === 'ENOENT') return `${path} is missing`;
    throw error;
  }
}

/** A segment can have a block that was damaged before it was copied. The checksum of that segment then matches. */
async function checkBlocks(path: string): Promise<string | null> {
  const segment = await readFile(path);
  return scanBlocks(segment).end === segment.length ? null : `${path} is damaged`;
}

/** Describes each hole in the numbers of the segments after the first base. */
export function describeMissingSegments({ folder, bases, segments }: Generation): string[] {
  const problems: string[] = [];
  let expected = bases[0]?.firstSegment ?? Infinity;
  for (const { number } of segments) {
    if (number === expected + 1) problems.push(`${folder} lacks segment ${expected}`);
    else if (number > expected) problems.push(`${folder} lacks the segments ${expected} to ${number - 1}`);
    expected = Math.max(expected, number + 1);
  }
  return problems;
}

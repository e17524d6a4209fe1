import { createHash } from 'node:crypto';

/** The gate runs each slow file at least once in this many consecutive days. */
export const shareCount = 3;

const dayMs = 24 * 60 * 60 * 1_000;

/** Depends only on the path, so that a new file moves no other file to a later day. */
export function getShareOfFile(path: string): number {
  const hash = createHash('sha256').update(path).digest();
  return hash.readUInt32BE() % shareCount;
}

/** `day` is a date such as 2027-01-31. */
export function getShareOfDay(day: string): number {
  const daysSince1970 = Date.parse(day) / dayMs;
  return daysSince1970 % shareCount;
}

import { binarySearch } from '../../base/binary-search.js';
import type { TimeZoneOffsets } from '../../records/values/periods.js';

const secondsPerDay = 86_400;

/**
 * Returns the UTC offsets that a local time can have in a zone. Normally there is one offset. The list is empty if a clock change skips
 * that time, and has two offsets if a clock change repeats that time. `zone` is the list `[offset, time of change, offset, …, offset]`.
 * All numbers are seconds.
 */
export function findUtcOffsets(localSeconds: number, zone: TimeZoneOffsets): readonly number[] {
  const changeCount = (zone.length - 1) / 2;
  const getChangeTime = (change: number) => zone[2 * change + 1] ?? Infinity;

  // An offset is less than a day, so only the first change since the day before can matter.
  const dayBefore = localSeconds - secondsPerDay;
  const nextChange = binarySearch(0, changeCount, (change) => getChangeTime(change) >= dayBefore);
  const changeTime = getChangeTime(nextChange);
  const offsetBefore = zone[2 * nextChange] ?? 0;
  const offsetAfter = zone[2 * nextChange + 2] ?? 0;

  const offsets: number[] = [];
  if (localSeconds - offsetBefore < changeTime) offsets.push(offsetBefore);
  if (localSeconds - offsetAfter >= changeTime) offsets.push(offsetAfter);
  return offsets;
}

import { findCanonicalTimeZone } from '../../base/time-zones.js';
import { utcOffsets, type TimeZoneOffsets } from './periods.js';

// Changes of offset are searched between these years. Outside them, a zone keeps its first or last offset.
const firstYear = 1840;
const lastYear = 2100;

/** A cache by canonical zone name. It needs no limit, because there are only some hundred names. */
const offsetsByZone = new Map<string, TimeZoneOffsets>();

/** Matches offsets from `-14:59` to `+14:59`. */
const fixedOffset = /^[+-](0\d|1[0-4]):[0-5]\d$/;
/** Matches three-letter names other than UTC and GMT. They are refused, because Intl reads them unexpectedly: BST is Bangladesh. */
const ambiguousAbbreviation = /^(?!UTC|GMT)[a-z]{3}$/i;

/** Returns the offsets of a zone such as `Europe/Berlin` or `+05:30`. Null for any other text. */
export function findTimeZoneOffsets(zone: string): TimeZoneOffsets | null {
  if (zone === 'UTC') return utcOffsets;
  if (fixedOffset.test(zone)) return listOffsets(zone);
  if (ambiguousAbbreviation.test(zone)) return null;

  const cached = offsetsByZone.get(zone);
  if (cached !== undefined) return cached;

  const canonicalName = findCanonicalTimeZone(zone);
  return canonicalName === null ? null : offsetsByZone.getOrInsertComputed(canonicalName, listOffsets);
}

function listOffsets(zone: string): TimeZoneOffsets {
  const start = Temporal.Instant.fromEpochMilliseconds(Date.UTC(firstYear)).toZonedDateTimeISO(zone);
  const offsets = [start.offsetNanoseconds / 1e9];

  let change = start.getTimeZoneTransition('next');
  while (change !== null && change.epochMilliseconds < Date.UTC(lastYear)) {
    offsets.push(change.epochMilliseconds / 1000, change.offsetNanoseconds / 1e9);
    change = change.getTimeZoneTransition('next');
  }
  return offsets;
}

import { BadInputError } from '../base/errors.js';
import { parseDateTime } from '../records/values/date-time.js';
import type { CommandArguments } from './command-arguments.js';

/** How the value of an option is read. */
interface ValueSyntax<T> {
  /** Returns null or undefined for an invalid value. */
  readonly parse: (text: string) => T | null | undefined;
  /** Completes the error message "must be …". */
  readonly expected: string;
}

/** Matches a duration such as `15m`, `2 h` or `5 minutes`, and captures the number and the unit. */
const durationPattern = /^(\d{1,6}) ?(s|secs?|seconds?|m|mins?|minutes?|h|hours?|d|days?)$/;
/** Matches what the program `date` prints in UTC, such as `Tue Dec 29 18:41:49 UTC 2026`. Names of other zones are ambiguous. */
const dateOutputPattern = /^[A-Z][a-z]{2} [A-Z][a-z]{2} +\d\d? \d\d:\d\d:\d\d UTC \d{4}$/;
/** By the first letter of the unit. */
const msPerUnit: Readonly<Record<string, number>> = { s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000 };

export const timeSyntax: ValueSyntax<Date> = {
  parse: parseTimeOrAge,
  expected:
    'a time with its zone, such as 2026-01-31T12:00Z or "2026-01-31 13:00 +01", or an age such as 15m, 2h or 1d',
};

/**
 * Returns undefined if the option is not given.
 * @throws BadInputError
 */
export function parseOption<T>(
  args: CommandArguments,
  option: string,
  syntax: ValueSyntax<T>,
): T | undefined {
  const text = args.getValue(option);
  if (text === undefined) return undefined;

  const value = syntax.parse(text.trim());
  if (value === null || value === undefined) throw new BadInputError(option, `must be ${syntax.expected}`);
  return value;
}

/** Returns milliseconds, or null if the text is no duration. */
export function parseDuration(text: string): number | null {
  const [, count, unit] = durationPattern.exec(text) ?? [];
  return unit === undefined ? null : Number(count) * (msPerUnit[unit.charAt(0)] ?? 0);
}

function parseTimeOrAge(text: string): Date | null {
  if (dateOutputPattern.test(text) && !Number.isNaN(Date.parse(text))) return new Date(text);
  const ageMs = parseDuration(text.replace(/ ago$/, ''));
  return ageMs === null ? parseDateTime(text) : new Date(Date.now() - ageMs);
}

import { GraphQLError, Kind, type ValueNode } from 'graphql';
import { GraphQLDateTime } from 'graphql-scalars';

/* The GraphQL scalar `DateTime`. It keeps the nanoseconds that Tarantool stores, although a Date has only milliseconds. */

const datePart = /(?<year>\d{4}|[+-]\d{6})-?(?<month>\d\d)-?(?<day>\d\d)/.source;
const timePart = /(?<hour>\d\d):?(?<minute>\d\d)(?::?(?<second>\d\d)(?:[.,](?<fraction>\d{1,30}))?)?/.source;
const offsetPart = /(?:Z|UTC|(?<offsetHours>[+-]\d\d)(?::?(?<offsetMinutes>\d\d))?)/.source;
/** An optional zone name such as `[Europe/Berlin]`. It is ignored, because the offset already determines the instant. */
const zoneNamePart = /(?:\[[\w/+-]+\])?/.source;

/** Matches a time in ISO 8601, or with spaces as in SQL: `2026-01-31T12:00Z`, `2026-01-31 12:00:00.5 +01`. */
const inputPattern = new RegExp(`^${datePart}[T ]${timePart} ?${offsetPart}${zoneNamePart}$`, 'i');

const millisecondDigits = 3;
const nanosecondDigits = 9;

/** True for the strict form that Tarantool nodes accept in requests and in config.yaml: `2026-01-31T12:00:00.5+01:00`. */
export const isNodeTime = (value: unknown): boolean =>
  /^(\d{4}|[+-]\d{6})-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d{1,9})?(Z|[+-]\d\d:\d\d)$/i.test(String(value));

/** Pads the fraction of a second with zeros to 3, 6 or 9 digits. */
function padFraction(fraction: string): string {
  const groupsOfThree = Math.max(1, Math.ceil(fraction.length / 3));
  return fraction.padEnd(3 * groupsOfThree, '0');
}

/** A Date that keeps nanoseconds in its ISO text. */
class ExactDate extends Date {
  /** All digits of the fraction of the second, including the milliseconds. */
  readonly #fraction: string;

  constructor(ms: number, fraction: string) {
    super(ms);
    this.#fraction = fraction;
  }

  override toISOString(): string {
    return super.toISOString().replace(/\d{3}Z$/, `${padFraction(this.#fraction)}Z`);
  }
}

const dayOfEveryMonth = /^\d{4}-(?:0[1-9]|1[0-2])-(?:0[1-9]|1\d|2[0-8])$/;

/** True if a day such as `2026-01-31` exists. Parsing alone does not tell: JavaScript reads February 30 as March 2. */
function isExistingDay(date: string): boolean {
  if (dayOfEveryMonth.test(date)) return true;
  const midnight = new Date(`${date}T00:00:00Z`);
  return !Number.isNaN(midnight.getTime()) && midnight.toISOString().startsWith(date);
}

/**
 * Parses a date with time and offset. Returns null if the text is invalid, or more precise than nanoseconds. Years
 * beyond 9999 have a sign and six digits, as in `toISOString`.
 */
export function parseDateTime(text: string): Date | null {
  const parts = inputPattern.exec(text.trim())?.groups;
  if (parts === undefined) return null;

  const { year, month, day } = parts;
  const date = `${year}-${month}-${day}`;
  if (!isExistingDay(date)) return null;

  const { hour, minute, second = '00', offsetHours = '+00', offsetMinutes = '00' } = parts;
  const startOfSecondMs = Date.parse(`${date}T${hour}:${minute}:${second}${offsetHours}:${offsetMinutes}`);
  if (Number.isNaN(startOfSecondMs)) return null;

  const fraction = (parts['fraction'] ?? '').replace(/0+$/, '');
  if (fraction.length > nanosecondDigits) return null;

  const fractionMs = Number(fraction.slice(0, millisecondDigits).padEnd(millisecondDigits, '0'));
  const epochMs = startOfSecondMs + fractionMs;
  return fraction.length <= millisecondDigits ? new Date(epochMs) : new ExactDate(epochMs, fraction);
}

/** Parses an input of the scalar. `nodes` locates an invalid literal in the GraphQL document. */
function parse(value: unknown, nodes: ValueNode | null = null): Date {
  const parsed = typeof value === 'string' ? parseDateTime(value) : value;
  if (parsed instanceof Date && !Number.isNaN(parsed.getTime())) return parsed;
  throw new GraphQLError(
    'DateTime must be an existing date with time and offset, such as "2026-01-31T12:00:00Z" or "2026-01-31T12:00:00+01:00", with up to 9 digits of fractional seconds',
    { nodes },
  );
}

/** Returns the fraction of the second: 0.25 for `2026-01-31T12:00:00.25Z`. */
const readFraction = (time: unknown): number => Number(/\.\d+/.exec(String(time))?.[0] ?? 0);

/** Compares two RFC 3339 strings, with their nanoseconds. */
export function compareTimes(a: unknown, b: unknown): number {
  return Date.parse(String(a)) - Date.parse(String(b)) || readFraction(a) - readFraction(b);
}

/** Matches a time in UTC, as Tarantool nodes send it. Captures the part up to the seconds, and the fraction. */
const storedTimePattern = /^([+-]?\d{4,}-\d\d-\d\dT\d\d:\d\d:\d\d)(?:\.(\d{1,9}))?Z$/;

// Saved before the patch below replaces it. It serves resolvers that return a Date, a number, or a string with an offset.
const { coerceOutputValue: originalSerialize } = GraphQLDateTime;

function serialize(value: unknown): unknown {
  const match = typeof value === 'string' ? storedTimePattern.exec(value) : null;
  if (match === null) return originalSerialize(value);

  const [, upToSeconds, fraction = ''] = match;
  return `${upToSeconds}.${padFraction(fraction)}Z`;
}

const parseValue = (value: unknown): Date => parse(value);
const parseLiteral = (node: ValueNode): Date => parse(node.kind === Kind.STRING ? node.value : null, node);

/**
 * Patches the scalar of graphql-scalars to keep nanoseconds. A copy would conflict with the original, which other types use. graphql-js has
 * two names for each method, and plugins can call either.
 */
export const dateTimeScalar = Object.assign(GraphQLDateTime, {
  coerceOutputValue: serialize,
  coerceInputValue: parseValue,
  coerceInputLiteral: parseLiteral,
  serialize,
  parseValue,
  parseLiteral,
});

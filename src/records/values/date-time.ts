import { GraphQLError, Kind, type ValueNode } from 'graphql';
import { GraphQLDateTime } from 'graphql-scalars';

/* Tarantool stores nanoseconds, and a Date has milliseconds. */

/** The forms of ISO 8601, and those of SQL with a space. A name of a zone after the offset adds nothing to the instant. */
const inputPattern =
  /^(\d{4}|[+-]\d{6})-?(\d\d)-?(\d\d)[T ](\d\d):?(\d\d)(?::?(\d\d)(?:[.,](\d{1,30}))?)? ?(?:Z|UTC|([+-]\d\d)(?::?(\d\d))?)(?:\[[\w/+-]+\])?$/i;

/** True for the form that the nodes take, also in config.yaml. */
export const isNodeTime = (value: unknown): boolean =>
  /^(\d{4}|[+-]\d{6})-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d{1,9})?(Z|[+-]\d\d:\d\d)$/i.test(String(value));

/** Pads a fraction to 3, 6 or 9 digits. */
const inThrees = (fraction: string): string =>
  fraction.padEnd(3 * Math.max(1, Math.ceil(fraction.length / 3)), '0');

/** A Date that keeps nanoseconds in its ISO text. */
class ExactDate extends Date {
  readonly #fraction: string;

  constructor(ms: number, fraction: string) {
    super(ms);
    this.#fraction = fraction;
  }

  override toISOString(): string {
    return super.toISOString().replace(/\d{3}Z$/, `${inThrees(this.#fraction)}Z`);
  }
}

/** Null if the text is no time with an offset, or has more than nanoseconds. Years beyond 9999 are as in `toISOString`. */
export function parseDateTime(text: string): Date | null {
  const match = inputPattern.exec(text.trim());
  if (match === null) return null;
  const [, year, month, day, hour, minute, second = '00', digits = '', hours = '+00', minutes = '00'] = match;
  const date = `${year}-${month}-${day}`;
  const fraction = digits.replace(/0+$/, '');
  // JavaScript takes February 30 for March 2.
  const midnight = new Date(`${date}T00:00:00Z`);
  const isDay = !Number.isNaN(midnight.getTime()) && midnight.toISOString().startsWith(date);
  const seconds = Date.parse(`${date}T${hour}:${minute}:${second}${hours}:${minutes}`);
  if (!isDay || Number.isNaN(seconds) || fraction.length > 9) return null;
  const ms = seconds + Number(fraction.slice(0, 3).padEnd(3, '0'));
  return fraction.length <= 3 ? new Date(ms) : new ExactDate(ms, fraction);
}

function parse(value: unknown, nodes: ValueNode | null = null): Date {
  const parsed = value instanceof Date ? value : typeof value === 'string' ? parseDateTime(value) : null;
  if (parsed !== null && !Number.isNaN(parsed.getTime())) return parsed;
  throw new GraphQLError(
    'DateTime must be an existing date with time and offset, such as "2026-01-31T12:00:00Z" or "2026-01-31T12:00:00+01:00", with up to 9 digits behind the seconds',
    { nodes },
  );
}

const fractionOf = (time: unknown): number => Number(/\.\d+/.exec(String(time))?.[0] ?? 0);

/** Compares two texts of RFC 3339, with their nanoseconds. */
export function compareTimes(a: unknown, b: unknown): number {
  return Date.parse(String(a)) - Date.parse(String(b)) || fractionOf(a) - fractionOf(b);
}

/** The format that the nodes send. */
const utc = /^([+-]?\d{4,}-\d\d-\d\dT\d\d:\d\d:\d\d)(?:\.(\d{1,9}))?Z$/;

// For resolvers that return a Date, a number, or a text with an offset.
const { serialize: serializeOther } = GraphQLDateTime;

function serialize(value: unknown): unknown {
  const [, seconds = null, fraction = ''] = typeof value === 'string' ? (utc.exec(value) ?? []) : [];
  return seconds === null ? serializeOther(value) : `${seconds}.${inThrees(fraction)}Z`;
}

/** Patches the scalar of graphql-scalars to keep nanoseconds. A copy would conflict with the original, which other types use. */
export const dateTime = Object.assign(GraphQLDateTime, {
  serialize,
  parseValue: (value: unknown) => parse(value),
  parseLiteral: (node: ValueNode) => parse(node.kind === Kind.STRING ? node.value : null, node),
});

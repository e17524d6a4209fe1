/** Formats a duration with at most two units: `14 ms`, `1.9 s`, `4 min 10 s`, `2 h 5 min`, `3 d 4 h`. */
export function formatTimeSpan(ms: number): string {
  if (ms < 1_000) return `${Math.max(0, Math.round(ms))} ms`;
  // From 9,950 ms on, one decimal place would give `10.0 s`, so whole seconds take over.
  if (ms < 9_950) return `${(ms / 1_000).toFixed(1)} s`;

  const seconds = Math.round(ms / 1_000);
  if (seconds < 60) return `${seconds} s`;

  const minutes = Math.floor(seconds / 60);
  if (minutes < 60) return `${minutes} min${formatRemainder(seconds % 60, 's')}`;

  const hours = Math.floor(minutes / 60);
  if (hours < 24) return `${hours} h${formatRemainder(minutes % 60, 'min')}`;

  const days = Math.floor(hours / 24);
  return `${days} d${formatRemainder(hours % 24, 'h')}`;
}

const formatRemainder = (value: number, unit: string): string => (value === 0 ? '' : ` ${value} ${unit}`);

/** Formats a duration as a whole number of its largest unit, such as `2 h`. The minimum is `1 s`. */
export function formatUptime(seconds: number): string {
  const wholeSeconds = Math.max(1, Math.round(seconds));
  // Below ten seconds, `formatTimeSpan` writes a decimal place, which is dropped here: `3.0 s` becomes `3 s`.
  const duration = formatTimeSpan(wholeSeconds * 1_000).replace('.0', '');
  const [value, largestUnit] = duration.split(' ');
  return `${value} ${largestUnit}`;
}

/** Splits a formatted duration after its first number, which the page shows in a larger font: `4` and `min 10 s`. */
export function splitDuration(ms: number): { readonly value: string; readonly unit: string } {
  const [value = '', ...rest] = formatTimeSpan(ms).split(' ');
  return { value, unit: rest.join(' ') };
}

/** Formats a replication lag, ignoring its sign. Lags below 10 ms get one decimal place. */
export function formatLag(seconds: number): string {
  const ms = Math.abs(seconds) * 1_000;
  if (ms < 0.1) return '0 ms';
  if (ms < 10) return `${ms.toFixed(1)} ms`;
  return formatTimeSpan(ms);
}

const timeFormat = new Intl.DateTimeFormat('en-GB', {
  hour: '2-digit',
  minute: '2-digit',
  second: '2-digit',
});
const dateFormat = new Intl.DateTimeFormat('en-GB', { dateStyle: 'medium' });

/** Formats `at` as a local time, with its date unless that is today. `at` and `now` are ISO timestamps from the same clock. */
export function formatTime(at: string, now: string): string {
  const date = dateFormat.format(new Date(at));
  const time = timeFormat.format(new Date(at));
  const today = dateFormat.format(new Date(now));
  return date === today ? time : `${date}, ${time}`;
}

/** Turns `2025-04-03` into `3 Apr 2025`. A time without an offset is local, like the format, so the day does not shift. */
export const formatDay = (day: string): string => dateFormat.format(new Date(`${day}T12:00`));

const countFormat = new Intl.NumberFormat('en-GB');

/** Formats a count with separators: `23,000`. Not for the values of rows: they are shown as a user would type them. */
export const formatCount = (value: number): string => countFormat.format(value);

/** Returns `1 row` or `2,000 rows`. */
export const formatCountWithNoun = (count: number, noun: string): string =>
  `${formatCount(count)} ${noun}${count === 1 ? '' : 's'}`;

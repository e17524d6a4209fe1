/** `14 ms`, `1.9 s`, `4 min 10 s`, `2 h 5 min`, `3 d 4 h`: at most two units. All functions here are pure. */
export function formatDuration(ms: number): string {
  if (ms < 1_000) return `${Math.max(0, Math.round(ms))} ms`;
  if (ms < 9_950) return `${(ms / 1_000).toFixed(1)} s`;
  const seconds = Math.round(ms / 1_000);
  if (seconds < 60) return `${seconds} s`;
  const minutes = Math.floor(seconds / 60);
  if (minutes < 60) return withRest(minutes, 'min', seconds % 60, 's');
  const hours = Math.floor(minutes / 60);
  return hours < 24
    ? withRest(hours, 'h', minutes % 60, 'min')
    : withRest(Math.floor(hours / 24), 'd', hours % 24, 'h');
}

/** The largest unit only: `2 h`. */
export const formatUptime = (seconds: number): string =>
  formatDuration(Math.max(1, Math.round(seconds)) * 1_000)
    .replace('.0', '')
    .split(' ')
    .slice(0, 2)
    .join(' ');

function withRest(value: number, unit: string, rest: number, restUnit: string): string {
  return rest === 0 ? `${value} ${unit}` : `${value} ${unit} ${rest} ${restUnit}`;
}

/** Separates the number from its unit, for large type. */
export function splitDuration(ms: number): { readonly value: string; readonly unit: string } {
  const [value = '', unit = '', ...rest] = formatDuration(ms).split(' ');
  return { value, unit: [unit, ...rest].join(' ') };
}

export function formatLag(seconds: number): string {
  const ms = Math.abs(seconds) * 1_000;
  if (ms < 0.1) return '0 ms';
  if (ms < 10) return `${ms.toFixed(1)} ms`;
  return formatDuration(ms);
}

const clock = new Intl.DateTimeFormat('en-GB', { hour: '2-digit', minute: '2-digit', second: '2-digit' });
const day = new Intl.DateTimeFormat('en-GB', { dateStyle: 'medium' });

/** The local time of day, with the date unless it is that of `now`. Both are ISO times of one clock. */
export function formatTime(at: string, now: string): string {
  const [date, time] = [day.format(new Date(at)), clock.format(new Date(at))];
  return date === day.format(new Date(now)) ? time : `${date}, ${time}`;
}

const number = new Intl.NumberFormat('en-GB');
/** For counts: `23,000`. Values of rows have no separators, so that they can be typed as they are displayed. */
export const formatCount = (value: number): string => number.format(value);

export const counted = (count: number, noun: string): string =>
  `${formatCount(count)} ${noun}${count === 1 ? '' : 's'}`;

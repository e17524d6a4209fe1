/** Returns the pause that the header `Retry-After` demands, as seconds or as a date (RFC 9110), or 0. */
export function readRetryAfterMs(headers: Headers): number {
  const value = headers.get('retry-after');
  const seconds = Number(value);
  if (!Number.isNaN(seconds)) return Math.max(seconds * 1_000, 0);

  const retryAt = parseHttpDate(value);
  if (retryAt === null) return 0;
  // The clock of a device can be wrong. But a page of another origin sees `Date` only if the proxy exposes it.
  const now = parseHttpDate(headers.get('date')) ?? Date.now();
  return Math.max(retryAt - now, 0);
}

/** All three formats begin with the day of the week, and are in GMT, although that of `asctime` does not say so. */
function parseHttpDate(text: string | null): number | null {
  if (text === null || !/^(Mon|Tue|Wed|Thu|Fri|Sat|Sun)/.test(text)) return null;
  const lacksZone = /:\d\d \d{4}$/.test(text);
  const time = Date.parse(lacksZone ? `${text} GMT` : text);
  return Number.isNaN(time) ? null : time;
}

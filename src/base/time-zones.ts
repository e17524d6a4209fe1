/**
 * Returns the name by which Temporal knows a time zone, or null for an unknown zone. Intl translates the aliases that only it knows,
 * such as PST. It also knows zones that the IANA database has dropped, such as SystemV/EST5, which count as unknown.
 */
export function findCanonicalTimeZone(name: string): string | null {
  try {
    const { timeZone } = new Intl.DateTimeFormat('en', { timeZone: name }).resolvedOptions();
    return new Temporal.ZonedDateTime(0n, timeZone).timeZoneId;
  } catch {
    return null;
  }
}

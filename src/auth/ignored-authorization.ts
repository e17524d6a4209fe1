import type { Clock } from '../base/clock.js';
import { containsDevelopmentToken } from './development-tokens.js';

const consequence =
  'The header Authorization was ignored, so this request has all permissions and bypasses all rules';

/** A page sends the header with each of its requests. */
const reportIntervalMs = 60_000;

/**
 * Returns the warning for a value of `Authorization` that a gateway without authentication does not read, or null. Only a developer
 * is warned of other credentials than a development token: elsewhere they can be meant for a proxy.
 */
export function describeIgnoredAuthorization(
  authorization: string,
  { isDevelopment }: { readonly isDevelopment: boolean },
): string | null {
  const form = 'Bearer, a space and the token, without quotes or angle brackets';
  if (containsDevelopmentToken(authorization)) return `${consequence}. Its value must be ${form}`;
  if (authorization === '' || !isDevelopment) return null;
  return `${consequence}. Without JWT settings, only a token of "employee-gateway token" is read`;
}

/** Returns a function that passes each text on once a minute at most. There must be few different texts. */
export function limitRepeats(report: (text: string) => void, clock: Clock): (text: string) => void {
  const reportedAt = new Map<string, number>();
  return (text) => {
    const now = clock.now();
    if (now - (reportedAt.get(text) ?? -Infinity) < reportIntervalMs) return;
    reportedAt.set(text, now);
    report(text);
  };
}

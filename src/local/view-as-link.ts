import { DevelopmentTokens } from '../auth/development-tokens.js';
import { systemClock } from '../base/clock.js';
import { OperatorError } from '../base/errors.js';
import {
  decideAccessMode,
  decideWebFeatures,
  servesOnlyThisMachine,
  servesVisitors,
} from '../config/access-mode.js';
import type { Configuration } from '../config/configuration.js';

/**
 * Resolves to a message with the link that unlocks "View as" in the console. Null if that dialog is not locked, or not served.
 * The token is in the fragment, which a browser sends to no server.
 */
export async function describeViewAsLink(
  { settings, cluster }: Configuration,
  url: string | null,
): Promise<string | null> {
  const isServed =
    url !== null && servesOnlyThisMachine(settings) && decideWebFeatures(settings).pages.includes('console');
  const requiresTokens = decideAccessMode(settings) === 'token-required';
  const isLocked = requiresTokens || servesVisitors(settings, cluster);
  if (!isServed || !isLocked) return null;
  // A gateway with an identity provider can have real data, so its log must not get a token.
  if (requiresTokens && !process.stdout.isTTY) return null;

  const tokens = new DevelopmentTokens({ settings, project: () => cluster, clock: systemClock });
  try {
    const token = await tokens.sign({ kind: 'unrestricted' });
    return `To use the console as any user, open this private link: ${url}/#view-as=${token}`;
  } catch (error) {
    // The gateway works without development tokens, so a damaged key must not fail the start.
    if (error instanceof OperatorError) return error.message;
    throw error;
  }
}

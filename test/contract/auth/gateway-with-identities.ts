import { combineAuthenticators } from '../../../src/auth/combine-authenticators.js';
import { createAuthenticator } from '../../../src/auth/create-authenticator.js';
import { DevelopmentTokens } from '../../../src/auth/development-tokens.js';
import { systemClock, type Clock } from '../../../src/base/clock.js';
import { parseSettings } from '../../../src/config/settings.js';
import type { HttpSettings } from '../../../src/http/settings.js';
import { packageRoot } from '../../../src/base/package-root.js';
import { audience, issuer } from '../../support/fakes/token-issuer.js';
import { spaces } from '../../support/spaces.js';
import { type GatewayUnderTest, startGateway } from '../http/gateway-under-test.js';

type Environment = Readonly<Record<string, string>>;

export interface GatewayWithIdentities {
  readonly gateway: GatewayUnderTest;
  /** Log messages of the authenticator. */
  readonly logged: readonly string[];
}

/** All that tokens need, except their keys. */
export const jwtSettings = {
  JWT_ISSUER: issuer,
  JWT_AUDIENCE: audience,
  JWT_ALGORITHMS: 'ES256',
  JWT_CLOCK_TOLERANCE_MS: '0',
  JWT_ROLE_PERMISSIONS: 'hr=employees:read,salaries:read,employees:write,cluster:read',
};

/** Starts a gateway that verifies tokens. */
export const startGatewayWithIdentities = (
  environment: Environment,
  clock: Clock = systemClock,
): Promise<GatewayWithIdentities> => startGatewayWith({ ...jwtSettings, ...environment }, { clock });

interface Options {
  readonly clock?: Clock;
  readonly settings?: Partial<HttpSettings>;
  /** As under `start`. */
  readonly developmentTokens?: DevelopmentTokens;
}

const settingsOf = (environment: Environment) =>
  parseSettings(environment, { cwd: packageRoot, packageRoot });

export const developmentTokensOf = (
  environment: Environment,
  clock: Clock = systemClock,
): DevelopmentTokens =>
  new DevelopmentTokens({ settings: settingsOf(environment), project: () => ({ spaces }), clock });

/** Starts a gateway that identifies clients as these settings say. */
export async function startGatewayWith(
  environment: Environment,
  options: Options = {},
): Promise<GatewayWithIdentities> {
  const { clock = systemClock, developmentTokens: development = null } = options;
  const settings = settingsOf(environment);
  const logged: string[] = [];
  const log = (_details: object, message: string) => void logged.push(message);
  const tokens = await createAuthenticator(settings, { clock, log: { info: log, warn: log, error: log } });
  const authenticator = combineAuthenticators({ tokens, development }, settings);
  const gateway = await startGateway({ ...options, authenticator, rows: [[1, 'John Doe', 'Manager', 5000]] });
  return { gateway, logged };
}

import { createAuthenticator } from '../../../src/auth/create-authenticator.js';
import { systemClock, type Clock } from '../../../src/clock.js';
import { parseSettings } from '../../../src/config/settings.js';
import { packageRoot } from '../../../src/package-root.js';
import { audience, issuer } from '../../support/fakes/token-issuer.js';
import { type GatewayUnderTest, startGateway } from '../http/gateway-under-test.js';

export interface GatewayWithIdentities {
  readonly gateway: GatewayUnderTest;
  /** Log messages of the authenticator. */
  readonly logged: readonly string[];
}

/** Starts a gateway that requires a token. */
export async function startGatewayWithIdentities(
  environment: Readonly<Record<string, string>>,
  clock: Clock = systemClock,
): Promise<GatewayWithIdentities> {
  const settings = parseSettings(
    {
      JWT_ISSUER: issuer,
      JWT_AUDIENCE: audience,
      JWT_ALGORITHMS: 'ES256',
      JWT_CLOCK_TOLERANCE_MS: '0',
      JWT_ROLE_PERMISSIONS: 'hr=employees:read,salaries:read,employees:write,cluster:read',
      ...environment,
    },
    { cwd: packageRoot, packageRoot },
  );
  const logged: string[] = [];
  const log = (_details: object, message: string) => void logged.push(message);
  const authenticator = await createAuthenticator(settings, {
    clock,
    log: { info: log, warn: log, error: log },
  });
  if (authenticator === null) throw new Error('Authentication is off');
  const gateway = await startGateway({ authenticator, clock, rows: [[1, 'John Doe', 'Manager', 5000]] });
  return { gateway, logged };
}

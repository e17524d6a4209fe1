import type { Clock } from '../base/clock.js';
import { asError, ConfigError } from '../base/errors.js';
import { TextFileError, readTextFile } from '../base/text-file.js';
import type { Algorithm } from './algorithms.js';
import type { Authenticator } from './identity.js';
import type { Log } from '../observability/log.js';
import { maxKeyBytes, RemoteKeys } from './remote-keys.js';
import type { RolePermissions } from './roles.js';
import { parseStaticKeys, type StaticKeys, UnusableKeyError } from './static-keys.js';
import { createTokenAuthenticator } from './token-authenticator.js';
import type { TokenKeys } from './verify-token.js';

/** Settings of authentication; off if there is neither a URL nor a file with keys. */
interface IdentitySettings {
  readonly jwtJwksUrl: string | null;
  /** An absolute path. */
  readonly jwtKeyFile: string | null;
  readonly jwtIssuer: readonly string[];
  readonly jwtAudience: readonly string[];
  readonly jwtAlgorithms: readonly Algorithm[];
  readonly jwtClockToleranceMs: number;
  readonly jwtRolesClaim: string;
  readonly jwtRolePermissions: RolePermissions;
}

interface AuthenticatorDeps {
  readonly clock: Clock;
  readonly log: Log;
}

interface VerificationKeys {
  readonly keys: TokenKeys;
  readonly algorithms: readonly Algorithm[];
  /** Warnings about keys that are not used. */
  readonly warnings: readonly string[];
}

/**
 * Resolves to null if authentication is off. Starts to fetch keys at a URL without waiting for them. Rejects with ConfigError
 * if the key file is invalid.
 */
export async function createAuthenticator(
  settings: IdentitySettings,
  { clock, log }: AuthenticatorDeps,
): Promise<Authenticator | null> {
  const { jwtJwksUrl, jwtKeyFile, jwtAlgorithms } = settings;
  if (jwtJwksUrl !== null) {
    const keys = new RemoteKeys({ url: new URL(jwtJwksUrl), clock, log });
    keys.refreshIfStale();
    return assemble(settings, { keys, algorithms: jwtAlgorithms }, clock);
  }
  if (jwtKeyFile === null) return null;
  const file = await readKeyFile(jwtKeyFile, jwtAlgorithms);
  for (const warning of file.warnings) log.warn({}, warning);
  return assemble(settings, file, clock);
}

function assemble(
  settings: IdentitySettings,
  { keys, algorithms }: Omit<VerificationKeys, 'warnings'>,
  clock: Clock,
): Authenticator {
  return createTokenAuthenticator({
    keys,
    rules: {
      issuers: settings.jwtIssuer,
      audiences: settings.jwtAudience,
      algorithms,
      clockToleranceMs: settings.jwtClockToleranceMs,
    },
    rolesClaim: settings.jwtRolesClaim,
    rolePermissions: settings.jwtRolePermissions,
    clock,
  });
}

/** Resolves to the keys, and the accepted algorithms that they support. Rejects with ConfigError. */
export async function readKeyFile(path: string, accepted: readonly Algorithm[]): Promise<VerificationKeys> {
  const { keys, algorithms: supported, skipped } = await parseKeyFile(path);
  const algorithms = accepted.filter((algorithm) => supported.has(algorithm));
  const warnings = skipped.map((reason) => `A key in JWT_KEY_FILE ${path} is not used: ${reason}`);
  if (algorithms.length > 0) return { keys, algorithms, warnings };
  const known = [...supported].join(', ') || 'no known algorithm';
  throw new ConfigError('Conflicting settings', [
    `JWT_ALGORITHMS is ${accepted.join(',')}, but the key in ${path} is for ${known}`,
  ]);
}

async function parseKeyFile(path: string): Promise<StaticKeys> {
  try {
    return parseStaticKeys(await readTextFile(path, maxKeyBytes));
  } catch (error) {
    if (!(error instanceof TextFileError || error instanceof UnusableKeyError)) throw error;
    // Windows saves certificates in DER by default.
    const isBinary = error instanceof TextFileError && error.code === null;
    const fix = isBinary ? ', or a key in DER as PEM (openssl)' : '';
    throw new ConfigError(`Invalid JWT_KEY_FILE ${path}`, [`${asError(error).message}${fix}`], {
      cause: error,
    });
  }
}

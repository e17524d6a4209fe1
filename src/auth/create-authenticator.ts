import type { Clock } from '../base/clock.js';
import { asError, ConfigError } from '../base/errors.js';
import { TextFileError, readTextFile } from '../base/text-file.js';
import type { Algorithm } from './algorithms.js';
import type { Authenticator } from './identity.js';
import { hasSeparateSubjects, type IssuerSettings } from './issuer-rules.js';
import { describeUnboundKeys, keyBindingAdvice, needsBoundKeys } from './key-issuers.js';
import type { Log } from '../observability/log.js';
import { maxKeyBytes, RemoteKeys } from './remote-keys.js';
import type { RolePermissions } from './roles.js';
import { parseStaticKeys, type StaticKeys, UnusableKeyError } from './static-keys.js';
import { createTokenAuthenticator } from './token-authenticator.js';

/** The `JWT_` settings. Tokens are not verified if there is neither a URL nor a file with keys. */
interface IdentitySettings extends IssuerSettings {
  readonly jwtJwksUrl: string | null;
  /** The absolute path of the key file. */
  readonly jwtKeyFile: string | null;
  readonly jwtSharedKeys: boolean;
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

interface VerificationKeys extends Pick<StaticKeys, 'keys' | 'jwks'> {
  readonly algorithms: readonly Algorithm[];
  /** Warnings about keys that are not used. */
  readonly warnings: readonly string[];
}

/**
 * Creates the authenticator for the JSON Web Tokens of an identity provider, or resolves to null if no keys are
 * configured. Keys at a URL are fetched in the background. Rejects with ConfigError if the key file is invalid.
 */
export async function createAuthenticator(
  settings: IdentitySettings,
  { clock, log }: AuthenticatorDeps,
): Promise<Authenticator | null> {
  const { jwtJwksUrl, jwtKeyFile, jwtAlgorithms } = settings;
  if (jwtJwksUrl !== null) {
    const keys = new RemoteKeys({
      url: new URL(jwtJwksUrl),
      clock,
      log,
      needsBoundKeys: needsBoundKeys(settings),
    });
    keys.refreshIfStale();
    return createAuthenticatorWithKeys(settings, { keys, algorithms: jwtAlgorithms }, clock);
  }

  if (jwtKeyFile === null) return null;
  const file = await readKeyFile(jwtKeyFile, jwtAlgorithms);
  const problem = needsBoundKeys(settings) ? describeUnboundKeys(file.jwks) : null;
  if (problem !== null)
    throw new ConfigError(`Invalid JWT_KEY_FILE ${jwtKeyFile}`, [`${problem}: ${keyBindingAdvice}`]);

  for (const warning of file.warnings) log.warn({}, warning);
  return createAuthenticatorWithKeys(settings, file, clock);
}

function createAuthenticatorWithKeys(
  settings: IdentitySettings,
  { keys, algorithms }: Pick<VerificationKeys, 'keys' | 'algorithms'>,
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
    hasSeparateSubjects: hasSeparateSubjects(settings),
    rolesClaim: settings.jwtRolesClaim,
    rolePermissions: settings.jwtRolePermissions,
    clock,
  });
}

/**
 * Resolves to the keys in a file, and to the `accepted` algorithms that these keys support. Rejects with ConfigError if
 * the file is invalid or supports no accepted algorithm.
 */
export async function readKeyFile(path: string, accepted: readonly Algorithm[]): Promise<VerificationKeys> {
  const { keys, jwks, algorithms: supported, skipped } = await parseKeyFile(path);
  const algorithms = accepted.filter((algorithm) => supported.has(algorithm));
  const warnings = skipped.map((reason) => `A key in JWT_KEY_FILE ${path} is not used: ${reason}`);
  if (algorithms.length > 0) return { keys, jwks, algorithms, warnings };

  const supportedNames = [...supported].join(', ') || 'no known algorithm';
  throw new ConfigError('Conflicting settings', [
    `JWT_ALGORITHMS is ${accepted.join(',')}, but the key in ${path} is for ${supportedNames}`,
  ]);
}

async function parseKeyFile(path: string): Promise<StaticKeys> {
  try {
    return parseStaticKeys(await readTextFile(path, maxKeyBytes));
  } catch (error) {
    if (!(error instanceof TextFileError || error instanceof UnusableKeyError)) throw error;

    // A TextFileError without a system error code means that the file was read, but is no usable text. It can be a certificate in the
    // binary format DER, which Windows saves by default.
    const mayBeBinary = error instanceof TextFileError && error.code === null;
    const derHint = mayBeBinary ? ', or a key in DER as PEM (openssl)' : '';
    const problem = `${asError(error).message}${derHint}`;
    throw new ConfigError(`Invalid JWT_KEY_FILE ${path}`, [problem], { cause: error });
  }
}

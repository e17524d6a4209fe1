import { randomBytes } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { SignJWT } from 'jose';
import type { Clock } from '../base/clock.js';
import { messageOf, OperatorError } from '../base/errors.js';
import { readOf, writeOf } from '../records/model/permissions.js';
import type { Space } from '../records/model/space.js';
import { InvalidTokenError } from './errors.js';
import { permissionsWith } from './field-permissions.js';
import { allowAll, type Identity } from './identity.js';
import { permissionsOf, rolesIn, type RolePermissions } from './roles.js';
import { tokenIn } from './token-authenticator.js';
import { maxTokenLength, verifySignature } from './verify-token.js';
import { checkUser, InvalidViewerError, parseClaims, viewerClaim, viewerSchema } from './viewer.js';
import type { User, Viewer, ViewerChoices } from './viewer.js';
import { visitorAt } from './visitors.js';

interface DevelopmentOptions {
  readonly settings: {
    readonly dataDir: string;
    readonly jwtRolesClaim: string;
    readonly jwtRolePermissions: RolePermissions;
    readonly anonymousPermissions: readonly string[] | null;
  };
  /** Those that are declared now. */
  readonly spaces: () => readonly Space[];
  readonly clock: Clock;
}

const header = { alg: 'HS256', kid: 'employee-gateway-development' };
const beginning = new RegExp(`^Bearer +${Buffer.from(JSON.stringify(header)).toString('base64url')}\\.`, 'i');

/** True if the value of `Authorization` claims to be a development token. Verifies nothing. */
export const isDevelopmentToken = (authorization: string): boolean => beginning.test(authorization);

/** Stands for the permissions to read and write all spaces, also those that are declared later. */
const defaultPermission = 'default';

// It stays in a script or an HTTP client for the length of a task.
const lifetimeS = 30 * 24 * 3_600;
// The output of HS256.
const keyBytes = 32;

/** Signs and verifies the tokens of `employee-gateway token` and of "View as". */
export class DevelopmentTokens {
  readonly #options: DevelopmentOptions;

  constructor(options: DevelopmentOptions) {
    this.#options = options;
  }

  get choices(): ViewerChoices {
    const { settings, spaces } = this.#options;
    return {
      roles: [...settings.jwtRolePermissions.keys()],
      permissions: [defaultPermission, ...permissionsWith(spaces())],
    };
  }

  /** Rejects with OperatorError. */
  async sign(viewer: Viewer): Promise<string> {
    const { settings, clock } = this.#options;
    const exp = Math.floor(clock.date().getTime() / 1_000) + lifetimeS;
    const claims = viewer.kind === 'user' ? this.#claimsOf(viewer) : {};
    const token = await new SignJWT({ ...claims, exp, [viewerClaim]: viewer })
      .setProtectedHeader(header)
      .sign(readKey(settings.dataDir));
    if (token.length <= maxTokenLength) return token;
    throw new InvalidViewerError(`it would have more than ${maxTokenLength} bytes: give fewer claims`);
  }

  /** Rejects with InvalidTokenError. */
  async identify(authorization: string, address: string): Promise<Identity> {
    const { settings, clock } = this.#options;
    const keys = { find: () => readKey(settings.dataDir) };
    const rules = { algorithms: [header.alg], requiredClaims: ['exp'], currentDate: clock.date() };
    const verified = verifySignature(tokenIn(authorization), keys, rules).catch((cause: unknown) => {
      throw new InvalidTokenError(`${messageOf(cause)}: run employee-gateway token in this project`, {
        cause,
      });
    });
    const { [viewerClaim]: given, ...claims } = await verified;
    const viewer = viewerSchema.parse(given);
    const expiresAt = Number(claims.exp) * 1_000;
    if (viewer.kind === 'user')
      return { subject: viewer.sub, permissions: this.#permissionsOf(viewer, claims), claims, expiresAt };
    const identity =
      viewer.kind === 'visitor'
        ? visitorAt(address, new Set(settings.anonymousPermissions))
        : await allowAll.identify({ authorization, address });
    return { ...identity, expiresAt };
  }

  #claimsOf(user: User): object {
    checkUser(user, this.choices);
    const { sub, roles, claims } = user;
    return {
      ...parseClaims(claims),
      ...(roles.length > 0 && { [this.#options.settings.jwtRolesClaim]: roles }),
      sub,
    };
  }

  #permissionsOf({ permissions }: User, claims: Readonly<Record<string, unknown>>): Identity['permissions'] {
    const { settings, spaces } = this.#options;
    const roles = rolesIn(claims, settings.jwtRolesClaim);
    const given = new Set([...permissions, ...permissionsOf(roles, settings.jwtRolePermissions)]);
    if (given.size > 0 && !given.has(defaultPermission)) return given;
    return {
      has: (wanted) =>
        given.has(wanted) || spaces().some(({ name }) => wanted === readOf(name) || wanted === writeOf(name)),
    };
  }
}

/**
 * Creates the key at its first use. Reads it for every token, so that deleting the file revokes all of them at once.
 * @throws OperatorError
 */
function readKey(dataDir: string): Buffer {
  const path = join(dataDir, 'development.key');
  try {
    if (!existsSync(path)) {
      mkdirSync(dataDir, { recursive: true });
      writeFileSync(path, randomBytes(keyBytes), { flag: 'wx', mode: 0o600 });
    }
    const key = readFileSync(path);
    if (key.byteLength === keyBytes) return key;
    throw new Error('it is damaged');
  } catch (cause) {
    const problem = `${messageOf(cause)}: delete it, or set DATA_DIR to a writable directory`;
    throw new OperatorError(`Cannot use the key ${path}`, [problem], { cause });
  }
}

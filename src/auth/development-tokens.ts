import { randomBytes } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { SignJWT, type JWTPayload } from 'jose';
import type { Clock } from '../base/clock.js';
import { getErrorMessage, OperatorError } from '../base/errors.js';
import { toReadPermission, toWritePermission } from '../records/model/permissions.js';
import type { AccessSource } from './access-policy.js';
import { InvalidTokenError } from './errors.js';
import { allowAll, type Identity } from './identity.js';
import { listProjectPermissions } from './permission-names.js';
import { collectRolePermissions, grantRoles, type RolePermissions } from './roles.js';
import { parseBearerToken } from './token-authenticator.js';
import { maxTokenLength, verifySignature } from './verify-token.js';
import { checkUser, InvalidViewerError, parseClaims, viewerClaim, viewerSchema } from './viewer.js';
import type { DevelopmentUser, DevelopmentViewer, ViewerChoices } from './viewer.js';
import { createVisitorIdentity } from './visitors.js';

interface DevelopmentOptions {
  readonly settings: {
    readonly dataDir: string;
    readonly jwtRolesClaim: string;
    readonly jwtRolePermissions: RolePermissions;
    readonly anonymousPermissions: readonly string[] | null;
  };
  /** Returns the spaces and the `access` that are declared now; a reload can change them. */
  readonly project: () => AccessSource;
  readonly clock: Clock;
}

const header = { alg: 'HS256', kid: 'employee-gateway-development' };
const encodedHeader = Buffer.from(JSON.stringify(header)).toString('base64url');
/** Matches a bearer token that begins with the JWT header of development tokens. */
const developmentTokenPrefix = new RegExp(`^Bearer +${encodedHeader}\\.`, 'i');

/** True if the value of `Authorization` claims to be a development token. Verifies nothing. */
export const isDevelopmentToken = (authorization: string): boolean =>
  developmentTokenPrefix.test(authorization);

/** True if a development token is anywhere in the text, as in `<token>`. Verifies nothing. */
export const containsDevelopmentToken = (text: string): boolean => text.includes(`${encodedHeader}.`);

/** A shorthand that only development tokens know: the permissions to read and write all spaces, also spaces that are declared later. */
const defaultPermission = 'default';

/** 30 days: a token that is pasted into a script or an HTTP client should last as long as the task. */
const lifetimeSeconds = 30 * 24 * 3_600;
/** The key is as long as the hash of HS256. */
const keyBytes = 32;

/**
 * Signs and verifies development tokens, with which a developer tries the API as another user, without an identity provider.
 * `employee-gateway token` and "View as" in the web pages issue them. Each token carries a viewer: a user, a visitor, or an unrestricted
 * client.
 */
export class DevelopmentTokens {
  readonly #options: DevelopmentOptions;

  constructor(options: DevelopmentOptions) {
    this.#options = options;
  }

  /** The roles and permissions that a developer can give to a user. */
  get choices(): ViewerChoices {
    const { settings, project } = this.#options;
    const declaredRoles = project().access?.roles.keys() ?? [];
    return {
      roles: [...new Set([...declaredRoles, ...settings.jwtRolePermissions.keys()])],
      permissions: [defaultPermission, ...listProjectPermissions(project())],
    };
  }

  /** Resolves to a token for the viewer. Rejects with OperatorError if the viewer or the key file is invalid. */
  async sign(viewer: DevelopmentViewer): Promise<string> {
    const { settings, clock } = this.#options;
    const nowSeconds = Math.floor(clock.date().getTime() / 1_000);
    const userClaims = viewer.kind === 'user' ? this.#buildUserClaims(viewer) : {};
    const payload = { ...userClaims, exp: nowSeconds + lifetimeSeconds, [viewerClaim]: viewer };

    const token = await new SignJWT(payload)
      .setProtectedHeader(header)
      .sign(readOrCreateKey(settings.dataDir));
    if (token.length <= maxTokenLength) return token;
    throw new InvalidViewerError(`it would have more than ${maxTokenLength} bytes: give fewer claims`);
  }

  /** Verifies the token in `authorization`, and resolves to the identity of its viewer. Rejects with InvalidTokenError. */
  async identify(authorization: string, address: string): Promise<Identity> {
    const payload = await this.#verify(parseBearerToken(authorization));
    const { [viewerClaim]: unparsedViewer, ...claims } = payload;
    const viewer = viewerSchema.parse(unparsedViewer);
    const expiresAt = Number(claims.exp) * 1_000;

    if (viewer.kind === 'user') {
      const { jwtRolesClaim: claimName, jwtRolePermissions: rolePermissions } = this.#options.settings;
      const granted = grantRoles(claims, { claimName, rolePermissions }, (roles) =>
        this.#resolvePermissions(viewer, roles),
      );
      return { subject: viewer.sub, ...granted, claims, expiresAt };
    }
    if (viewer.kind === 'visitor') {
      const permissions = new Set(this.#options.settings.anonymousPermissions);
      return { ...createVisitorIdentity(address, permissions), expiresAt };
    }
    const unrestrictedIdentity = await allowAll.identify({ authorization, address });
    return { ...unrestrictedIdentity, expiresAt };
  }

  #verify(token: string): Promise<JWTPayload> {
    const { settings, clock } = this.#options;
    const keys = { find: () => readOrCreateKey(settings.dataDir) };
    const rules = { algorithms: [header.alg], requiredClaims: ['exp'], currentDate: clock.date() };
    return verifySignature(token, keys, rules).catch((cause: unknown) => {
      const message = `${getErrorMessage(cause)}: run employee-gateway token in this project`;
      throw new InvalidTokenError(message, { cause });
    });
  }

  /** @throws InvalidViewerError */
  #buildUserClaims(user: DevelopmentUser): object {
    checkUser(user, this.choices);

    const { jwtRolesClaim } = this.#options.settings;
    const rolesClaim = user.roles.length > 0 ? { [jwtRolesClaim]: user.roles } : {};
    return { ...parseClaims(user.claims), ...rolesClaim, sub: user.sub };
  }

  /**
   * Returns the permissions of a user, and those that the settings give to its roles. A user who has no permission that way gets
   * `defaultPermission`, unless the project declares `access`: the token then has what a real token would have.
   */
  #resolvePermissions(user: DevelopmentUser, roles: readonly string[]): Identity['permissions'] {
    const { settings, project } = this.#options;
    const rolePermissions = collectRolePermissions(roles, settings.jwtRolePermissions);
    const granted = new Set([...user.permissions, ...rolePermissions]);

    const isGrantedByDefault = (permission: string): boolean => {
      const { spaces, access = null } = project();
      const hasDefaultPermission = granted.has(defaultPermission) || (granted.size === 0 && access === null);
      if (!hasDefaultPermission) return false;
      return spaces.some(
        ({ name }) => permission === toReadPermission(name) || permission === toWritePermission(name),
      );
    };
    return { has: (permission) => granted.has(permission) || isGrantedByDefault(permission) };
  }
}

/**
 * Returns the signing key, and creates its file if there is none. The key is not cached, so deleting the file revokes
 * all tokens at once.
 * @throws OperatorError
 */
function readOrCreateKey(dataDir: string): Buffer {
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
    const problem = `${getErrorMessage(cause)}: delete it, or set DATA_DIR to a writable directory`;
    throw new OperatorError(`Cannot use the key ${path}`, [problem], { cause });
  }
}

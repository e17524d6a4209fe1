import {
  listFieldReadPermissions,
  toReadPermission,
  toWritePermission,
} from '../records/model/permissions.js';
import { listDeclaredSpaces, type Space } from '../records/model/space.js';
import { listGrants, wildcards, type DeclaredAccess } from './declared-access.js';
import { gatewayPermissions } from './field-permissions.js';
import type { Identity } from './identity.js';

/** The parts of config.yaml that decide which permissions exist, and who has them. */
export interface AccessSource {
  readonly spaces: readonly Space[];
  /** Null or absent if config.yaml has no `access`. */
  readonly access?: DeclaredAccess | null | undefined;
}

/** A space permission that a wildcard does not grant, because the permission also opens a private field or the cluster. */
interface WithheldPermission {
  readonly wildcard: string;
  readonly permission: string;
}

const permissionsByWildcard = [
  [wildcards.read, toReadPermission],
  [wildcards.write, toWritePermission],
] as const;

/**
 * The permissions that `access` of one config.yaml grants. Each served schema has its own policy, so a request never
 * combines the permissions of one release with the row-level rules of another.
 */
export class AccessPolicy {
  readonly #access: DeclaredAccess | null;
  readonly #expansions = new Map<string, readonly string[]>();
  readonly #withheld: WithheldPermission[] = [];
  readonly #ofRoles: ReadonlyMap<string, ReadonlySet<string>>;
  readonly ofVisitors: ReadonlySet<string>;
  /** The permissions of every signed-in user, which include those of visitors. */
  readonly ofUsers: ReadonlySet<string>;

  constructor({ spaces, access = null }: AccessSource) {
    this.#access = access;
    this.#expandWildcards(spaces);

    this.ofVisitors = this.#expand(access?.visitors ?? []);
    this.ofUsers = this.#expand([...this.ofVisitors, ...(access?.users ?? [])]);
    const roles = [...(access?.roles ?? [])];
    this.#ofRoles = new Map(roles.map(([role, permissions]) => [role, this.#expand(permissions)]));
  }

  get roles(): readonly string[] {
    return [...this.#ofRoles.keys()];
  }

  /** Returns the permissions of a user with this role, which include those of every user. */
  ofRole(role: string): ReadonlySet<string> {
    return new Set([...this.ofUsers, ...(this.#ofRoles.get(role) ?? [])]);
  }

  /** Returns the identity with the permissions that `access` adds to those from the settings. */
  apply(identity: Identity): Identity {
    const { grantee } = identity;
    if (this.#access === null || grantee === undefined) return identity;

    if (grantee.kind === 'unrestricted-without-visitors') {
      if (this.#access.visitors === null) return identity;
      return { ...identity, permissions: this.ofVisitors, claims: {} };
    }

    const reread = grantee.kind === 'user' ? grantee.reread?.(this.roles) : undefined;
    const own = reread?.permissions ?? identity.permissions;
    const sets =
      grantee.kind === 'visitor' ? [this.ofVisitors] : this.#listSetsOfUser(reread?.roles ?? grantee.roles);
    const has = (permission: string) => own.has(permission) || sets.some((set) => set.has(permission));
    return { ...identity, permissions: { has } };
  }

  /** Returns a warning for each space that a wildcard in `access` leaves out, unless the same list names that permission. */
  warnOfWithheldPermissions(): readonly string[] {
    const grants = listGrants(this.#access);
    const isListed = (path: string, permission: string) =>
      grants.some((grant) => grant.path === path && grant.permission === permission);

    return grants.flatMap(({ path, permission: wildcard }) =>
      this.#withheld
        .filter((withheld) => withheld.wildcard === wildcard && !isListed(path, withheld.permission))
        .map(
          ({ permission }) =>
            `${path}: ${wildcard} does not include ${permission}, which also opens a private field or the cluster; list it to grant it`,
        ),
    );
  }

  #listSetsOfUser(roles: readonly string[]): readonly ReadonlySet<string>[] {
    return [this.ofUsers, ...roles.flatMap((role) => this.#ofRoles.get(role) ?? [])];
  }

  #expand(permissions: readonly string[]): ReadonlySet<string> {
    return new Set(permissions.flatMap((permission) => this.#expansions.get(permission) ?? [permission]));
  }

  #expandWildcards(spaces: readonly Space[]): void {
    const guarded = new Set([...gatewayPermissions, ...spaces.flatMap(listFieldReadPermissions)]);
    for (const [wildcard, toPermission] of permissionsByWildcard) {
      const included: string[] = [];
      for (const { name, renamedFrom } of listDeclaredSpaces(spaces)) {
        const permission = toPermission(name);
        // The permission of a renamed space also counts under its former name.
        const isGuarded = guarded.has(permission) || guarded.has(toPermission(renamedFrom ?? name));
        if (isGuarded) this.#withheld.push({ wildcard, permission });
        else included.push(permission);
      }
      this.#expansions.set(wildcard, included);
    }
  }
}

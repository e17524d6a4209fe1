import { z } from 'zod';
import { type Claims, findClaim } from '../../base/claims.js';
import { listRulePermissions, toWritePermission } from '../../records/model/permissions.js';
import type { Space } from '../../records/model/space.js';
import { listRuleClaims } from '../../records/query/rule-filter.js';
import type { StoreCaller } from '../../records/store/access.js';
import { OperationError } from '../api.js';
import type { TaskKind } from './task-kind.js';

/*
 * What a task with `as: 'caller'` keeps of whoever has enqueued it. It is stored with the arguments, as the JSON `[caller, args]`. So the
 * nodes copy it to the tasks of failed rows.
 */

/** Enough for millions of rows and an outage. A user who has lost a permission keeps it in such a task for this long at most. */
export const callerLifetimeMs = 24 * 3_600_000;

const keptCallerSchema = z.object({
  subject: z.string(),
  /** Absent if the token has no issuer, and in the oldest stored form. */
  issuer: z.string().optional(),
  /** The claims that the declaration has named, with null for one that the token lacks. Null if no rules apply to the caller. */
  claims: z.record(z.string(), z.unknown()).nullable(),
  /** For each permission of the project, whether the caller has had it. */
  permissions: z.record(z.string(), z.boolean()),
  /** True if the code that has begun the work declares no `permission`, and so must not give its caller any further access. */
  needsWritePermissions: z.boolean(),
  /** Milliseconds since 1970. */
  expiresAt: z.number(),
});

export type KeptCaller = z.infer<typeof keptCallerSchema>;

interface KeepOptions extends Pick<KeptCaller, 'needsWritePermissions'> {
  readonly spaces: readonly Space[];
  readonly projectPermissions: readonly string[];
  readonly nowMs: number;
}

/** Lists the claims that rules test, and those that fields store. */
function listUsedClaims(spaces: readonly Space[]): readonly string[] {
  const fields = spaces.flatMap((space) => space.fields);
  const stored = fields.flatMap(({ preset, updateClaim }) => [preset, updateClaim]);
  return [...listRuleClaims(spaces), ...stored.filter((claim) => claim !== null)];
}

export function getIssuer(claims: Claims | null): string | undefined {
  const issuer = claims?.['iss'];
  return typeof issuer === 'string' ? issuer : undefined;
}

export function keepCaller({ subject, claims, permissions }: StoreCaller, options: KeepOptions): KeptCaller {
  const { spaces, projectPermissions, needsWritePermissions, nowMs } = options;
  const usedClaims = listUsedClaims(spaces).map((name) => [name, findClaim(claims ?? {}, name) ?? null]);
  return {
    subject,
    issuer: getIssuer(claims),
    claims: claims === null ? null : Object.fromEntries(usedClaims),
    permissions: Object.fromEntries(projectPermissions.map((name) => [name, permissions.has(name)])),
    needsWritePermissions,
    expiresAt: nowMs + callerLifetimeMs,
  };
}

/** Returns a permission that the caller needs for the writes of a task, and lacks. */
export function findMissingPermission(caller: KeptCaller, { writes }: TaskKind): string | undefined {
  if (!caller.needsWritePermissions) return undefined;
  return writes.map(({ name }) => toWritePermission(name)).find((name) => caller.permissions[name] !== true);
}

/** True if a task bypasses rules, although no `permission` has limited who can start it. */
export const hasUnguardedBypass = (caller: KeptCaller, { rows }: TaskKind): boolean =>
  caller.needsWritePermissions && typeof rows === 'object';

export const joinWithCaller = (caller: KeptCaller, argsJson: string): string =>
  `[${JSON.stringify(caller)},${argsJson}]`;

/** The inverse of `joinWithCaller`. The arguments of other tasks have no caller. */
export function splitStoredArguments(json: string): { caller: KeptCaller | null; argsJson: string } {
  if (!json.startsWith('[')) return { caller: null, argsJson: json };
  const [caller, args] = z.tuple([keptCallerSchema, z.unknown()]).parse(JSON.parse(json));
  return { caller, argsJson: JSON.stringify(args) };
}

/** Names what the present declaration would ask about a caller, and what a task has not kept. A guess could pass a rule with `not`. */
function findUnkept({ claims, permissions }: KeptCaller, spaces: readonly Space[]): string | undefined {
  if (claims === null) return undefined;
  const claim = listUsedClaims(spaces).find((name) => !Object.hasOwn(claims, name));
  if (claim !== undefined) return `the claim ${claim}`;
  const permission = listRulePermissions(spaces).find((name) => !Object.hasOwn(permissions, name));
  return permission && `the permission ${permission}`;
}

const remedy = 'Cancel the task, and let the user start it again';

export const createExpiredError = (): Error =>
  new OperationError('CALLER_EXPIRED', `The caller's rights have expired. ${remedy}`);

/** @throws OperationError, which fails the task for good */
export function restoreCaller(
  caller: KeptCaller,
  {
    kind,
    spaces,
    nowMs,
  }: { readonly kind: TaskKind; readonly spaces: readonly Space[]; readonly nowMs: number },
): StoreCaller {
  if (nowMs >= caller.expiresAt) throw createExpiredError();
  const unkept = findUnkept(caller, spaces);
  if (unkept !== undefined)
    throw new OperationError(
      'CALLER_OUTDATED',
      `config.yaml now uses ${unkept}, which the task has not kept. ${remedy}`,
    );
  const missing = findMissingPermission(caller, kind);
  if (missing !== undefined)
    throw new OperationError('CALLER_OUTDATED', `The task now needs the permission ${missing}. ${remedy}`);
  if (hasUnguardedBypass(caller, kind))
    throw new OperationError(
      'CALLER_OUTDATED',
      `The task now bypasses rules, which needs a permission. ${remedy}`,
    );

  const { subject, claims, permissions } = caller;
  return { subject, claims, permissions: { has: (name) => claims === null || permissions[name] === true } };
}

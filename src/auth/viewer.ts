import { z } from 'zod';
import { OperatorError } from '../base/errors.js';
import { parseJson } from '../base/json.js';
import { parseWithLongNumbersAsStrings } from '../records/values/json-numbers.js';
import { describeUnknownPermission } from './permission-names.js';
import { maxSubjectLength } from './verify-token.js';
import { isVisitorSubject } from './visitors.js';

const stringList = z.array(z.string()).readonly();

/**
 * A viewer is the identity that a developer chooses for a development token (a token that is signed locally, for testing): a client with
 * all permissions, a visitor, or a user. Each entry of `claims` is `name=value`.
 */
export const viewerSchema = z.discriminatedUnion('kind', [
  z.object({ kind: z.enum(['unrestricted', 'visitor']) }),
  z.object({
    kind: z.literal('user'),
    sub: z.string(),
    roles: stringList,
    permissions: stringList,
    claims: stringList,
  }),
]);

export type DevelopmentViewer = z.output<typeof viewerSchema>;
export type DevelopmentUser = Extract<DevelopmentViewer, { kind: 'user' }>;

/** The roles and permissions of a project, from which a developer chooses for a user. */
export interface ViewerChoices {
  readonly roles: readonly string[];
  readonly permissions: readonly string[];
  /** Some users that the stored rows name. Any other subject is valid too. */
  readonly subjects?: readonly string[];
  /** True if the rows can name users that `subjects` lacks. */
  readonly hasMoreSubjects?: boolean;
}

/** The name of the claim in which a development token carries its viewer. */
export const viewerClaim = 'view_as';

export class InvalidViewerError extends OperatorError {
  override readonly name = 'InvalidViewerError';

  constructor(problem: string) {
    super('Cannot create this token', [problem]);
  }
}

/**
 * Checks that a user has a valid subject, and only known roles and permissions.
 * @throws InvalidViewerError
 */
export function checkUser({ sub, roles, permissions }: DevelopmentUser, choices: ViewerChoices): void {
  if (sub.trim() === '' || sub.length > maxSubjectLength || isVisitorSubject(sub)) {
    throw new InvalidViewerError(
      `the subject needs 1 to ${maxSubjectLength} characters, and must not begin with visitor:`,
    );
  }

  // A project that defines no roles accepts any role, because row-level rules can still read roles as a claim.
  const unknownRole = roles.find((role) => !choices.roles.includes(role));
  if (choices.roles.length > 0 && unknownRole !== undefined)
    throw new InvalidViewerError(
      `unknown role ${JSON.stringify(unknownRole)}: use ${choices.roles.join(', ')}`,
    );

  const unknownPermission = permissions.find((permission) => !choices.permissions.includes(permission));
  if (unknownPermission !== undefined)
    throw new InvalidViewerError(describeUnknownPermission(unknownPermission, choices.permissions));
}

/**
 * Parses entries such as `tenant=acme`. The values of a repeated name are merged into one list.
 * @throws InvalidViewerError
 */
export function parseClaims(entries: readonly string[]): Readonly<Record<string, unknown>> {
  const claims = new Map<string, unknown>();
  for (const entry of entries) {
    const { name, value } = parseClaim(entry);
    const mergedValue = claims.has(name) ? [claims.get(name), value].flat() : value;
    claims.set(name, mergedValue);
  }
  return Object.fromEntries(claims);
}

const reservedClaims = ['sub', 'exp', viewerClaim];

function parseClaim(entry: string): { readonly name: string; readonly value: unknown } {
  const equalsIndex = entry.indexOf('=');
  const name = equalsIndex === -1 ? '' : entry.slice(0, equalsIndex).trim();
  if (name === '') throw new InvalidViewerError(`write the claim ${JSON.stringify(entry)} as name=value`);
  if (reservedClaims.includes(name)) {
    throw new InvalidViewerError(`the token sets the claim ${name} itself: omit it`);
  }

  const valueText = entry.slice(equalsIndex + 1).trim();
  return { name, value: parseClaimValue(name, valueText) };
}

/**
 * Parses a value as JSON. Plain text is returned as a string. So is a number that would not keep its digits, such as a large id.
 */
function parseClaimValue(name: string, text: string): unknown {
  const value = parseJson(text);
  if (value === undefined) {
    const looksLikeJson = ['"', '[', '{'].includes(text.charAt(0));
    if (!looksLikeJson) return text;
    throw new InvalidViewerError(
      `the claim ${name} is not valid JSON: write a list as ["a","b"], or repeat it`,
    );
  }

  const changesAsNumber = typeof value === 'number' && String(value) !== text;
  return changesAsNumber ? text : (parseWithLongNumbersAsStrings(text) ?? value);
}

import { z } from 'zod';
import { OperatorError } from '../base/errors.js';
import { parseJson } from '../base/json.js';
import { maxSubjectLength } from './verify-token.js';
import { isVisitorSubject } from './visitors.js';

const texts = z.array(z.string()).readonly();

/** The identity that a development token stands for, as the developer has given it. A claim is `name=value`. */
export const viewerSchema = z.discriminatedUnion('kind', [
  z.object({ kind: z.enum(['unrestricted', 'visitor']) }),
  z.object({ kind: z.literal('user'), sub: z.string(), roles: texts, permissions: texts, claims: texts }),
]);

export type Viewer = z.output<typeof viewerSchema>;
export type User = Extract<Viewer, { kind: 'user' }>;

/** What a project has for a user. */
export interface ViewerChoices {
  readonly roles: readonly string[];
  readonly permissions: readonly string[];
}

/** The claim of a development token that has its viewer. */
export const viewerClaim = 'view_as';

export class InvalidViewerError extends OperatorError {
  override readonly name = 'InvalidViewerError';

  constructor(problem: string) {
    super('Cannot create this token', [problem]);
  }
}

/** A project without roles accepts any: rules can still read them as a claim. @throws InvalidViewerError */
export function checkUser({ sub, roles, permissions }: User, choices: ViewerChoices): void {
  if (sub.trim() === '' || sub.length > maxSubjectLength || isVisitorSubject(sub)) {
    throw new InvalidViewerError(
      `the subject needs 1 to ${maxSubjectLength} characters, and must not begin with visitor:`,
    );
  }
  if (choices.roles.length > 0) checkKnown('role', roles, choices.roles);
  checkKnown('permission', permissions, choices.permissions);
}

function checkKnown(kind: string, names: readonly string[], known: readonly string[]): void {
  const unknown = names.find((name) => !known.includes(name));
  if (unknown !== undefined)
    throw new InvalidViewerError(`unknown ${kind} ${JSON.stringify(unknown)}: use ${known.join(', ')}`);
}

/** Parses entries such as `tenant=acme`. A repeated name makes a list. @throws InvalidViewerError */
export function parseClaims(entries: readonly string[]): Readonly<Record<string, unknown>> {
  const claims = new Map<string, unknown>();
  for (const entry of entries) {
    const [, name, text = ''] = /^([^=]+)=(.*)$/s.exec(entry)?.map((part) => part.trim()) ?? [];
    if (!name) throw new InvalidViewerError(`write the claim ${JSON.stringify(entry)} as name=value`);
    if (['sub', 'exp', viewerClaim].includes(name))
      throw new InvalidViewerError(`the token sets the claim ${name} itself: omit it`);
    const value = parseValue(name, text);
    claims.set(name, claims.has(name) ? [claims.get(name), value].flat() : value);
  }
  return Object.fromEntries(claims);
}

/** JSON, or else a text. Digits that a number would change, such as those of a large id, stay a text. */
function parseValue(name: string, text: string): unknown {
  const value = parseJson(text);
  if (value === undefined && /^["[{]/.test(text))
    throw new InvalidViewerError(
      `the claim ${name} is not valid JSON: write a list as ["a","b"], or repeat it`,
    );
  return value === undefined || (typeof value === 'number' && String(value) !== text) ? text : value;
}

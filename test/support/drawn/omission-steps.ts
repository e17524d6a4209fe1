import { expect } from 'vitest';
import { listKeyFields, pickValues } from './api-values.js';
import { camelCase, getRows, listWriters, type Row, type Space, type User } from './declaration.js';
import { drawWrite, listSettableFields, type WriteScope } from './draw-writes.js';
import { listCodes, type Project } from './project.js';
import { readSpace } from './read-steps.js';
import { Sight } from './sight.js';
import { guardCauses, type Write } from './write-model.js';
import {
  callCode,
  drawAttemptUnderRules,
  inTransaction,
  leavesEnoughRows,
  type Attempt,
} from './write-steps.js';

/* Searches the model for requests that only an omission refuses: a missing permission, a missing claim, or a field without a `write` rule. */

const drawCount = 400;

const describeCase = (cause: string, kind: Write['kind']): string => `${kind}: ${cause}`;
const negatedClaimCause = 'a missing claim under not';

export const listOmissionCases = (): readonly string[] => [
  ...(['add', 'update', 'upsert', 'remove'] as const).map((kind) => describeCase('no permission', kind)),
  ...(['update', 'upsert', 'remove'] as const).map((kind) => describeCase('no read permission', kind)),
  describeCase('applied without read permission', 'add'),
  describeCase(guardCauses.privateField, 'update'),
  describeCase(guardCauses.hiddenField, 'update'),
  describeCase(guardCauses.givenPreset, 'add'),
  describeCase(guardCauses.givenPreset, 'update'),
  describeCase(guardCauses.storedPreset, 'update'),
  describeCase(negatedClaimCause, 'update'),
];

/** A user with the permissions of only some spaces reads each space. */
export async function readWithPartialPermissions(project: Project, user: User): Promise<void> {
  for (const space of project.declaration.spaces) {
    if (project.sightOf({ user }).canRead(space)) {
      await readSpace(project, user, space);
      continue;
    }
    const response = await project.post(user, `{ ${camelCase(space.name)} { totalCount } }`);
    expect([listCodes(response), response.data ?? null]).toEqual([['FORBIDDEN'], null]);
  }
}

interface Finding {
  readonly attempt: Attempt;
  readonly cause: string;
}

type Search = (project: Project, space: Space) => Finding | null;

function findOnlyCause(attempt: Attempt | null, causes: readonly string[]): Finding | null {
  const [cause = '', ...others] = attempt?.outcome.causes ?? [];
  return attempt !== null && others.length === 0 && causes.includes(cause) ? { attempt, cause } : null;
}

const withPartialPermissions: Search = (project, space) => {
  const sight = project.sightOf({ user: project.dice.oneOf(project.declaration.partialUsers) });
  const attempt = drawAttemptUnderRules({ project, sight, space });
  const isBlindAdd =
    !sight.canRead(space) && attempt?.way === 'single' && attempt.outcome.causes.length === 0;
  if (isBlindAdd) return { attempt, cause: 'applied without read permission' };
  return findOnlyCause(attempt, ['no permission', 'no read permission']);
};

function sendInAnyWay(scope: WriteScope, write: Write): Attempt {
  const { project, sight } = scope;
  if (project.dice.chance(0.5)) return inTransaction(scope, [write]);
  return callCode({ ...scope, sight: project.sightOf({ ...sight.actor, isCode: true }) }, 'makeWrites', [
    write,
  ]);
}

const drawWriter = (project: Project): Sight =>
  project.sightOf({ user: project.dice.oneOf(listWriters(project.declaration)) });

const withGuardedField: Search = (project, space) => {
  const { dice } = project;
  const guarded = listSettableFields(space).filter(
    ({ write, permission, read, preset }) =>
      write === undefined && (permission ?? read ?? preset) !== undefined,
  );
  if (guarded.length === 0) return null;
  const givenRow = dice.oneOf(getRows(project.data, space));
  const scope = { project, sight: drawWriter(project), space, givenField: dice.oneOf(guarded), givenRow };
  const write = drawWrite(scope, dice.pick(['add', 'update', 'update', 'upsert']));
  return findOnlyCause(sendInAnyWay(scope, write), Object.values(guardCauses));
};

/** An update that a rule refuses, but would allow with a tenant that no row has. */
const withoutNegatedClaim: Search = (project, space) => {
  const sight = drawWriter(project);
  const { user } = sight.actor;
  if ('org.tenant' in user.claims) return null;
  const row = project.dice.oneOf(getRows(project.data, space));
  const values: Row = { is_done: project.dice.chance(0.5) };
  const write: Write = { kind: 'update', space, key: pickValues(listKeyFields(space), row), values };
  const stranger = { ...user, claims: { ...user.claims, 'org.tenant': 'west' } };
  const strangerSight = new Sight(project.declaration, project.data, { user: stranger });
  if (inTransaction({ project, sight: strangerSight, space }, [write]).outcome.causes.length > 0) return null;
  const attempt = inTransaction({ project, sight, space }, [write]);
  return attempt.outcome.causes.length > 0 ? { attempt, cause: negatedClaimCause } : null;
};

/** Sends each case that the searches find, once in each way of writing. Resolves to these cases. */
export async function writeWithOmissions(project: Project): Promise<ReadonlySet<string>> {
  const exercised = new Set<string>();
  const sent = new Set<string>();
  for (const search of [withPartialPermissions, withGuardedField, withoutNegatedClaim]) {
    for (let number = 0; number < drawCount; number += 1) {
      const finding = search(project, project.dice.oneOf(project.declaration.spaces));
      const lastWrite = finding?.attempt.writes.at(-1);
      if (finding === null || lastWrite === undefined) continue;

      const { attempt, cause } = finding;
      const name = describeCase(cause, lastWrite.kind);
      const key = `${name}, ${attempt.way}`;
      if (sent.has(key) || !leavesEnoughRows(project, attempt.outcome.data)) continue;
      await project.expectData(await attempt.send());
      sent.add(key);
      exercised.add(name);
    }
  }
  return exercised;
}

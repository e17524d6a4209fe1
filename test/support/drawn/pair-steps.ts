import { expect } from 'vitest';
import { parseRow, pickValues } from './api-values.js';
import {
  camelCase,
  formatId,
  getRows,
  listWriters,
  nameRow,
  toMap,
  type Field,
  type Row,
  type Space,
} from './declaration.js';
import { drawWrite, type WriteScope } from './draw-writes.js';
import { expectNoErrors, listCodes, type Project } from './project.js';
import { listExercisedCases } from './rule-pairs.js';
import { getFieldAccess, type Sight } from './sight.js';
import {
  callCode,
  drawAttemptUnderRules,
  inTransaction,
  leavesEnoughRows,
  type Attempt,
} from './write-steps.js';

/* Searches the model for requests that exercise a pair of rules in a new way (rule-pairs.ts), and sends only these requests. */

/** Most drawn writes are refused by several rules, or repeat a case. */
const drawCount = 1_200;

interface Target {
  readonly space: Space;
  readonly field: Field;
}

/** Lists the fields that have several kinds of rules. */
function listTargets({ declaration }: Project): readonly Target[] {
  return declaration.spaces.flatMap((space) =>
    space.fields.filter((field) => countRules(field) > 1).map((field) => ({ space, field })),
  );
}

const countRules = ({ permission, read, write, update }: Field): number =>
  [permission, read, write, update].filter((rule) => rule !== undefined).length;

async function readField(
  project: Project,
  sight: Sight,
  { space, field, row }: Target & { readonly row: Row },
): Promise<void> {
  const query = `{ row: ${camelCase(nameRow(space.name))}(id: "${formatId(space, row)}") { ${camelCase(field.name)} } }`;
  const response = await project.post(sight.actor.user, query);
  const actual = response.data?.['row'] ?? null;
  if (!sight.canSelect(space, field)) {
    expect(listCodes(response)).toEqual(['FORBIDDEN']);
    expect(toMap(actual)[camelCase(field.name)] ?? null).toBeNull();
    return;
  }
  expectNoErrors(response);
  const shown = sight.show(space, row);
  expect(actual && parseRow([field], actual)).toEqual(shown && pickValues([field], shown));
}

/** Resolves to the cases that the reads have exercised. */
export async function readPairs(project: Project): Promise<ReadonlySet<string>> {
  const exercised = new Set<string>();
  for (const user of project.declaration.users) {
    const sight = project.sightOf({ user });
    for (const { space, field } of listTargets(project)) {
      // GraphQL refuses a field whose rule allows no row before the execution.
      if (sight.judge(space, getFieldAccess(field).rule, null) === false) continue;
      // A stored null looks like a hidden value.
      const rows = getRows(project.data, space).filter((row) => row[field.name] !== null);
      for (const row of rows) {
        const access = { sight, space, fields: [field], before: row, after: row };
        const cases = listExercisedCases({ ...access, operation: 'read' });
        if (cases.every((each) => exercised.has(each))) continue;
        await readField(project, sight, { space, field, row });
        for (const each of cases) exercised.add(each);
      }
    }
  }
  return exercised;
}

/** Adds a row that resembles a stored row. The rules allow most stored rows, but few rows with drawn values. */
function drawCopy(scope: WriteScope): Attempt {
  const { project, sight, space } = scope;
  const givenRow = project.dice.oneOf(getRows(project.data, space));
  const writes = [drawWrite({ ...scope, givenRow }, 'add')];
  if (project.dice.chance(0.5)) return inTransaction(scope, writes);
  return callCode(
    { ...scope, sight: project.sightOf({ ...sight.actor, isCode: true }) },
    'makeWrites',
    writes,
  );
}

/** Resolves to the cases that the writes have exercised. */
export async function writePairs(project: Project): Promise<ReadonlySet<string>> {
  const { dice, declaration } = project;
  // The more rules a field has, the more pairs a write can exercise.
  const targets = listTargets(project).flatMap((target) =>
    Array.from({ length: countRules(target.field) ** 2 }, () => target),
  );
  const exercised = new Set<string>();
  for (let number = 0; number < drawCount; number += 1) {
    const { space, field } = dice.oneOf(targets);
    const sight = project.sightOf({ user: dice.oneOf(listWriters(declaration)) });
    const scope = { project, sight, space, givenField: field };
    const attempt = dice.chance(0.5) ? drawCopy(scope) : drawAttemptUnderRules(scope);
    if (attempt === null || !leavesEnoughRows(project, attempt.outcome.data)) continue;

    const cases = attempt.outcome.decidingAccesses.flatMap(listExercisedCases);
    if (cases.every((each) => exercised.has(each))) continue;
    await project.expectData(await attempt.send());
    for (const each of cases) exercised.add(each);
  }
  return exercised;
}

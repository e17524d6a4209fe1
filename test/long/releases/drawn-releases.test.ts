import { BreakingChangeType, findBreakingChanges, printSchema, type GraphQLSchema } from 'graphql';
import { expect, test } from 'vitest';
import { commandFor, expectExit } from '../../support/backups.js';
import { withSettings } from '../../support/cluster.js';
import { declareRole, getSpace, listUniqueKeys, type Declaration } from '../../support/drawn/declaration.js';
import { drawDeclaration } from '../../support/drawn/draw-declaration.js';
import { drawNextRelease, takesServedName, type NextRelease } from '../../support/drawn/draw-next-release.js';
import { isAdded } from '../../support/drawn/draw-releases.js';
import { drawWrite, listSettableFields } from '../../support/drawn/draw-writes.js';
import { expectSameHistory, readHistory } from '../../support/drawn/history-steps.js';
import { expectIndexedReads, expectUniqueKeys, getBypassingSight } from '../../support/drawn/index-steps.js';
import { Project } from '../../support/drawn/project.js';
import {
  findReplacedNulls,
  findViolations,
  hasCondition,
  type ReplacedNulls,
  type Violation,
} from '../../support/drawn/release-model.js';
import { listSeeds, releaseSuite, usesDefaultSeeds } from '../../support/drawn/suites.js';
import { callCode, leavesEnoughRows } from '../../support/drawn/write-steps.js';

/* test/support/drawn/README.md describes the generator and the model. releases/random-releases adds writers, failovers and shards. */

const suffixes = ['a', 'b', 'c', 'd'];
const candidateCount = 60;
const exercisedCases = new Set<string>();

/** Custom code gets a decimal as a string, so the release needs a confirmation. */
function listConfirmations(before: Declaration, after: Declaration): readonly string[] {
  return after.spaces.flatMap(({ name, fields }) => {
    const integerNames = getSpace(before, name)
      .fields.filter(({ type }) => type === 'unsigned')
      .map((field) => field.name);
    const retyped = fields.filter(
      (field) =>
        field.type === 'decimal' &&
        integerNames.some((each) => [field.name, field.renamed_from].includes(each)),
    );
    return retyped.flatMap((field) => ['--confirm-type', `${name}.${field.name}`]);
  });
}

/** Resolves to the plan and the outcome that the command prints. */
async function runRelease(project: Project, declaration: Declaration, exitCode: number): Promise<string> {
  project.note(`release ${JSON.stringify(declareRole(declaration))}`);
  await project.cluster.reconfigure(withSettings(declareRole(declaration)));
  const confirmations = listConfirmations(project.declaration, declaration);
  return expectExit(commandFor(project.cluster, ['release', ...confirmations]), exitCode);
}

function readSection(output: string, title: string): readonly string[] {
  const section = output.split('\n\n').find((text) => text.startsWith(`${title}\n`)) ?? '';
  return section
    .split('\n')
    .slice(1)
    .map((line) => line.trim());
}

/** Returns the ids in the phrases of a message such as `rows 1, 2 and 3`. */
function readIds(message: string): readonly string[] {
  const phrases =
    message.match(/(?<=\b(?:of|in|but|do) rows? )[\w:-]+(?:(?:, | and )(?!\d+ more)[\w:-]+)*/g) ?? [];
  return phrases.flatMap((phrase) => phrase.split(/, | and /));
}

/** Each line is about one of the findings, and names only rows of that finding. */
function expectNamedRows(lines: readonly string[], findings: readonly Omit<Violation, 'kind'>[]): void {
  expect(lines).toHaveLength(findings.length);
  for (const { space, subject, ids } of findings) {
    const line =
      lines.find((each) => each.includes(`spaces.${space.name}.`) && each.includes(`: ${subject}`)) ?? '';
    const named = readIds(line);
    expect(ids, `${space.name}: ${subject}: ${line}`).toEqual(expect.arrayContaining([...named]));
    expect(named.length, line).toBeGreaterThanOrEqual(Math.min(ids.length, 2));
    const unnamedCount = Number(/ and (\d+) more/.exec(line)?.[1] ?? 0);
    // The message about a key has only its first groups.
    if (!subject.endsWith('unique')) expect(named.length + unnamedCount, line).toBe(ids.length);
  }
}

const countTakenNames = ({ declaration }: NextRelease): number =>
  declaration.spaces.flatMap(({ fields }) => fields.filter(takesServedName)).length;

function listRefusalCases(release: NextRelease): readonly string[] {
  const kinds = new Set<string>(findViolations(release).map(({ kind }) => kind));
  // Only draw-next-release.ts declares this key, whose rows begin to match when a later release changes the field of the condition.
  const hasChangedCondition = findViolations(release).some(({ subject }) => subject === 'amount is unique');
  if (hasChangedCondition) kinds.add('changed condition');
  if (countTakenNames(release) > 0) kinds.add('served name');
  return [...kinds].map((kind) => `refused for a ${kind}`);
}

async function expectRefusal(project: Project, release: NextRelease): Promise<void> {
  const schema = printSchema(await project.readSchema());
  const output = await runRelease(project, release.declaration, 1);
  const { aboutNames = [], aboutRows = [] } = Object.groupBy(readSection(output, 'In the way'), (line) =>
    line.includes('takes a name') ? 'aboutNames' : 'aboutRows',
  );
  expectNamedRows(aboutRows, findViolations(release));
  expect(aboutNames.length > 0).toBe(countTakenNames(release) > 0);
  await project.expectData(project.data);
  expect(printSchema(await project.readSchema())).toBe(schema);
  for (const name of listRefusalCases(release)) exercisedCases.add(name);
}

/** The plan omits the types that have gone with their fields. No type has given way, which would add a name that ends in `_`. */
function expectBreaks(output: string, before: GraphQLSchema, after: GraphQLSchema): void {
  const listed = readSection(output, 'Breaks in the GraphQL schema');
  const changes = findBreakingChanges(before, after).filter(
    ({ type }) => type !== BreakingChangeType.TYPE_REMOVED,
  );
  expect(listed.toSorted()).toEqual(changes.map(({ description }) => description).toSorted());
  expect(Object.keys(after.getTypeMap()).filter((name) => name.endsWith('_'))).toEqual([]);
  if (listed.length > 0) exercisedCases.add('a break');
}

function listErasedFields(before: Declaration, after: Declaration): readonly string[] {
  return before.spaces.flatMap(({ name, fields }) => {
    const kept = getSpace(after, name).fields.flatMap((field) => [field.name, field.renamed_from]);
    return fields.filter((field) => !kept.includes(field.name)).map((field) => `${name} ${field.name}`);
  });
}

function expectErasures(output: string, before: Declaration, after: Declaration): void {
  const erased = listErasedFields(before, after);
  const announced = [...output.matchAll(/(\w+) +erase the values of (\w+) +ERASES/g)];
  expect(announced.map(([, space, field]) => `${space} ${field}`).toSorted()).toEqual(erased.toSorted());
  if (erased.length > 0) exercisedCases.add('an erasure');
}

/** Names the structures over several fields in which a release has replaced nulls. `former` is the declaration before it. */
function listFilledStructures(
  former: Declaration,
  { space, field }: Omit<ReplacedNulls, 'ids'>,
): readonly string[] {
  const formerSpace = getSpace(former, space.name);
  const keys = listUniqueKeys(formerSpace).filter(({ fields }) => fields.includes(field.name));
  const structures = keys.map((key) => (hasCondition(key) ? 'a key with a condition' : 'a unique key'));
  const isInIndex = (formerSpace.indexes ?? []).flat().includes(field.name);
  return field.index === true
    ? []
    : [...structures, ...(isInIndex ? ['an index'] : [])].map((name) => `a default in ${name}`);
}

async function expectRelease(project: Project, release: NextRelease): Promise<void> {
  const before = { declaration: project.declaration, data: project.data };
  const formerSchema = await project.readSchema();
  const formerHistory = await readHistory(project);
  const output = await runRelease(project, release.declaration, 0);
  project.declaration = release.declaration;
  await project.expectData(release.data);
  if (expectSameHistory(formerHistory, await readHistory(project)) > 0) exercisedCases.add('a past version');

  const replaced = findReplacedNulls(before, release);
  expectNamedRows(
    readSection(output, 'Warnings').filter((line) => line.includes('in place of null')),
    replaced.map(({ space, field, ids }) => ({ space, ids, subject: `${field.name} gets its default` })),
  );
  expectErasures(output, before.declaration, release.declaration);
  expectBreaks(output, formerSchema, await project.readSchema());
  for (const space of release.declaration.spaces) {
    const changedIds = replaced.filter((each) => each.space === space).flatMap(({ ids }) => ids);
    await expectIndexedReads(project, space);
    await expectUniqueKeys(project, space, changedIds);
  }
  for (const name of replaced.flatMap((each) => listFilledStructures(before.declaration, each)))
    exercisedCases.add(name);
}

/** Gives the added fields of some rows values, which later releases must keep. */
async function writeRows(project: Project): Promise<void> {
  const { dice, declaration } = project;
  for (const space of declaration.spaces) {
    for (const givenField of dice.someOf(listSettableFields(space).filter(isAdded), 3, 3)) {
      const scope = { project, space, givenField, sight: getBypassingSight(project) };
      const attempt = callCode(scope, 'makeWritesBypassing', [
        drawWrite(scope, dice.pick(['add', 'update'])),
      ]);
      if (leavesEnoughRows(project, attempt.outcome.data)) await project.expectData(await attempt.send());
    }
  }
}

const countNew = (cases: readonly string[]) => cases.filter((name) => !exercisedCases.has(name)).length;

const chooseBest = (candidates: readonly NextRelease[], rate: (release: NextRelease) => number) =>
  candidates.toSorted((a, b) => rate(b) - rate(a))[0];

const rateRefusal = (release: NextRelease) => countNew(listRefusalCases(release));

/** Prefers a release that exercises a new case, and then one whose nullable fields let a later release do that. */
function rateRelease(before: NextRelease, release: NextRelease): number {
  const replaced = findReplacedNulls(before, release);
  const exercised = replaced.flatMap((each) => listFilledStructures(before.declaration, each));
  if (listErasedFields(before.declaration, release.declaration).length > 0) exercised.push('an erasure');
  const prepared = release.declaration.spaces.flatMap((space) =>
    space.fields
      .filter((field) => isAdded(field) && field.is_nullable === true)
      .flatMap((field) => listFilledStructures(release.declaration, { space, field })),
  );
  return 100 * countNew([...new Set(exercised)]) + 10 * countNew([...new Set(prepared)]) + countNew(prepared);
}

test.each(listSeeds(releaseSuite))(
  'releases do what their plans say, and indexes and keys agree with a scan: seed %i',
  async (seed) => {
    const project = await Project.start(seed, drawDeclaration(seed));
    for (const [round, suffix] of suffixes.entries()) {
      const { dice, declaration, data } = project;
      const candidates = dice.repeat(candidateCount, candidateCount, () =>
        drawNextRelease(dice, { declaration, data }, suffix),
      );
      const valid = candidates.filter((release) => listRefusalCases(release).length === 0);
      const invalid = candidates.filter((release) => !valid.includes(release));

      const refused = chooseBest(invalid, rateRefusal);
      if (refused !== undefined && round % 2 === 1) await expectRefusal(project, refused);
      const accepted = chooseBest(valid, (release) => rateRelease({ declaration, data }, release));
      if (accepted !== undefined) await expectRelease(project, accepted);
      await writeRows(project);
    }
  },
);

if (usesDefaultSeeds())
  test('the seeds have exercised each case', () => {
    expect([...exercisedCases].toSorted()).toEqual([
      'a break',
      'a default in a key with a condition',
      'a default in a unique key',
      'a default in an index',
      'a past version',
      'an erasure',
      'refused for a changed condition',
      'refused for a key with a condition',
      'refused for a reference',
      'refused for a served name',
      'refused for a unique key',
    ]);
  });

import { expect, test } from 'vitest';
import { holdEachPhase, withHeldRebuilds } from '../../../../tools/testkit/held-rebuild.js';
import { commandFor, expectExit } from '../../../support/backups.js';
import { withSettings } from '../../../support/cluster.js';
import {
  declareRole,
  getField,
  getSpace,
  type Declaration,
  type Space,
} from '../../../support/drawn/declaration.js';
import { drawDeclaration } from '../../../support/drawn/draw-declaration.js';
import { drawReleases, isAdded, type Release } from '../../../support/drawn/draw-releases.js';
import { node, Project } from '../../../support/drawn/project.js';
import { expectFound, readSpace } from '../../../support/drawn/read-steps.js';
import { listSeeds, suites } from '../../../support/drawn/suites.js';
import { writeOnce } from '../../../support/drawn/write-steps.js';
import { needs } from '../../../support/needs.js';

/* test/support/drawn/README.md describes the generator and the model. rules/lives kills the leader in each phase of a rebuild. */

const readSpaceId = ({ cluster }: Project, name: string) =>
  cluster.evaluate(node, 'return box.space[...].id', name);

/** Returns the names of the fields of each index, each followed by a space. */
const listIndexes = `local space, lists = box.space[...], {}
  for _, row in box.space._index:pairs(space.id) do
    local names = {}
    for i, part in ipairs(space.index[row.iid].parts) do names[i] = space:format()[part.fieldno].name end
    table.insert(lists, table.concat(names, ' ') .. ' ')
  end
  return lists`;

async function writeRows(
  project: Project,
  count: number,
  spaces = project.declaration.spaces,
): Promise<void> {
  for (let number = 0; number < count; number += 1) await writeOnce(project, { acceptedShare: 0.85, spaces });
}

async function runRelease({ cluster }: Project, declaration: Declaration): Promise<void> {
  await cluster.reconfigure((config) => {
    withSettings(declareRole(declaration))(config);
    withHeldRebuilds(cluster.directory)(config);
  });
  await expectExit(commandFor(cluster, ['release']), 0);
}

async function rebuildSpaces(project: Project, release: Release): Promise<void> {
  const { declaration, rebuiltSpaces, allowsWrites, convert } = release;
  const readIds = () => Promise.all(rebuiltSpaces.map((name) => readSpaceId(project, name)));
  const formerIds = await readIds();
  project.note(`release ${JSON.stringify(declareRole(declaration)['spaces'])}`);

  const rebuild = () => runRelease(project, declaration);
  const during = (phase: string) => {
    project.note(`the rebuild is in the phase "${phase}"`);
    return writeRows(
      project,
      8,
      rebuiltSpaces.map((name) => getSpace(project.declaration, name)),
    );
  };
  if (allowsWrites)
    await holdEachPhase(project.cluster, { rebuild, during, phases: ['created', 'copying', 'complete'] });
  else await rebuild();

  project.declaration = declaration;
  project.note(`the release has rebuilt ${rebuiltSpaces.join(', ')}`);
  await project.expectData(convert(project.data));
  for (const [index, id] of (await readIds()).entries()) expect(id).not.toBe(formerIds[index]);
}

/** Each declared index exists. Some are asked for the rows with a falsy value, and with the default, in their first field. */
async function expectIndexes(project: Project, space: Space): Promise<void> {
  const { dice, declaration, cluster } = project;
  const singles = space.fields
    .filter(({ index, unique }) => index === true || unique === true)
    .map(({ name }) => [name]);
  const declared = [...singles, ...(space.indexes ?? []), ...(space.unique ?? [])].map((names) =>
    names.map((name) => getField(space, name)),
  );
  const stored = await cluster.evaluate(node, listIndexes, space.name);
  const sight = project.sightOf({
    user: dice.oneOf(declaration.users),
    isCode: true,
    bypassed: declaration.spaces.map(({ name }) => name),
  });

  for (const fields of declared) {
    const storedNames = fields.map((field) => field.renamed_from ?? field.name);
    expect(stored).toContainEqual(expect.stringMatching(`^${storedNames.join(' ')} `));
  }
  // Rows can lack an added field, so that the index depends on the defaults which the rebuild has stored.
  const withAdded = declared.filter(([first]) => first !== undefined && isAdded(first));
  for (const [first] of [...withAdded, ...dice.someOf(declared, 2, 2)]) {
    if (first === undefined || first.domain.operators.length === 0) continue;
    const values = new Set([
      first.domain.values[0] ?? null,
      first.default ?? dice.oneOf(first.domain.values),
    ]);
    for (const value of values)
      await expectFound(project, sight, { space, filter: { [first.name]: { eq: value } } });
  }
}

test.each(listSeeds(suites.rebuilds))(
  'rebuilds keep the values, rules and constraints of drawn spaces: seed %i',
  needs('Tarantool 3'),
  async (seed) => {
    const first = drawDeclaration(seed);
    const project = await Project.start(seed, first);

    for (const release of drawReleases(seed, first)) {
      await rebuildSpaces(project, release);
      const spaces = release.rebuiltSpaces.map((name) => getSpace(project.declaration, name));
      for (const space of spaces) await expectIndexes(project, space);
      await writeRows(project, 5 * spaces.length, spaces);
    }

    project.note('restart');
    await project.cluster.kill(node);
    await project.cluster.restart(node);
    await project.expectData(project.data);
    const { users, spaces } = project.declaration;
    for (const space of spaces) await readSpace(project, project.dice.oneOf(users), space);
    for (let number = 0; number < 20; number += 1) await writeOnce(project);
  },
);

import { expect, test } from 'vitest';
import { drawDeclaration } from '../../support/drawn/draw-declaration.js';
import { countSelection } from '../../support/drawn/filter-steps.js';
import { Project } from '../../support/drawn/project.js';
import { listSeeds, suites } from '../../support/drawn/suites.js';
import { runEach, runJob } from '../../support/drawn/task-steps.js';

/* test/support/drawn/README.md describes the generator and the model. */

const roundCount = 20;

test.each(listSeeds(suites.bulkActions))(
  'a bulk action sees and writes only what its caller may: seed %i',
  async (seed) => {
    const project = await Project.start(seed, drawDeclaration(seed));
    const { dice, declaration } = project;
    const schema = await project.readSchema();

    for (let round = 0; round < roundCount; round += 1) {
      await countSelection(project, schema, {
        user: dice.oneOf(declaration.users),
        space: dice.oneOf(declaration.spaces),
      });
      await runEach(project, 'AsCaller', dice.oneOf(declaration.spaces));
      await runEach(project, 'Bypassing', dice.oneOf(declaration.spaces));
      await runJob(project);
    }
    // A product that refuses everything, or nothing, must not equal the model.
    const kinds = [...project.tally.keys()].join('\n');
    for (const kind of [
      /^AsCaller.*done/m,
      /^Bypassing.*done/m,
      /forbidden/,
      /^job.*applied/m,
      /^undefined at .*(and|or)\./m,
    ])
      expect(kinds).toMatch(kind);
  },
);

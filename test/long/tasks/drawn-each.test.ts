import { expect, test } from 'vitest';
import { getSpace } from '../../support/drawn/declaration.js';
import { drawDeclaration } from '../../support/drawn/draw-declaration.js';
import { Project } from '../../support/drawn/project.js';
import { listSeeds, suites } from '../../support/drawn/suites.js';
import { runEach } from '../../support/drawn/task-steps.js';

/* test/support/drawn/README.md describes the generator and the model. each-filters.test.ts has writers beside a task. */

const roundCount = 4;

test.each(listSeeds(suites.each))(
  'a task with each writes every selected row once: seed %i',
  async (seed) => {
    const project = await Project.start(seed, drawDeclaration(seed, suites.each));
    const { dice, declaration } = project;
    const largeSpace = getSpace(declaration, 'notes');

    for (let round = 0; round < roundCount; round += 1) {
      await runEach(project, dice.pick(['AsTask', 'Untouched']), largeSpace);
      await runEach(project, 'AsCaller', largeSpace);
      for (const variant of ['AsTask', 'Untouched', 'AsTask'] as const)
        await runEach(project, variant, dice.oneOf(declaration.spaces.slice(0, -1)));
    }
    // A product that writes nothing must not equal the model.
    const kinds = [...project.tally.keys()].join('\n');
    for (const kind of [/notes.*done/, /^AsTask.*done/m, /^Untouched.*done/m]) expect(kinds).toMatch(kind);
  },
);

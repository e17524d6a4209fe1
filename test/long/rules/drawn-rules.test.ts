import { expect, test } from 'vitest';
import { drawDeclaration } from '../../support/drawn/draw-declaration.js';
import { Project } from '../../support/drawn/project.js';
import { readOnce, readSpace } from '../../support/drawn/read-steps.js';
import { listSeeds, suites } from '../../support/drawn/suites.js';
import { writeOnce } from '../../support/drawn/write-steps.js';

/* test/support/drawn/README.md describes the generator and the model. */

const writeCount = 150;

test.each(listSeeds(suites.rules))(
  'each user reads and writes what the drawn rules allow: seed %i',
  async (seed) => {
    const project = await Project.start(seed, drawDeclaration(seed));
    const { users, spaces } = project.declaration;
    for (const user of users) for (const space of spaces) await readSpace(project, user, space);

    for (let number = 0; number < writeCount; number += 1) {
      await writeOnce(project);
      if (number % 4 === 0) await readOnce(project);
    }
    // A product that refuses everything, or nothing, must not equal the model.
    const kinds = [...project.tally.keys()];
    expect(kinds.filter((kind) => kind.includes('applied')).length).toBeGreaterThan(10);
    expect(kinds.filter((kind) => kind.includes('rule')).length).toBeGreaterThan(10);
  },
);

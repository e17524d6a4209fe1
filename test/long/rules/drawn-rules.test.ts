import { expect, test } from 'vitest';
import { drawDeclaration } from '../../support/drawn/draw-declaration.js';
import { listIndirectCases, writeIndirectly } from '../../support/drawn/indirect-steps.js';
import {
  listOmissionCases,
  readWithPartialPermissions,
  writeWithOmissions,
} from '../../support/drawn/omission-steps.js';
import { readPairs, writePairs } from '../../support/drawn/pair-steps.js';
import { Project } from '../../support/drawn/project.js';
import { readOnce, readSpace } from '../../support/drawn/read-steps.js';
import { listRulePairCases } from '../../support/drawn/rule-pairs.js';
import { listSeeds, suites, usesDefaultSeeds } from '../../support/drawn/suites.js';
import { writeOnce } from '../../support/drawn/write-steps.js';

/* test/support/drawn/README.md describes the generator and the model. */

const writeCount = 150;
/** Of applied writes, and of refusals by rules. Another seed can draw rules that allow few writes. */
const minKindCount = usesDefaultSeeds() ? 10 : 5;

/** The cases that the seeds have exercised so far. */
const exercised = new Set<string>();

test.each(listSeeds(suites.rules))(
  'each user reads and writes what the drawn rules allow: seed %i',
  async (seed) => {
    const project = await Project.start(seed, drawDeclaration(seed, suites.rules));
    const { users, partialUsers, spaces } = project.declaration;
    for (const user of users) for (const space of spaces) await readSpace(project, user, space);
    for (const user of partialUsers) await readWithPartialPermissions(project, user);
    for (const each of await readPairs(project)) exercised.add(each);
    for (const each of await writeIndirectly(project)) exercised.add(each);
    for (const each of await writePairs(project)) exercised.add(each);
    for (const each of await writeWithOmissions(project)) exercised.add(each);

    for (let number = 0; number < writeCount; number += 1) {
      await writeOnce(project);
      if (number % 4 === 0) await readOnce(project);
    }
    // The draws must include accepted and refused writes. Otherwise a product that refuses everything, or nothing, would pass.
    const kinds = [...project.tally.keys()].filter((kind) => !exercised.has(kind));
    expect(kinds.filter((kind) => kind.includes('applied')).length).toBeGreaterThan(minKindCount);
    expect(kinds.filter((kind) => kind.includes('rule')).length).toBeGreaterThan(minKindCount);
  },
);

if (usesDefaultSeeds()) {
  test('the seeds have exercised each pair of kinds of rules, with each of the two rules refusing alone', () => {
    expect(listRulePairCases().filter((each) => !exercised.has(each))).toEqual([]);
  });

  test('the seeds have exercised each refusal by an omission', () => {
    expect(listOmissionCases().filter((each) => !exercised.has(each))).toEqual([]);
  });

  test('the seeds have exercised each indirect cause of an outcome', () => {
    expect(listIndirectCases().filter((each) => !exercised.has(each))).toEqual([]);
  });
}

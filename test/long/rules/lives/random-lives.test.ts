import { expect, onTestFailed, onTestFinished, test } from 'vitest';
import { rebuildPhases } from '../../../../tools/testkit/held-rebuild.js';
import { scaleCases } from '../../../support/full-size.js';
import { backUp, restore } from './backup-steps.js';
import { runCardRound } from './cards/card-round.js';
import {
  addProject,
  addTask,
  changeProject,
  importTasks,
  removeTask,
  updateTask,
  type Step,
} from './client-steps.js';
import { Comparison } from './comparison.js';
import { Life } from './life.js';
import { releaseWithKills } from './rebuild-step.js';
import { release } from './release-step.js';
import { runReportRound } from './reports/report-round.js';
import { undo } from './undo-step.js';

/*
 * Runs the random life of a project on real nodes, and compares all that each user can read with a model after every step.
 * After each step, cards/ also writes to two spaces with random constraints, which share the releases and restores.
 * So does reports/, to a space with `expires` and a task with `on`.
 * On Tarantool 3, each release rebuilds the tasks, and one release loses its leader in each phase of that.
 * LIVES=100-160 runs other seeds.
 */

/** A life takes minutes. An even seed has three nodes, and an odd seed has one. */
const fixedSeeds = [1, 2];
const stepsPerLife = scaleCases(72);

/** Each with its weight. */
const steps: readonly (readonly [Step, number])[] = [
  [addProject, 8],
  [changeProject, 5],
  [addTask, 10],
  [updateTask, 4],
  [removeTask, 5],
  [importTasks, 3],
  [release, 7],
  [undo, 4],
  [backUp, 1],
  [restore, 2],
];
const weightedSteps = steps.flatMap(([step, weight]) => Array.from({ length: weight }, () => step));
/** So that the later steps have rows. */
const opening = [addProject, addProject, addProject, addTask, addTask, addTask, addTask, backUp];

function chooseStep(life: Life): Step {
  if (life.canRebuild && life.killedPhases.length === 0) return releaseWithKills;
  return life.pick(weightedSteps) ?? addProject;
}

function listSeeds(range: string | undefined): readonly number[] {
  if (range === undefined) return fixedSeeds;
  const [first = 0, last = first] = range.split('-').map(Number);
  return Array.from({ length: last - first + 1 }, (_, at) => first + at);
}

test.each(listSeeds(process.env['LIVES']))(
  'in the life with the seed %i, each user sees what the model says',
  async (seed) => {
    const story: string[] = [];
    onTestFailed(() => void process.stderr.write(`The life with the seed ${seed}:\n${story.join('\n')}\n`));
    const life = await Life.start(seed, seed % 2 === 0 ? ['a1', 'a2', 'a3'] : ['a1']);
    onTestFinished(() => life.stop());
    const comparison = new Comparison(life);

    for (let number = 0; number < stepsPerLife; number += 1) {
      const step = opening[number] ?? chooseStep(life);
      story.push(await step(life));
      await Promise.all([comparison.run(), runCardRound(life, story), runReportRound(life, story)]);
      await life.updatePermissions();
    }

    // The first backup is the one from which the declaration has moved furthest.
    life.backups.splice(1);
    story.push(await restore(life));
    await Promise.all([comparison.run(), runCardRound(life, story), runReportRound(life, story)]);

    // A product that refuses everything would equal the model too.
    const refused = story.filter((line) => line.startsWith('refused'));
    expect(refused.length).toBeLessThan(0.7 * stepsPerLife);
    expect(life.killedPhases).toEqual(life.isTarantool3 ? rebuildPhases : []);
  },
);

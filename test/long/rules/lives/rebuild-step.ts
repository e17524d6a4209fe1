import { expect } from 'vitest';
import { holdEachPhase, type RebuildPhase } from '../../../../tools/testkit/held-rebuild.js';
import { waitForLinks } from '../../../support/replication.js';
import { addTask, updateTask, type Step } from './client-steps.js';
import { moveIndex } from './design.js';

/** Releases an index, and kills the leader in each phase of its rebuild. Each new leader gets writes. */
export const releaseWithKills: Step = async (life) => {
  const { cluster } = life;
  const story = ['release with kills'];
  const formerId = await life.readTaskSpaceId();

  async function rebuild(): Promise<void> {
    moveIndex(life.design);
    await life.saveDesign(life.design);
    const { isOk, output } = await life.run(['release']);
    expect(isOk, output).toBe(true);
  }

  async function killLeader(phase: RebuildPhase, leader: string): Promise<void> {
    await cluster.kill(leader);
    await cluster.restart(leader);
    await cluster.waitForLeader();
    await waitForLinks(cluster);
    life.killedPhases.push(phase);
    story.push(`${leader} is killed in the phase "${phase}"`, await addTask(life), await updateTask(life));
  }

  await holdEachPhase(cluster, { rebuild, during: killLeader });
  expect(await life.readTaskSpaceId()).not.toBe(formerId);
  return story.join('\n');
};

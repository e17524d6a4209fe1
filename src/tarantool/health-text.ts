import type { Resignation, ResignationObstacle, SicknessReason } from './node-health.js';

/* The words for the health of a node in logs and in the output of commands. */

const reasons: Readonly<Record<SicknessReason, string>> = {
  'slow-disk': 'a slow disk',
  starved: 'too little CPU time',
};

const obstacles: Readonly<Record<ResignationObstacle, string>> = {
  'no-healthy-majority': 'the other healthy nodes are no majority',
  'asynchronous-writes': 'another program has an asynchronous write in flight',
  cooldown: 'the previous leader has just resigned too',
};

/** Completes "The node has …". */
export const describeSicknessReason = (reason: SicknessReason): string => reasons[reason];

/** Completes "The leader does not resign: …". */
export const describeObstacle = (obstacle: ResignationObstacle): string => obstacles[obstacle];

export const describeResignation = ({ leader, reason }: Pick<Resignation, 'leader' | 'reason'>): string =>
  `${leader} resigned because of ${reasons[reason]}`;

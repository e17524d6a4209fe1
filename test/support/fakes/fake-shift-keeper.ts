import type { ShiftKeeper } from '../../../src/replicaset/shift-keeper.js';

/** A leader that gives each shift at once, and lets no gateway keep it. */
export const grantAtOnce: ShiftKeeper = async () => ({ mayKeep: false });

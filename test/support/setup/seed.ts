import { configureGlobal } from 'fast-check';

/** Of all generated cases. Fixed, so that a run can be repeated; `SEED` chooses another. */
export const seed = Number(process.env['SEED'] ?? 20_261_225);
if (!Number.isSafeInteger(seed)) throw new Error('SEED must be an integer');

// Vitest loads this file before each test file.
configureGlobal({ seed });

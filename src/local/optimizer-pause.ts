import { setFlagsFromString } from 'node:v8';

/**
 * Runs `work` while V8 optimizes no further functions; optimized functions stay so. Parsing a project and building its schema make
 * hundreds of functions hot for a moment, and optimizing them takes about as much CPU time as the work itself. Calls must not overlap.
 */
export async function runWithoutOptimizer<Result>(work: () => Promise<Result>): Promise<Result> {
  setFlagsFromString('--no-opt');
  try {
    return await work();
  } finally {
    setFlagsFromString('--opt');
  }
}

import { setFlagsFromString } from 'node:v8';

/** The bytes of bytecode that a function runs before V8 considers optimizing it. The default is 67,584. */
const interruptBudget = 12_000;

/**
 * Makes V8 optimize the functions that run once or twice for each request after hundreds of requests, not after thousands.
 * Call it once the schema is built. Versions after Node.js 20 lack the flag.
 */
export function optimizeEarly(): void {
  if (process.versions.node.startsWith('20.')) setFlagsFromString(`--interrupt-budget=${interruptBudget}`);
}

import { appendFileSync } from 'node:fs';
import type { Reporter, TestModule, Vitest } from 'vitest/node';
import type { Need } from '../../../tools/gate/needs.js';
import { describeSkips, type FileResult } from '../../../tools/gate/test-results.js';

declare module 'vitest' {
  interface TaskMeta {
    /** Why `needs` has skipped the test. */
    missingNeeds?: readonly Need[];
  }
}

/** Ends a run of Vitest with what it has skipped and why. For the gate, it also appends each file's result to `resultsPath`. */
export class SkipReporter implements Reporter {
  readonly #resultsPath: string | undefined;
  #selectsByTag = false;

  constructor(resultsPath: string | undefined) {
    this.#resultsPath = resultsPath;
  }

  onInit({ config }: Vitest): void {
    this.#selectsByTag = config.tagsFilter !== undefined;
  }

  onTestRunEnd(modules: readonly TestModule[]): void {
    const results = modules.map((module) => this.#toResult(module));
    const tests = results.flatMap((result) => result.tests.map((test) => ({ file: result.file, ...test })));
    const skips = tests.filter(({ missingNeeds }) => missingNeeds.length > 0);
    for (const line of describeSkips(skips)) process.stdout.write(`${line}\n`);

    if (this.#resultsPath === undefined) return;
    for (const result of results) appendFileSync(this.#resultsPath, `${JSON.stringify(result)}\n`);
  }

  #toResult(module: TestModule): FileResult {
    // Vitest reports a test that was not selected as skipped.
    const selected = [...module.children.allTests()].filter(
      ({ tags }) => !this.#selectsByTag || tags.includes('tarantool-2'),
    );
    return {
      file: module.relativeModuleId,
      durationMs: module.diagnostic().duration,
      tests: selected.map((test) => ({
        name: test.fullName,
        isSkipped: test.result().state === 'skipped',
        missingNeeds: [...(test.meta().missingNeeds ?? [])],
      })),
    };
  }
}

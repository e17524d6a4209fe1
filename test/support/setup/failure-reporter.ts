import { mkdir, rm, writeFile } from 'node:fs/promises';
import { join, relative } from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import type { SerializedError } from 'vitest';
import type { Reporter, TestModule } from 'vitest/node';
import { getFailureFolder } from './failure-folder.js';

/** Writes the errors of each failed file beside the logs of its nodes, as soon as the file has ended. */
export class FailureReporter implements Reporter {
  readonly #folders: string[] = [];

  async onTestModuleQueued({ moduleId }: TestModule): Promise<void> {
    await rm(getFailureFolder(moduleId), { recursive: true, force: true });
  }

  async onTestModuleEnd(module: TestModule): Promise<void> {
    const folder = getFailureFolder(module.moduleId);
    if (module.ok()) {
      await rm(folder, { recursive: true, force: true });
      return;
    }
    this.#folders.push(folder);
    await mkdir(folder, { recursive: true });
    await writeFile(join(folder, 'errors.txt'), stripVTControlCharacters(describeFailures(module)));
  }

  onTestRunEnd(): void {
    for (const folder of this.#folders.splice(0))
      process.stdout.write(`Errors and logs are in ${relative(process.cwd(), folder)}\n`);
  }
}

/** The errors of a file or a suite are those of its hooks. */
function describeFailures(module: TestModule): string {
  const suites = [...module.children.allSuites()];
  const tests = [...module.children.allTests()];
  const parts = [
    { name: module.relativeModuleId, errors: module.errors() },
    ...suites.map((suite) => ({ name: suite.fullName, errors: suite.errors() })),
    ...tests.map((test) => ({ name: test.fullName, errors: test.result().errors ?? [] })),
  ];
  const failures = parts.flatMap(({ name, errors }) =>
    errors.map((error) => `${name}\n${describeError(error)}\n`),
  );
  return failures.join('\n');
}

function describeError({ message, stack, diff, cause }: SerializedError): string {
  const lines = [stack ?? message];
  if (typeof diff === 'string') lines.push(diff);
  if (cause !== undefined && cause !== null) lines.push(`Caused by ${describeError(cause)}`);
  return lines.join('\n');
}

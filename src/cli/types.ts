import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { OperatorError } from '../base/errors.js';
import { operationsFolderOf } from '../extensions/load.js';
import { writeSpaceTypes } from '../extensions/space-types.js';
import { printWarnings, readCommandConfiguration } from './command-configuration.js';
import { environmentFileOf, type Arguments } from './command.js';

/** `employee-gateway types`. Resolves to the exit code. */
export async function types(args: Arguments): Promise<number> {
  const configuration = await readCommandConfiguration(environmentFileOf(args));
  printWarnings(configuration);
  const folder = operationsFolderOf(configuration.cluster);
  if (!existsSync(folder))
    throw new OperatorError(`There is no folder ${folder}`, [
      'create it: the types are for the operations in it',
    ]);
  await writeSpaceTypes(configuration.cluster);
  process.stdout.write(`${join(folder, 'spaces.d.ts')} matches config.yaml\n`);
  return 0;
}

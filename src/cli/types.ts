import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { OperatorError } from '../base/errors.js';
import { getOperationsFolder } from '../extensions/load.js';
import { writeSpaceTypes } from '../extensions/space-types.js';
import type { CommandArguments } from './command-arguments.js';
import { printWarnings, readCommandConfiguration } from './command-configuration.js';
import { exitCodes } from './exit-codes.js';

/** `employee-gateway types`: writes the TypeScript types of the spaces in config.yaml, for the project's custom operations. */
export async function runTypesCommand(args: CommandArguments): Promise<number> {
  const configuration = await readCommandConfiguration(args.environmentFile);
  printWarnings(configuration);

  const folder = getOperationsFolder(configuration.cluster);
  if (!existsSync(folder))
    throw new OperatorError(`There is no folder ${folder}`, [
      'create it: the types are for the operations in it',
    ]);

  await writeSpaceTypes(configuration.cluster);
  process.stdout.write(`${join(folder, 'spaces.d.ts')} matches config.yaml\n`);
  return exitCodes.success;
}

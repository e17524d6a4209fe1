import type { RestoreChoices } from '../../admin/backup/restore-nodes.js';
import { ConfigError } from '../../base/errors.js';
import type { CommandArguments } from '../command-arguments.js';
import { parseMoment } from './moment-options.js';
import { defaultIdGap } from './restore-options.js';

/** A thousand restores with this gap use a ninth of the 2^53 possible ids. */
const maxIdGap = 1e12;

/** @throws ConfigError */
export function parseRestoreChoices(args: CommandArguments): RestoreChoices {
  const consent = {
    hide: args.getValues('--hide'),
    erase: args.getValues('--erase'),
    ignoresObstacles: args.has('--ignore-obstacles'),
  };
  return { consent, idGap: parseIdGap(args.getValue('--id-gap')), moment: parseMoment(args) };
}

function parseIdGap(text: string | undefined): number {
  if (text === undefined) return defaultIdGap;
  if (/^\d+$/.test(text) && Number(text) <= maxIdGap) return Number(text);
  throw new ConfigError(`Invalid --id-gap ${JSON.stringify(text)}`, [
    `use a whole number from 0 to ${maxIdGap}`,
  ]);
}

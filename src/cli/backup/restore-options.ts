import { ConfigError } from '../../base/errors.js';
import type { RestoreChoices } from '../../admin/backup/restore-nodes.js';
import { type Arguments, valueOf } from '../command.js';

/** More rows than most spaces get between two backups, and small enough for clients that keep ids in 32 bits. */
const defaultIdGap = 1_000_000;
/** A thousand restores with this gap use a ninth of all ids. */
const maxIdGap = 1e12;

/** The options of `restore` and `start --from`. */
export const restoreOptions = {
  '--hide': [
    'Allow config.yaml to hide the space or space.field of the backup that follows. Repeatable',
    'a space, or space.field',
  ],
  '--erase': [
    'Allow `removed` to erase the space.field of the backup that follows. Repeatable',
    'space.field',
  ],
  '--ignore-obstacles': 'Restore although the rows do not fit config.yaml. Such a space may not be served',
  '--id-gap': [
    `Skip as many generated ids as follows, instead of ${defaultIdGap}. The same on each host`,
    'a number',
  ],
} as const;

/** @throws ConfigError */
export function parseRestoreChoices(args: Arguments): RestoreChoices {
  const listValues = (option: string): readonly string[] =>
    args.values.filter(([name]) => name === option).map(([, value]) => value);
  const consent = {
    hide: listValues('--hide'),
    erase: listValues('--erase'),
    ignoresObstacles: args.options.includes('--ignore-obstacles'),
  };
  return { consent, idGap: parseIdGap(valueOf(args, '--id-gap')) };
}

function parseIdGap(text: string | undefined): number {
  if (text === undefined) return defaultIdGap;
  if (/^\d+$/.test(text) && Number(text) <= maxIdGap) return Number(text);
  throw new ConfigError(`Invalid --id-gap ${JSON.stringify(text)}`, [
    `use a whole number from 0 to ${maxIdGap}`,
  ]);
}

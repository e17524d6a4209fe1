import type { OptionDefinitions } from '../command.js';

/**
 * After a restore, generated ids skip this many numbers, so that ids given out since the backup are not used again. The default is
 * more rows than most spaces get between two backups, and small enough for clients that keep ids in 32 bits.
 */
export const defaultIdGap = 1_000_000;

/** The options that choose a state of an archive. */
export const momentOptions: OptionDefinitions = {
  '--at': {
    placeholder: 'time',
    description:
      'For an archive: the state at this time, such as 2026-01-31T12:00Z, or at an age such as 15m',
    default: 'the newest state',
  },
  '--before': {
    placeholder: 'transaction',
    description: 'For an archive: the state before this transaction, by the id that history shows',
  },
  '--position': {
    placeholder: 'position',
    description: 'For an archive: the state that restore has printed on another host',
  },
};

/** The options of `restore` and `start --from`. */
export const restoreOptions: OptionDefinitions = {
  ...momentOptions,
  '--hide': {
    placeholder: 'space[.field]',
    description: 'Allow config.yaml to hide this space or field of the backup. Repeatable',
  },
  '--erase': {
    placeholder: 'space[.field]',
    description: 'Allow config.yaml to erase this space or field of the backup. Repeatable',
  },
  '--ignore-obstacles': {
    description:
      'Restore even if the rows of a space do not fit config.yaml. That space may then be unavailable',
  },
  '--id-gap': {
    placeholder: 'count',
    description: 'Skip this many generated ids. Must be the same on each host',
    default: defaultIdGap,
  },
};

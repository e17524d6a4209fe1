import type { OptionDefinitions } from '../command.js';

/** Long enough to notice a mistake that was made before a weekend or a holiday. */
export const defaultKeepDays = 7;

export const archiveOptions: OptionDefinitions = {
  '--keep': {
    placeholder: 'duration',
    description: 'How far back you can restore, such as 12h or 30d',
    default: `${defaultKeepDays}d`,
  },
  '--retire': {
    description:
      'Tell the nodes that the cluster has no archive any more, which ends the alert. Removes no files',
  },
};

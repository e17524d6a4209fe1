import { camelCaseToWords, type SpaceDescription } from '../../spaces.js';

/** Says that the read of a row by its id has found nothing. The text is the same for a hidden row as for a missing row. */
export const describeMissingRow = ({ one, omitsHidden }: SpaceDescription): string =>
  `This ${camelCaseToWords(one)} does not exist${omitsHidden ? ', or is hidden from you' : ''}.`;

import { BadInputError } from '../../base/errors.js';
import { loadTimeZoneOffsets } from '../../records/values/periods.js';
import { parseColumnMapping } from './column-mapping.js';
import { nullMarkerSeparator } from './null-markers.js';
import { readChoices, type ReadChoice, type FileReadOptions } from './row-file.js';

export const readOptionNames = [
  'encoding',
  'delimiter',
  'escapes',
  'null',
  'decimal',
  'dates',
  'century',
  'timezone',
  'ignore',
  'columns',
  'header',
  'sheet',
  'percent',
  'controls',
] as const satisfies readonly (keyof FileReadOptions)[];

/** The options whose uses add up, each with the separator that joins the values of its uses. */
export const repeatableOptions: ReadonlyMap<string, string> = new Map([
  ['ignore', ','],
  ['columns', ','],
  ['null', nullMarkerSeparator],
]);

/**
 * Parses the options that say how an imported file is read. `getOption` returns the value of a flag or a query parameter.
 * @throws BadInputError
 */
export function parseReadOptions(
  getOption: (name: keyof FileReadOptions) => string | null | undefined,
): FileReadOptions {
  /** Returns undefined if the option is missing or empty. */
  function parseChoice<Name extends keyof typeof readChoices>(name: Name): ReadChoice<Name> | undefined {
    const text = getOption(name)?.toLowerCase();
    const choices: readonly ReadChoice<Name>[] = readChoices[name];
    const choice = choices.find((candidate) => candidate === text);
    if (text && !choice) throw new BadInputError(name, `must be one of ${choices.join(', ')}`);
    return choice;
  }

  const timezone = getOption('timezone') || undefined;
  const isUnknownZone = timezone !== undefined && loadTimeZoneOffsets(timezone) === null;
  if (isUnknownZone)
    throw new BadInputError(
      'timezone',
      'must be UTC, a name such as Europe/Berlin, or an offset such as +05:30',
    );

  const columnsText = getOption('columns');
  const columns = columnsText ? columnsText.split(',') : undefined;
  // An invalid mapping is refused before the file is read.
  parseColumnMapping(columns);

  // An option that is not given must be undefined, so that the digest of an import stays the same when an option is added.
  return {
    encoding: parseChoice('encoding'),
    delimiter: parseChoice('delimiter'),
    escapes: parseChoice('escapes'),
    // Unlike in the other options, the empty string is a value here: it says that only an empty cell stands for null.
    null: getOption('null') ?? undefined,
    decimal: parseChoice('decimal'),
    dates: parseChoice('dates'),
    century: parseChoice('century'),
    timezone,
    ignore: splitAtCommas(getOption('ignore') ?? ''),
    columns,
    header: /^[1-9]\d*$/.test(getOption('header') ?? '')
      ? Number(getOption('header'))
      : parseChoice('header'),
    sheet: getOption('sheet') || undefined,
    percent: parseChoice('percent'),
    controls: parseChoice('controls'),
  };
}

const splitAtCommas = (list: string): readonly string[] => list.split(',').filter((item) => item !== '');

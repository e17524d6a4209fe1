import { BadInputError } from '../../base/errors.js';
import { findTimeZoneOffsets } from '../../records/values/zone-offsets.js';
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
  'apostrophes',
  'bounds',
  'totals',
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
  const choose = <Name extends keyof typeof readChoices>(name: Name) =>
    parseChoice<ReadChoice<Name>>(name, getOption(name), readChoices[name]);

  const timezone = getOption('timezone') || undefined;
  const isUnknownZone = timezone !== undefined && findTimeZoneOffsets(timezone) === null;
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
    encoding: parseEncoding(getOption('encoding')),
    delimiter: choose('delimiter'),
    escapes: choose('escapes'),
    // Unlike in the other options, the empty string is a value here: it says that only an empty cell stands for null.
    null: getOption('null') ?? undefined,
    decimal: choose('decimal'),
    dates: choose('dates'),
    century: choose('century'),
    timezone,
    ignore: splitAtCommas(getOption('ignore') ?? ''),
    columns,
    header: /^[1-9]\d*$/.test(getOption('header') ?? '') ? Number(getOption('header')) : choose('header'),
    sheet: getOption('sheet') || undefined,
    percent: choose('percent'),
    controls: choose('controls'),
    apostrophes: choose('apostrophes'),
    bounds: choose('bounds'),
    totals: choose('totals'),
  };
}

/** Returns undefined if the option is missing or empty. @throws BadInputError */
function parseEncoding(name: string | null | undefined): string | undefined {
  try {
    return name ? new TextDecoder(name).encoding : undefined;
  } catch {
    throw new BadInputError('encoding', 'must be the name of an encoding, such as windows-1252 or shift_jis');
  }
}

const splitAtCommas = (list: string): readonly string[] => list.split(',').filter((item) => item !== '');

/** Returns undefined if the option is missing or empty. @throws BadInputError */
export function parseChoice<Choice extends string>(
  name: string,
  text: string | null | undefined,
  choices: readonly Choice[],
): Choice | undefined {
  const choice = choices.find((candidate) => candidate === text?.toLowerCase());
  if (text && !choice) throw new BadInputError(name, `must be one of ${choices.join(', ')}`);
  return choice;
}

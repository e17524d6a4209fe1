import { BadInputError } from '../../base/errors.js';
import { offsetsOf } from '../../records/values/periods.js';
import { readChoices, type Choice, type ReadOptions } from './row-file.js';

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
] as const satisfies readonly (keyof ReadOptions)[];

/** `given` returns the text of a flag or a query parameter. `ignore` is a list with commas. @throws BadInputError */
export function parseReadOptions(given: (name: keyof ReadOptions) => string | null | undefined): ReadOptions {
  function choose<Name extends keyof typeof readChoices>(name: Name): Choice<Name> | undefined {
    const text = given(name)?.toLowerCase();
    const choices: readonly Choice<Name>[] = readChoices[name];
    const choice = choices.find((each) => each === text);
    if (text && !choice) throw new BadInputError(name, `must be one of ${choices.join(', ')}`);
    return choice;
  }
  const timezone = given('timezone') || undefined;
  if (timezone !== undefined && offsetsOf(timezone) === null)
    throw new BadInputError(
      'timezone',
      'must be UTC, a name such as Europe/Berlin, or an offset such as +05:30',
    );
  return {
    encoding: choose('encoding'),
    delimiter: choose('delimiter'),
    escapes: choose('escapes'),
    null: given('null') ?? undefined,
    decimal: choose('decimal'),
    dates: choose('dates'),
    century: choose('century'),
    timezone,
    ignore: given('ignore')?.match(/[^,]+/g) ?? [],
  };
}

import { splitDateTime } from '../../../base/localized-dates.js';
import { normalizeHeader } from '../../../import-export/read/headers.js';
import { placeholders } from '../../../import-export/read/null-markers.js';
import { quoteExcerpt } from '../../../import-export/read/row-file.js';
import { isIntegerType } from '../../../records/values/field-types.js';
import { fitsInt } from '../../../records/values/number-types.js';
import { textType } from '../../../records/values/text-type.js';
import { amountName, codeName, coordinateName } from './column-names.js';
import type { ColumnProfile } from './column-profile.js';
import type { DraftFieldEntry, FieldDraft } from './draft.js';
import type { Cell } from './number-profile.js';
import { isJsonType, jsonTypes, type TypeCandidate } from './probes.js';
import type { SurveyedColumn, TableSurvey } from './survey.js';

/* Chooses the type and the limits of a field, so that it holds each cell of its column unchanged. */

interface TypeChoice {
  readonly options: Omit<DraftFieldEntry, 'name'>;
  readonly guesses: readonly string[];
}

/** Amounts of money have up to this many digits after the point. More digits can be a measurement. */
const maxMoneyFraction = 4;
/** A column that has had so many values of one type was probably meant to have only such values. */
const minValuesForMisfitNote = 5;

export const describeCell = ({ line, text }: Cell): string => `line ${line} has ${quoteExcerpt(text)}`;

export function draftField(column: SurveyedColumn, survey: TableSurvey): FieldDraft {
  const { profile } = column;
  const { options, guesses } = chooseType(column, survey);
  const candidate = profile.findCandidate(isIntegerType(options.type) ? 'decimal' : options.type);

  const blanksAreNull = options.min !== 0 || options.type !== 'string';
  const filledCount = profile.valueCount + (blanksAreNull ? 0 : profile.blankCount);
  const isNullable = filledCount === 0 || filledCount < survey.rowCount || candidate?.hasNulls === true;

  const entry: DraftFieldEntry = { name: column.name, ...options, is_nullable: isNullable || undefined };
  return {
    entry,
    column,
    guesses: [...listNameGuesses(column), ...guesses, ...listRespellings(entry, profile)],
  };
}

/** Shows a cell that the field stores in another spelling, if there is such a cell. */
export function listRespellings({ type }: DraftFieldEntry, profile: ColumnProfile): readonly string[] {
  // JSON loses only its white space, and bytes have no spelling.
  if (isJsonType(type) || type === 'varbinary') return [];

  // Unlike a decimal, an integer drops the zero of `2.0`.
  const example = profile.findCandidate(type === 'integer' ? 'number' : type)?.respelled;
  return example ? [`${quoteExcerpt(example.text)} is stored as ${example.value}`] : [];
}

/** A name has only ASCII letters and digits, so it can be hard to tell which column a field is. */
function listNameGuesses({ header, name }: SurveyedColumn): readonly string[] {
  const isRecognizable = header === '' || normalizeHeader(header) === normalizeHeader(name);
  return isRecognizable ? [] : [`named after the column ${quoteExcerpt(header)}`];
}

/** Returns what is known about the cells as values of the field's type. Undefined for a string, and for the objects of a JSON file. */
export function findFieldCandidate({ entry: { type }, column }: FieldDraft): TypeCandidate | undefined {
  return column?.profile.findCandidate(isIntegerType(type) ? 'decimal' : type);
}

/** True if the import needs the option `timezone` for the field. */
export function hasLocalTimes(field: FieldDraft): boolean {
  const candidate = field.entry.type === 'datetime' ? findFieldCandidate(field) : undefined;
  if (candidate === undefined) return false;

  // A question about the order of day and month comes first, and hides the question about the zone.
  const hasHiddenQuestion =
    candidate.questions.size > 0 &&
    [...candidate.spellings].some((text) => splitDateTime(text).offset === null);
  return hasHiddenQuestion || candidate.questions.has('timezone');
}

function chooseType(column: SurveyedColumn, survey: TableSurvey): TypeChoice {
  const { profile } = column;
  const chooseStringBecause = (reason: string | null) => chooseString(column, survey, reason);
  if (profile.valueCount === 0) return chooseStringBecause('the column has no value');
  if (profile.jsonBrackets.has('{') || profile.jsonBrackets.has('[')) return chooseJson(profile);

  // The option `null` applies to all columns, so it would also erase the strings.
  const sharedMarker = placeholders.find(
    (marker) =>
      profile.possibleMarkers.has(marker) &&
      survey.columns.some((other) => other.profile.isText && other.profile.possibleMarkers.has(marker)),
  );
  if (sharedMarker !== undefined && !profile.isText)
    return chooseStringBecause(
      `it has "${sharedMarker}", like a column of strings: if that is null in both, use --null`,
    );

  const booleans = profile.findCandidate('boolean');
  if (booleans !== undefined && areClearlyBooleans(booleans))
    return { options: { type: 'boolean' }, guesses: [] };

  const numbers = profile.findCandidate('decimal') ?? profile.findCandidate('number');
  if (numbers !== undefined) {
    const obstacle = findObstacleToNumber(column, survey);
    return obstacle === null ? chooseNumber(column) : chooseStringBecause(obstacle);
  }

  const type = (['uuid', 'date', 'datetime'] as const).find((each) => profile.findCandidate(each));
  // The version `1.2.10` fits a date.
  if (type === 'date' && codeName.test(column.name) && profile.findCandidate(type)?.questions.size !== 0)
    return chooseStringBecause('its name suggests a code, not a date');
  // `{…}` around a UUID is the notation of Windows, but also an array with one item.
  if (type === 'uuid' && profile.findCandidate('array'))
    return { options: { type }, guesses: ['if the braces are arrays of PostgreSQL, use array'] };
  if (type !== undefined) return { options: { type }, guesses: [] };

  if (profile.findCandidate('varbinary'))
    return { options: { type: 'varbinary' }, guesses: ['its values are bytes of PostgreSQL'] };

  const jsonType = jsonTypes.find((each) => profile.findCandidate(each));
  if (jsonType !== undefined)
    return { options: { type: jsonType }, guesses: [explainJsonType(jsonType, profile)] };
  if (profile.looksLikeJson) return chooseStringForJson(column, survey);

  const { misfit } = profile;
  if (misfit === null) return chooseStringBecause(null);
  const isSurprise = misfit.valuesAbove >= minValuesForMisfitNote || amountName.test(column.name);
  return chooseStringBecause(isSurprise ? describeCell(misfit) : null);
}

function explainJsonType(type: (typeof jsonTypes)[number], profile: ColumnProfile): string {
  const hasPostgresArrays =
    profile.arrayNotation === 'postgres' && profile.findCandidate('array') !== undefined;
  if (!hasPostgresArrays) return 'its values are JSON';
  if (type === 'map') return 'each value is {}: if these are arrays of PostgreSQL, use array';
  return 'its values are arrays of PostgreSQL, whose items become strings';
}

/** Letters such as `x`, `y` and `f` can be codes, so only these pairs count. Digits stay numbers, because 0 and 1 can be counts. */
const booleanPairs = 'true/false t/f yes/no y/n on/off wahr/falsch ja/nein vrai/faux oui/non verdadero/falso'
  .split(' ')
  .map((pair) => pair.split('/'));
/** A column with only one word is boolean only for these words. */
const unmistakableBooleans = ['true', 'false', 'yes', 't'];

function areClearlyBooleans({ spellings }: TypeCandidate): boolean {
  if (spellings.size === 1) return unmistakableBooleans.some((word) => spellings.has(word));
  return spellings.size === 2 && booleanPairs.some((pair) => pair.every((word) => spellings.has(word)));
}

const hasPoints = ({ profile }: SurveyedColumn): boolean =>
  profile.findCandidate('decimal') !== undefined && profile.numbers.decimalSigns.has('.');

/** Returns why a column of numbers must be a string, or null. */
function findObstacleToNumber({ name, profile }: SurveyedColumn, { columns }: TableSurvey): string | null {
  const { numbers } = profile;
  if (numbers.codeCell !== null) return describeCell(numbers.codeCell);
  if (codeName.test(name)) return 'its name suggests a code, not a quantity';

  // `numbers` gets only the cells that fit a decimal, which `1e+300` does not.
  const hasSeenAllCells = profile.findCandidate('decimal') !== undefined;
  if (hasSeenAllCells && numbers.hasOnlyIpAddresses) return 'its values are IP addresses';
  const canBePoints = hasSeenAllCells && numbers.hasOnlyPairs && !amountName.test(name);
  if (canBePoints) return 'its values can be points, such as (1,2)';
  if (numbers.hasOnlyGroups && String(numbers.min).length === String(numbers.max).length)
    return 'its digits are grouped like codes';

  if (numbers.decimalSigns.has(',') && columns.some(hasPoints))
    return 'it has commas, but other columns have decimal points';
  if (numbers.currencySymbols.size > 1) return 'the column has several currencies';

  const isWhole = numbers.longestFraction === 0 && Number.isFinite(numbers.max);
  const isTooLong = Math.max(numbers.max, -numbers.min) > Number.MAX_SAFE_INTEGER;
  return isWhole && isTooLong ? 'numbers of so many digits are mostly codes' : null;
}

function chooseNumber(column: SurveyedColumn): TypeChoice {
  const { profile } = column;
  const { numbers } = profile;
  if (profile.findCandidate('decimal') === undefined) return { options: { type: 'number' }, guesses: [] };

  if (numbers.currencySymbols.size > 0) return { options: { type: 'decimal' }, guesses: [] };
  if (numbers.unreadCell !== null)
    return {
      options: { type: 'decimal' },
      guesses: [`${describeCell(numbers.unreadCell)}, about which the import asks`],
    };

  if (numbers.longestFraction > 0) return chooseFraction(column);

  if (!fitsInt({ min: numbers.min, max: numbers.max })) {
    const limits = { min: Number.MIN_SAFE_INTEGER, max: Number.MAX_SAFE_INTEGER };
    return { options: { type: 'integer', ...limits }, guesses: ['a BigInt, because values exceed 32 bits'] };
  }
  const canBeBoolean = numbers.min === 0 && numbers.max <= 1;
  return { options: { type: 'integer' }, guesses: canBeBoolean ? ['only 0 and 1: it can be a boolean'] : [] };
}

function chooseFraction({ name, profile: { numbers } }: SurveyedColumn): TypeChoice {
  const decimal: TypeChoice = { options: { type: 'decimal' }, guesses: [] };
  if (numbers.longestFraction <= maxMoneyFraction || numbers.needsExactDigits) return decimal;
  if (coordinateName.test(name)) return { options: { type: 'number' }, guesses: [] };
  if (numbers.hasTrailingZeros || amountName.test(name)) return decimal;

  const guess = `a float, because values have ${numbers.longestFraction} decimal places: for exact sums, use decimal`;
  return { options: { type: 'number' }, guesses: [guess] };
}

/** For values that look like JSON, but fit no JSON field. */
function chooseStringForJson(column: SurveyedColumn, survey: TableSurvey): TypeChoice {
  const { profile } = column;
  const { options, guesses } = chooseString(column, survey, null);
  const reason = profile.jsonMisfit === null ? 'the file has it in quotes' : describeCell(profile.jsonMisfit);
  return { options, guesses: [`a string, not JSON, because ${reason}`, ...guesses] };
}

function chooseJson({ jsonBrackets }: ColumnProfile): TypeChoice {
  if (jsonBrackets.size > 1)
    return { options: { type: 'any' }, guesses: ['the values have several JSON types'] };
  return { options: { type: jsonBrackets.has('{') ? 'map' : 'array' }, guesses: [] };
}

/** `reason` says why the field has no other type, if that is not obvious. */
function chooseString(
  { profile, position }: SurveyedColumn,
  survey: TableSurvey,
  reason: string | null,
): TypeChoice {
  const { longestLength } = profile;
  const guesses = reason === null ? [] : [`a string, because ${reason}`];

  const max = chooseMaxLength(longestLength);
  if (max !== undefined) guesses.push(`the longest value has ${longestLength} characters`);

  // A file that has no null and quotes all strings writes `""` for null.
  const isQuotedOnPurpose = profile.hasEmptyString && survey.unquotedColumns.has(position);
  const hasEmptyStrings = isQuotedOnPurpose || (profile.blankCount > 0 && survey.hasNulls);
  if (hasEmptyStrings) guesses.push('min: 0 keeps empty strings apart from null');

  // A `text` keeps its outer spaces by default. That suits prose and code, but not short values with a stray line break.
  const needsTrim = profile.isMultiline && profile.paddedCell !== null && max === undefined;

  const options = {
    type: 'string',
    min: hasEmptyStrings ? 0 : undefined,
    max,
    multiline: profile.isMultiline || undefined,
    trim: needsTrim || undefined,
  } as const;
  return { options, guesses };
}

/** Returns a round limit with room for values twice as long. Undefined if the default limit has that room. */
function chooseMaxLength(longestLength: number): number | undefined {
  const neededLength = 2 * longestLength;
  if (neededLength <= (textType.limits?.defaults.max ?? 0)) return undefined;

  const powerOfTen = 10 ** Math.floor(Math.log10(neededLength));
  return [1, 2, 5, 10].map((factor) => factor * powerOfTen).find((limit) => limit >= neededLength);
}

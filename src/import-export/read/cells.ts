import { BadInputError, getErrorMessage } from '../../base/errors.js';
import { parseJson } from '../../base/json.js';
import { toHalfWidth } from '../../base/localized-numbers.js';
import type { SpaceField } from '../../records/model/space.js';
import { createValueParser } from '../../records/model/values.js';
import { toEnumMemberName } from '../../records/values/enum-type.js';
import { isRounded } from '../../records/values/exact-number.js';
import { getFieldType, fieldTypes, type TypeName } from '../../records/values/field-types.js';
import { canHaveLongNumbers } from '../../records/values/json-numbers.js';
import { jsonScalar, needsString } from '../../records/values/json.js';
import { utcOffsets } from '../../records/values/periods.js';
import type { StoredValue } from '../../records/values/stored-value.js';
import { reconsiderInvalidCell, reconsiderInvalidString, type CellColumn } from './cell-mistakes.js';
import { askUnlessSkipped, type CellParser, type CellSettings } from './cell-settings.js';
import { cleanControlCharacters } from './control-characters.js';
import { createDateParser, createDateTimeParser } from './date-cells.js';
import { isTooDeep, tooDeepReason } from './json-text.js';
import { createDecimalParser, createFloatParser, createIntegerParser } from './number-cells.js';
import { parsePostgresArray } from './postgres-arrays.js';
import { respell } from './respellings.js';
import { CellMistake, readChoices } from './row-file.js';

/*
 * Turns a cell of an imported file into the value of a field, in two steps. The parser of the field's type turns the text into an
 * "input", which is what a client of the API would send. That input is then validated like a client's. Either step returns a
 * CellMistake for an invalid cell.
 */

type CellReader = (cell: string) => StoredValue | CellMistake;
type CreateParser = (settings: CellSettings, field: SpaceField) => CellParser;

const parserFactories: Readonly<Record<Exclude<TypeName, 'string'>, CreateParser>> = {
  unsigned: createIntegerParser,
  integer: createIntegerParser,
  number: createFloatParser,
  double: createFloatParser,
  decimal: createDecimalParser,
  boolean: () => parseBoolean,
  uuid: () => parseUuid,
  date: createDateParser,
  datetime: createDateTimeParser,
  varbinary: () => parseBytes,
  map: createJsonParser,
  array: createArrayParser,
  any: createJsonParser,
  scalar: createJsonParser,
};

/** Returns the function that parses and validates the cells of one column. */
export function createCellReader(field: SpaceField, header: string, settings: CellSettings): CellReader {
  const column = { field, header, settings };
  const read =
    field.type === 'string'
      ? createStringReader(column)
      : createParsingReader(column, parserFactories[field.type]);

  return (cell) => {
    const value = read(cell);
    if (!(value instanceof CellMistake)) return value;

    // An invalid cell is read again without its control characters. If that helps, the user decides.
    const cleanedCell = cleanControlCharacters(cell, field, settings.controls ?? 'remove');
    const cleanedValue = cleanedCell === cell ? value : read(cleanedCell);
    if (settings.controls !== undefined || cleanedValue instanceof CellMistake) return cleanedValue;

    const fact = value.reason.startsWith('must not contain') ? value.reason : 'has a control character';
    const reason = `${fact}. Use --controls remove to drop such characters, or --controls space to replace them`;
    return askUnlessSkipped(reason, { option: 'controls', choices: readChoices.controls }, settings);
  };
}

function createParsingReader(column: CellColumn, createParser: CreateParser): CellReader {
  const { field, header, settings } = column;
  // A header such as `Hired at (UTC)`, which the web console writes, sets the time zone of its column.
  const columnSettings = /\(UTC\)/i.test(header) ? { ...settings, zone: utcOffsets } : settings;
  const parse = createParser(columnSettings, field);
  const isJson = createParser === createJsonParser || createParser === createArrayParser;
  const isDateTime = getFieldType(field) === fieldTypes.datetime;
  const emptyValue = chooseEmptyValue(field);
  const validate = createInputValidator(field);
  // An id such as `RM12` is no amount of money.
  const isNumericId =
    (field.isKey || field.references !== null) && fieldTypes[field.type].numberKind !== undefined;

  function parseInAnySpelling(text: string): unknown {
    const input = parse(text);
    const respelled = input instanceof CellMistake && !isNumericId ? respell(text, field.type) : text;
    return respelled === text ? input : parse(respelled);
  }

  return (cell) => {
    if (cell === '') return emptyValue;
    const text = cell.trim();
    if (text === '') return null;

    // Full-width characters become ASCII (`１２` is `12`), except in JSON, whose strings must stay as they are.
    const input = isJson ? parse(text) : parseInAnySpelling(toHalfWidth(text));
    // A datetime field has no declared limits, so validation would only parse the same time again.
    if (isDateTime && typeof input === 'string') return input;

    const value = validate(input);
    return value instanceof CellMistake ? reconsiderInvalidCell(text, value, column) : value;
  };
}

function createStringReader(column: CellColumn): CellReader {
  const { field } = column;
  const emptyValue = chooseEmptyValue(field);
  const validate = createInputValidator(field);
  const matchEnumValue = field.values === null ? null : createEnumMatcher(field.values);

  return (cell) => {
    if (cell === '') return emptyValue;

    const input = matchEnumValue === null ? cell : matchEnumValue(cell);
    const value = validate(input);
    if (!(value instanceof CellMistake)) return value;
    // A cell of only white space counts as empty, unless the field accepts that string.
    return cell.trim() === '' ? null : reconsiderInvalidString(cell, value, column);
  };
}

/** Some programs quote all cells, so the cell `""` means null unless the field allows the empty string. */
function chooseEmptyValue(field: SpaceField): '' | null {
  if (field.type !== 'string' && field.type !== 'varbinary') return null;
  return createInputValidator(field)('') === '' ? '' : null;
}

/**
 * Returns a function that finds the enum value `in-progress` also as `in_progress`, its name in GraphQL, and as `In Progress`.
 * The function returns its argument unchanged unless exactly one value matches.
 */
function createEnumMatcher(values: readonly string[]): (text: string) => string {
  const valuesBySpelling = new Map<string, string>();
  for (const value of values) valuesBySpelling.set(toEnumMemberName(value), value);
  // Declared spellings are set last, so that they win over the GraphQL name of another value.
  for (const value of values) valuesBySpelling.set(value, value);

  return (text) => {
    const exactMatch = valuesBySpelling.get(text);
    if (exactMatch !== undefined) return exactMatch;

    const matches = values.filter((value) => toSnakeCase(value) === toSnakeCase(text));
    if (matches.length > 1) return text;
    return matches[0] ?? text;
  };
}

const wordSeparators = /\b[\s-]+\b/g;
const toSnakeCase = (text: string): string => text.trim().toLowerCase().replace(wordSeparators, '_');

// Both lists include the words that spreadsheets save in other languages.
const wordsForTrue = new Set([
  ...'true t yes y on 1 x wahr ja vrai oui verdadero sí si vero waar verdadeiro sim'.split(' '),
  ...'prawda pravda истина sant sand sann tosi igaz doğru'.split(' '),
]);
const wordsForFalse = new Set([
  ...'false f no n off 0 falsch nein faux non falso onwaar nee não'.split(' '),
  ...'fałsz nepravda ложь falskt falsk usann epätosi hamis yanliş'.split(' '),
]);

function parseBoolean(text: string): boolean | CellMistake {
  const word = text.toLowerCase();
  if (wordsForTrue.has(word)) return true;
  if (wordsForFalse.has(word)) return false;
  return new CellMistake('must be true or false, yes or no, 1 or 0');
}

function parseUuid(text: string): string | CellMistake {
  const withoutBraces = text.startsWith('{') && text.endsWith('}') ? text.slice(1, -1) : text;
  if (fieldTypes.uuid.accepts(withoutBraces)) return withoutBraces;
  return new CellMistake(`must be a UUID such as ${fieldTypes.uuid.example}`);
}

/** PostgreSQL writes bytes as hexadecimal digits behind this prefix. Base64 has no backslash, so no cell can be both. */
export const hexPrefix = '\\x';

/** Returns Base64. */
function parseBytes(text: string): string | CellMistake {
  if (!text.startsWith(hexPrefix)) {
    if (fieldTypes.varbinary.accepts(text)) return text;
    return new CellMistake('must be Base64, such as aGk=, or hexadecimal, such as \\x6869');
  }

  const digits = text.slice(hexPrefix.length);
  const isValid = digits.length % 2 === 0 && !/[^\da-f]/i.test(digits);
  if (!isValid) return new CellMistake('must have two hexadecimal digits for each byte, such as \\x6869');
  return Buffer.from(digits, 'hex').toString('base64');
}

/** Reads JSON, and the arrays of PostgreSQL. Only the empty `{}` is both, and as JSON it would be no list. */
function createArrayParser(settings: CellSettings, field: SpaceField): CellParser {
  const parseJsonCell = createJsonParser(settings, field);
  return (text) => {
    const array = parsePostgresArray(text);
    if (array === null) return parseJsonCell(text);

    if (!array.hasOtherBounds || settings.bounds === 'drop') return toJsonInput(array.items);
    const reason =
      'has indexes that do not start at 1, which a list cannot keep: use --bounds drop to import only the items';
    return askUnlessSkipped(reason, { option: 'bounds', choices: readChoices.bounds }, settings);
  };
}

function createJsonParser({ warn }: CellSettings, field: SpaceField): CellParser {
  /** Gives each number the form that it has in the API. */
  function reviveNumber(_key: string, value: unknown, { source = '' }: { source?: string } = {}): unknown {
    if (typeof value !== 'number') return value;
    if (needsString(source)) {
      warn?.('has integers beyond 2^53 in JSON, which are stored as strings');
      return source;
    }
    if (isRounded(source)) warn?.('has long fractions in JSON, which are rounded like floats');
    return value;
  }

  return (text) => {
    // A key or a reference has the GraphQL type ID even if it stores JSON. The API takes such a value as a string, so it is not parsed.
    const holdsIds = getFieldType(field).scalar !== jsonScalar;
    if (holdsIds) return text;

    if (isTooDeep(text)) return new CellMistake(tooDeepReason);
    const value = parseJson(text);
    if (value !== undefined)
      return toJsonInput(canHaveLongNumbers(text) ? JSON.parse(text, reviveNumber) : value);

    // The cell is not JSON, but can be meant as a string without quotes. Any JSON string, such as `""`, tests whether the type has strings.
    const allowsStrings = fieldTypes[field.type].accepts('""');
    const looksLikeBrokenJson = text.startsWith('[') || text.startsWith('{');
    if (allowsStrings && !looksLikeBrokenJson) return text;
    if (field.type === 'array')
      return new CellMistake('must be JSON, such as [1, "b"], or an array of PostgreSQL, such as {a,"b c"}');
    return new CellMistake('must be JSON, such as {"a": 1} or [1, "b"]');
  };
}

/** Returns parsed JSON as an input, or a CellMistake if the JSON scalar of the API refuses it. */
function toJsonInput(value: unknown): unknown {
  try {
    return jsonScalar.parseValue(value);
  } catch (error) {
    // The scalar's message begins with `JSON`, so the user reads: `<cell> as JSON <problem>`.
    return new CellMistake(`as ${getErrorMessage(error)}`);
  }
}

/** Returns a function that checks an input against its field, and returns the value to store. Null and a CellMistake pass through. */
export function createInputValidator(field: SpaceField): (input: unknown) => StoredValue | CellMistake {
  // The input path is empty, because only the reason of an error is used.
  const parseValue = createValueParser(field, '');
  return (input) => {
    if (input === null || input instanceof CellMistake) return input;
    try {
      return parseValue(input);
    } catch (error) {
      if (error instanceof BadInputError) return new CellMistake(error.reason);
      throw error;
    }
  };
}

/* Guesses what the author of a declaration has meant. Each function returns a part of a message: a hint in parentheses, or ''. */
import { findSimilarName } from '../../base/edit-distance.js';
import { asObject } from '../../base/json.js';
import { declarableTypes, fieldKeys } from './field-key-definitions.js';

interface Synonyms {
  /** What other schema languages call it, in lower case and without underscores. */
  readonly words: readonly string[];
  /** Our name. The hint is given only where this name is allowed. */
  readonly name: string;
  /** Replaces "did you mean", where renaming is not enough. */
  readonly advice?: string;
}

const keySynonyms: readonly Synonyms[] = [
  { words: ['optional', 'nullable', 'allownull', 'isoptional'], name: 'is_nullable' },
  {
    words: ['required', 'notnull', 'mandatory'],
    name: 'type',
    advice: 'a field is required unless it has is_nullable: true or a default',
  },
  {
    words: ['primary', 'primarykey', 'pk', 'key'],
    name: 'type',
    advice: 'the primary key is the first field, or the list key of the space',
  },
  { words: ['autoincrement', 'serial', 'auto'], name: 'generated' },
  { words: ['enum', 'options', 'choices', 'oneof'], name: 'values' },
  { words: ['ref', 'relation', 'foreignkey', 'fk', 'belongsto'], name: 'references' },
  { words: ['ondelete', 'cascade'], name: 'on_remove' },
  { words: ['maxlength', 'length', 'size', 'maximum'], name: 'max' },
  { words: ['minlength', 'minimum'], name: 'min' },
  { words: ['regex', 'regexp', 'format', 'match'], name: 'pattern' },
  { words: ['precision', 'decimals'], name: 'scale' },
  { words: ['indexed'], name: 'index' },
  { words: ['isunique'], name: 'unique' },
  { words: ['defaultvalue'], name: 'default' },
  { words: ['readonly'], name: 'immutable', advice: 'use write: false, or immutable: true' },
  { words: ['comment', 'doc', 'desc'], name: 'description' },
  { words: ['columns', 'properties', 'attributes', 'format'], name: 'fields' },
  { words: ['primary', 'primarykey', 'pk'], name: 'key' },
  { words: ['index', 'indices'], name: 'indexes' },
  { words: ['seed', 'data'], name: 'rows' },
  { words: ['computed', 'virtual'], name: 'derived' },
  { words: ['constraints'], name: 'checks' },
  { words: ['ttl'], name: 'expires' },
  { words: ['create', 'insert'], name: 'add' },
  { words: ['delete'], name: 'remove' },
];

const typeSynonyms: readonly Synonyms[] = [
  {
    words: ['money', 'currency', 'price'],
    name: 'decimal',
    advice: 'for money, use type: decimal, scale: 2',
  },
  {
    words: ['numeric', 'decimal'],
    name: 'decimal',
    advice: 'use type: decimal, and scale for its decimal places',
  },
  { words: ['varchar', 'char', 'str', 'email', 'url', 'phone'], name: 'string' },
  { words: ['enum', 'select'], name: 'string', advice: 'use type: string, values: [OPEN, CLOSED]' },
  { words: ['int', 'bigint', 'smallint', 'long', 'int32', 'int64'], name: 'integer' },
  { words: ['id', 'serial', 'bigserial', 'uint'], name: 'unsigned' },
  {
    words: ['ref', 'reference', 'relation'],
    name: 'unsigned',
    advice: 'use the type of the other key, and name its space in references',
  },
  { words: ['float', 'real', 'float64'], name: 'double' },
  { words: ['bool'], name: 'boolean' },
  { words: ['timestamp', 'timestamptz', 'time'], name: 'datetime' },
  {
    words: ['json', 'jsonb', 'object'],
    name: 'map',
    advice: 'use map for an object, or any for every value',
  },
  { words: ['list'], name: 'array' },
  { words: ['bytes', 'binary', 'blob', 'bytea'], name: 'varbinary' },
];

/** For a misspelled name, such as that of a field or a space. */
export function hintAtName(given: string, knownNames: readonly string[]): string {
  const similarName = findSimilarName(given, knownNames);
  return similarName === null ? '' : suggest(similarName);
}

/** For a list of fields, such as an index, that has a name which is not among the declared fields. */
export function hintAtFieldList(given: unknown, declaredFields: unknown): string {
  if (!Array.isArray(given) || !Array.isArray(declaredFields)) return '';
  const fieldNames = declaredFields
    .map((field) => asObject(field)['name'])
    .filter((name) => typeof name === 'string');
  const unknownName = given
    .filter((name) => typeof name === 'string')
    .find((name) => !fieldNames.includes(name));
  if (unknownName === undefined) return '';
  return hintAtName(unknownName, fieldNames) || formatHint(`there is no field ${unknownName}`);
}

/** For an unknown key of a space or a field. */
export function hintAtKey(given: string, knownKeys: readonly string[]): string {
  const isPrimaryKeyField = knownKeys.includes('generated');
  if (isPrimaryKeyField && Object.hasOwn(fieldKeys, given))
    return formatHint(`this field is in the primary key, which cannot have ${given}`);

  const allowed = keySynonyms.filter(({ name }) => knownKeys.includes(name));
  return hintAtSynonym(given, allowed) ?? hintAtName(given, knownKeys);
}

/** For a field that is written as `size: number`, `size: { type: number }`, `size number` or `size`. */
export function hintAtFieldEntry(entry: unknown): string {
  const [name, value] =
    typeof entry === 'string' ? entry.split(/[: ]+/) : (Object.entries(asObject(entry))[0] ?? []);
  if (!name) return '';

  const type = asObject(value)['type'] ?? value;
  return formatHint(`write { name: ${name}, type: ${typeof type === 'string' ? type : 'string'} }`);
}

/** For an unknown type, which can have a size as in `varchar(20)`, or be a list as in `[string]`. */
export function hintAtType(given: unknown): string {
  if (Array.isArray(given)) return suggest('array');
  if (typeof given !== 'string') return '';

  const name = given.replace(/\(.*/, '');
  return hintAtSynonym(name, typeSynonyms) ?? hintAtName(name, declarableTypes);
}

function hintAtSynonym(given: string, synonyms: readonly Synonyms[]): string | null {
  const word = given.toLowerCase().replaceAll(/[-_ ]/g, '');
  const match = synonyms.find(({ words }) => words.includes(word));
  if (match === undefined) return null;
  return match.advice === undefined ? suggest(match.name) : formatHint(match.advice);
}

const suggest = (name: string): string => formatHint(`did you mean ${name}?`);

export const formatHint = (advice: string): string => ` (hint: ${advice})`;

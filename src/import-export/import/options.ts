import { BadInputError } from '../../base/errors.js';
import { findFieldByAnyName } from '../../records/model/former-names.js';
import { getOrderName, type NonEmptyFields, type Space } from '../../records/model/space.js';
import { listUpsertKeys } from '../../records/query/upserts.js';
import type { FileJob } from '../file-job.js';
import { parseChoice, parseReadOptions, readOptionNames } from '../read/options.js';
import { maxFileBytes, type FileReadOptions } from '../read/row-file.js';
import { parsePreviewToken, type PreviewedChanges } from './planned-changes.js';

export { maxFileBytes };

/** The most rows in one file. Checking so many rows for duplicates takes 100 MB for each unique key. */
export const maxFileRows = 5_000_000;

export const tooLargeMessage = `A file may have ${maxFileBytes / 2 ** 20} MiB at most: split it`;

export const importParameters = [
  'dry-run',
  'upsert',
  'by',
  'skip-invalid',
  'reformatted',
  'repeated',
  'preview',
  ...readOptionNames,
] as const;
type ImportParameter = (typeof importParameters)[number];

/** Matches a string in double quotes, or a flag. For a flag, it captures the name and the space that follows if there is a value. */
const quotedStringOrFlag = /"(?:[^"\\]|\\.)*"|--([a-z]+)( ?)/g;
/** Matches the value in `the parameter null='\N'`, whose quotes only a shell needs. */
const shellQuotedNullValue = /(?<=the parameter null=)'([^']*)'/g;

/**
 * Rewrites a message for an HTTP client: `--dates dmy` becomes `the parameter dates=dmy`. Strings in double quotes come from the
 * imported file, and stay as they are.
 */
export function rewriteFlagsAsParameters(message: string): string {
  const rewritten = message.replaceAll(
    quotedStringOrFlag,
    (match, flagName: unknown, spaceBeforeValue: unknown) => {
      const parameter = importParameters.find((name) => name === flagName);
      if (parameter === undefined) return match;
      return spaceBeforeValue ? `the parameter ${parameter}=` : `the parameter ${parameter}`;
    },
  );
  return rewritten.replaceAll(shellQuotedNullValue, '$1');
}

export const reformattedChoices = ['keep', 'write'] as const;
export const repeatedChoices = ['skip', 'add'] as const;

export interface ImportOptions {
  readonly isDryRun: boolean;
  readonly skipsInvalid: boolean;
  /** The key by which an upsert finds a row. Null to add all rows. */
  readonly upsertKey: NonEmptyFields | null;
  /**
   * Whether to `keep` a stored value or to `write` over it, if a spreadsheet has only reformatted it (`01581` to `1581`).
   * Undefined to ask.
   */
  readonly reformatted: (typeof reformattedChoices)[number] | undefined;
  /** Whether to `skip` or to `add` the rows that have no id and are stored already. Undefined to ask the user. */
  readonly repeated: (typeof repeatedChoices)[number] | undefined;
  /** What a dry run has shown, if the import must do exactly that. */
  readonly previewed: PreviewedChanges | undefined;
  readonly read: FileReadOptions;
}

/** Parses the flags of the command, or the parameters of the URL. `charset` is the default of `encoding`. @throws BadInputError */
export function parseImportOptions({ space, parameters }: FileJob, charset?: string): ImportOptions {
  /** A switch without a value, such as `--upsert` or `?upsert`, has the empty string, which means true. */
  function parseSwitch(name: ImportParameter): boolean {
    const text = parameters.get(name) ?? 'false';
    if (!['', 'true', 'false'].includes(text)) throw new BadInputError(name, 'must be true, false or empty');
    return text !== 'false';
  }

  const defaultKey = parseSwitch('upsert') ? space.key : null;
  const givenKey = parameters.get('by');
  const previewToken = parameters.get('preview');
  return {
    isDryRun: parseSwitch('dry-run'),
    skipsInvalid: parseSwitch('skip-invalid'),
    upsertKey: givenKey === undefined ? defaultKey : parseUpsertKey(space, givenKey),
    reformatted: parseChoice('reformatted', parameters.get('reformatted'), reformattedChoices),
    repeated: parseChoice('repeated', parameters.get('repeated'), repeatedChoices),
    previewed: previewToken === undefined ? undefined : parsePreviewToken(previewToken),
    read: parseReadOptions((name) => parameters.get(name) ?? (name === 'encoding' ? charset : null)),
  };
}

/** Formats a key as the option `by` takes it, such as `tenantId,email`. */
export const formatKeyNames = (key: NonEmptyFields): string =>
  key.map(({ graphqlName }) => graphqlName).join(',');

/** Finds the unique key that the option `by` names. @throws BadInputError */
function parseUpsertKey(space: Space, text: string): NonEmptyFields {
  const keys = listUpsertKeys(space);
  const spelling = normalizeSpelling(text);
  const keyBySpelling = keys.find((key) => listNormalizedSpellings(space, key).includes(spelling));
  if (keyBySpelling !== undefined) return keyBySpelling;

  // The option can have the former names of renamed fields.
  const currentNames = text.split(',').map((name) => findFieldByAnyName(space, name.trim())?.graphqlName);
  const keyByCurrentNames = keys.find((key) => formatKeyNames(key) === currentNames.join(','));
  if (keyByCurrentNames !== undefined) return keyByCurrentNames;

  const kind = space.conditionalKeys.length > 0 ? 'a unique key without a condition' : 'a unique key';
  throw new BadInputError('by', `must be ${kind} of ${space.name}: ${keys.map(formatKeyNames).join(' or ')}`);
}

/** Lists the accepted names of a key, such as `tenantId,email`, `tenant_id,email` and `TENANT_ID_AND_EMAIL`, each normalized. */
function listNormalizedSpellings(space: Space, key: NonEmptyFields): readonly string[] {
  const graphqlNames = formatKeyNames(key);
  const declaredNames = key.map(({ name }) => name).join(',');
  const graphqlEnumValue = key === space.key ? 'id' : key.map(getOrderName).join('_AND_');
  return [graphqlNames, declaredNames, graphqlEnumValue].map(normalizeSpelling);
}

const normalizeSpelling = (names: string): string => names.toLowerCase().replaceAll(/[\s_]/g, '');

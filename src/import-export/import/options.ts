import { BadInputError } from '../../base/errors.js';
import { findFieldByAnyName } from '../../records/model/former-names.js';
import { orderNameOf, type Fields, type Space } from '../../records/model/space.js';
import { upsertKeysOf } from '../../records/query/upserts.js';
import { parseReadOptions, readOptionNames } from '../read/options.js';
import type { ReadOptions } from '../read/row-file.js';
import type { Transfer } from '../file-job.js';
import type { ImportParameters } from './report.js';

/** As much as a node has in `memtx.memory` by default. */
export const maxFileBytes = 256 * 2 ** 20;
/** Each unique key of so many rows takes 100 MB in the check. */
export const maxFileRows = 5_000_000;

export const tooLargeMessage = `A file may have ${maxFileBytes / 2 ** 20} MiB at most: split it`;

export const importParameters = [
  'dry-run',
  'upsert',
  'by',
  'skip-invalid',
  'reformatted',
  'repeated',
  ...readOptionNames,
] as const satisfies readonly (keyof ImportParameters)[];

/** Messages name options as flags. Over HTTP, `--dates dmy` is `the parameter dates=dmy`. Quoted texts are the file's, and stay. */
export const withParameters = (message: string): string =>
  message
    .replaceAll(/"(?:[^"\\]|\\.)*"|--([a-z]+)( ?)/g, (text, name: unknown, space: unknown) =>
      importParameters.some((each) => each === name)
        ? `the parameter ${String(name)}${space ? '=' : ''}`
        : text,
    )
    .replaceAll(/(?<=the parameter null=)'([^']*)'/g, '$1');

export const reformattedChoices = ['keep', 'write'] as const;
export const repeatedChoices = ['skip', 'add'] as const;

export interface ImportOptions {
  readonly isDryRun: boolean;
  readonly skipsInvalid: boolean;
  /** The key by which an upsert finds a row. Null to add all rows. */
  readonly by: Fields | null;
  /** What to do where a string differs from the stored one only as a spreadsheet reformats it. Undefined to ask. */
  readonly reformatted: (typeof reformattedChoices)[number] | undefined;
  /** What to do with rows without an id that are stored already. Undefined to ask. */
  readonly repeated: (typeof repeatedChoices)[number] | undefined;
  readonly read: ReadOptions;
}

/** @throws BadInputError */
export function parseImportOptions({ space, parameters }: Transfer): ImportOptions {
  function isOn(name: keyof ImportParameters): boolean {
    const text = parameters.get(name) ?? 'false';
    if (!['', 'true', 'false'].includes(text)) throw new BadInputError(name, 'must be true, false or empty');
    return text !== 'false';
  }
  function choose<Choice extends string>(name: keyof ImportParameters, choices: readonly Choice[]) {
    const text = parameters.get(name);
    const choice = choices.find((each) => each === text);
    if (text && !choice) throw new BadInputError(name, `must be ${choices.join(' or ')}`);
    return choice;
  }
  const [isUpsert, by] = [isOn('upsert'), parameters.get('by')];
  return {
    isDryRun: isOn('dry-run'),
    skipsInvalid: isOn('skip-invalid'),
    by: by === undefined ? (isUpsert ? space.key : null) : parseKey(space, by),
    reformatted: choose('reformatted', reformattedChoices),
    repeated: choose('repeated', repeatedChoices),
    read: parseReadOptions((name) => parameters.get(name)),
  };
}

export const namesOf = (key: Fields): string => key.map(({ graphqlName }) => graphqlName).join(',');

const simplify = (names: string): string => names.toLowerCase().replaceAll(/[\s_]/g, '');

function parseKey(space: Space, text: string): Fields {
  const keys = upsertKeysOf(space);
  const spellingsOf = (key: Fields) => [
    namesOf(key),
    key.map(({ name }) => name).join(','),
    key === space.key ? 'id' : key.map(orderNameOf).join('_AND_'),
  ];
  const isSpelled = (key: Fields) => spellingsOf(key).map(simplify).includes(simplify(text));
  const presentNames = text.split(',').map((name) => findFieldByAnyName(space, name.trim())?.graphqlName);
  const found = keys.find(isSpelled) ?? keys.find((key) => namesOf(key) === presentNames.join(','));
  if (found !== undefined) return found;
  throw new BadInputError('by', `must be a unique key of ${space.name}: ${keys.map(namesOf).join(' or ')}`);
}

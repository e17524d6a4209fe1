import { countEdits } from '../base/edit-distance.js';
import { deprecatedPermissions, deprecatedSettings } from '../base/deprecated-names.js';

/* Environment variables as people write them: in files of Docker and systemd, which keep quotes, or with a slip in a name. */

export type Environment = Readonly<Record<string, string | undefined>>;

/** The size of a file with variables: far more than all settings together. */
export const maxEnvironmentBytes = 2 ** 20;

interface GivenSettings {
  /** By today's names, without empty ones. */
  readonly values: Environment;
  /** Old names that differ from the new ones beside them. */
  readonly problems: readonly string[];
  /** Variables that are likely to be misspelt settings, and what they are. */
  readonly misspelt: readonly string[];
  /** Names that still work, and what to use instead. */
  readonly deprecated: readonly string[];
}

/** Finds the settings among all variables of an environment. `known`: the names of all settings. */
export function findSettings(environment: Environment, known: readonly string[]): GivenSettings {
  const given = new Map<string, string>();
  for (const [name, text = ''] of Object.entries(environment)) {
    const value = name === 'TARANTOOL_PASSWORD' ? text.replace(/\r$/, '') : bareValueOf(text);
    // A byte order mark at the beginning of a file becomes part of the first name.
    if (value.trim() !== '') given.set(name.replace(/^\uFEFF/, ''), value);
  }
  const problems: string[] = [];
  const deprecated: string[] = [];
  for (const [old, name] of Object.entries(deprecatedSettings)) {
    const value = given.get(old);
    if (value === undefined) continue;
    if (name === null) {
      deprecated.push(`${old} has no effect any more: unset it`);
      continue;
    }
    const current = value === 'yes' ? 'true' : value;
    deprecated.push(`${old} is deprecated: set ${name}=${current} instead`);
    const other = given.get(name);
    if (other !== undefined && other !== current)
      problems.push(`${name} and ${old}, its former name, differ: unset ${old}`);
    given.set(name, current);
  }
  for (const [old, name] of Object.entries(deprecatedPermissions)) {
    if (given.get('JWT_ROLE_PERMISSIONS')?.includes(old) === true)
      deprecated.push(`JWT_ROLE_PERMISSIONS has the deprecated permission ${old}: use ${name} instead`);
  }
  const settings = [...given].filter(([name]) => known.includes(name));
  return {
    values: Object.fromEntries(settings),
    problems,
    misspelt: misspeltNames(Object.keys(environment), known, given),
    deprecated,
  };
}

/** Removes what is around a value in files: white space, a comment, a semicolon at the end, and quotes. */
export function bareValueOf(text: string): string {
  const bare = text
    .replace(/\s#(\s.*)?$/s, '')
    .trim()
    .replace(/\s*;$/, '');
  return /^["'“”‘’]([^"'“”‘’]*)["'“”‘’]$/.exec(bare)?.[1]?.trim() ?? bare;
}

function misspeltNames(
  names: readonly string[],
  known: readonly string[],
  given: ReadonlyMap<string, string>,
): readonly string[] {
  return names.flatMap((name) => {
    if (known.includes(name) || Object.hasOwn(deprecatedSettings, name)) return [];
    const unset = known.filter((setting) => !given.has(setting));
    const meant =
      unset.find((setting) => meaningOf(setting) === meaningOf(name)) ??
      unset.find((setting) => isMisspelt(name, setting));
    return meant === undefined ? [] : [`${name} is not a setting: did you mean ${meant}?`];
  });
}

/** Words that people omit, add or exchange when they guess a name. Kubernetes sets `<SERVICE>_PORT` for each service. */
const guesses: readonly (readonly [words: RegExp, meaning: string])[] = [
  [/^(?:JWT|GRAPHQL|GATEWAY|EMPLOYEE_GATEWAY)_(?!PORT$)/, ''],
  [/_(?:MS|MSEC|MILLIS|MILLISECONDS|S|SECS?|SECONDS|PER_SUBJECT|PER_USER)$/, ''],
  [/_(?:SIZE|LENGTH|(?:SIZE_)?(?:BYTES|KB|MB))$/, '_BYTES'],
  [/_(?:REQUEST_)?BODY_/, '_REQUEST_'],
  [/_(?:QUERY|OPERATION|ALLOWED)(?=_|$)/, ''],
  [/_(?:URI|ENDPOINT)$/, '_URL'],
  [/_PATH$/, '_FILE'],
  [/_CONFIG_FILE$/, '_CONFIG'],
  [/_DIRECTORY$/, '_DIR'],
  [/_USER_?NAME$/, '_USER'],
];

/** The words of a name that tell settings apart, in any order. */
const meaningOf = (name: string): string =>
  guesses
    .reduce((text, [words, meaning]) => text.replace(words, meaning), name.toUpperCase())
    .split('_')
    .toSorted()
    .join('_');

/** An environment has many variables of other programs, so that a short name must have all letters of the setting. */
function isMisspelt(name: string, setting: string): boolean {
  // No setting has a digit: TARANTOOL3 is another program's.
  if (/\d/.test(name) || Math.abs(name.length - setting.length) > 2) return false;
  const spelling = name.toUpperCase().replace(/[^A-Z]+/g, '_');
  if (spelling === setting) return true;
  if (setting.length < 6)
    return (
      spelling.length === setting.length &&
      countEdits(spelling, setting) === 1 &&
      hasSameLetters(spelling, setting)
    );
  return countEdits(spelling, setting) <= (setting.length < 12 ? 1 : 2);
}

const hasSameLetters = (one: string, other: string): boolean =>
  Array.from(one).toSorted().join('') === Array.from(other).toSorted().join('');

import { countEdits } from '../base/edit-distance.js';

/*
 * Finds the gateway's settings among environment variables. It tolerates what the environment files of Docker and
 * systemd leave in a value, such as quotes, and detects misspelled names.
 */

export type Environment = Readonly<Record<string, string | undefined>>;

/** The maximum size of a file with variables: far more than all settings together. */
export const maxEnvironmentBytes = 2 ** 20;

/** Returns the settings that are not empty, among all variables of an environment. */
export function findSettings(environment: Environment, settingNames: readonly string[]): Environment {
  const variables = [...collectNonEmptyVariables(environment)];
  return Object.fromEntries(variables.filter(([name]) => settingNames.includes(name)));
}

function collectNonEmptyVariables(environment: Environment): Map<string, string> {
  const variables = new Map<string, string>();
  for (const [name, text = ''] of Object.entries(environment)) {
    // Quotes and spaces can be part of a password, so only the CR of a Windows line end is removed from the password.
    const value = name === 'TARANTOOL_PASSWORD' ? text.replace(/\r$/, '') : cleanVariableValue(text);
    // A byte order mark at the beginning of a file becomes part of the first name.
    const cleanName = name.replace(/^\uFEFF/, '');
    if (value.trim() !== '') variables.set(cleanName, value);
  }
  return variables;
}

const trailingComment = /\s#(\s.*)?$/s;
const trailingSemicolon = /\s*;$/;
/** Matches a value in straight or typographic quotes, and captures what is between them. */
const quotedValue = /^["'“”‘’]([^"'“”‘’]*)["'“”‘’]$/;

/** Removes what is around a value in files: white space, a comment, a semicolon at the end, and quotes. */
export function cleanVariableValue(text: string): string {
  const trimmed = text.replace(trailingComment, '').trim().replace(trailingSemicolon, '');
  const insideQuotes = quotedValue.exec(trimmed)?.[1];
  return insideQuotes === undefined ? trimmed : insideQuotes.trim();
}

/** An empty variable counts as unset. */
export const isVariableSet = (environment: Environment, name: string): boolean =>
  cleanVariableValue(environment[name] ?? '') !== '';

/** Returns a warning for each variable whose name resembles a setting that is not set. */
export function warnOfMisspelledSettings(
  environment: Environment,
  settingNames: readonly string[],
): readonly string[] {
  const values = findSettings(environment, settingNames);
  const unsetSettings = settingNames.filter((name) => values[name] === undefined);
  const normalizedSettings = unsetSettings.map(normalizeName);
  const unknownNames = Object.keys(environment).filter((name) => !settingNames.includes(name));

  return unknownNames.flatMap((name) => {
    const synonym = unsetSettings[normalizedSettings.indexOf(normalizeName(name))];
    const intended = synonym ?? unsetSettings.find((setting) => isTypo(name, setting));
    return intended === undefined ? [] : [`${name} is not a setting: did you mean ${intended}?`];
  });
}

/** Words that people omit, add or exchange when they guess the name of a setting. */
const wordVariants = [
  // Prefixes. A name such as GATEWAY_PORT keeps its prefix and gets no warning: Kubernetes sets `<SERVICE>_PORT` for each service.
  { pattern: /^(?:JWT|GRAPHQL|GATEWAY|EMPLOYEE_GATEWAY)_(?!PORT$)/, replacement: '' },
  // Units.
  { pattern: /_(?:MS|MSEC|MILLIS|MILLISECONDS|S|SECS?|SECONDS|PER_SUBJECT|PER_USER)$/, replacement: '' },
  { pattern: /_(?:SIZE|LENGTH|(?:SIZE_)?(?:BYTES|KB|MB))$/, replacement: '_BYTES' },
  // Synonyms and filler words.
  { pattern: /_(?:REQUEST_)?BODY_/, replacement: '_REQUEST_' },
  { pattern: /_(?:QUERY|OPERATION|ALLOWED)(?=_|$)/, replacement: '' },
  { pattern: /_(?:URI|ENDPOINT)$/, replacement: '_URL' },
  { pattern: /_PATH$/, replacement: '_FILE' },
  { pattern: /_CONFIG_FILE$/, replacement: '_CONFIG' },
  { pattern: /_DIRECTORY$/, replacement: '_DIR' },
  { pattern: /_USER_?NAME$/, replacement: '_USER' },
];

/** Reduces a name to its essential words, sorted. `JWKS_URI` and `JWT_JWKS_URL` give the same result. */
function normalizeName(name: string): string {
  let normalized = name.toUpperCase();
  for (const { pattern, replacement } of wordVariants) normalized = normalized.replace(pattern, replacement);
  return normalized.split('_').toSorted().join('_');
}

const maxEdits = 2;
const minLengthForOneEdit = 6;
const minLengthForMaxEdits = 12;

/**
 * True if the name is a few edits away from the setting. An environment has many variables of other programs, so
 * the shorter the setting, the fewer edits count as a typo.
 */
function isTypo(name: string, setting: string): boolean {
  // No setting has a digit in its name, so a variable such as TARANTOOL3 belongs to another program.
  if (/\d/.test(name)) return false;
  if (Math.abs(name.length - setting.length) > maxEdits) return false;

  const spelling = name.toUpperCase().replace(/[^A-Z]+/g, '_');
  if (spelling === setting) return true;

  // Each letter that the setting lacks takes an edit. This test spares most pairs of names the slow count.
  const foreignLetters = Array.from(spelling).filter((letter) => !setting.includes(letter));
  if (foreignLetters.length > maxEdits) return false;

  const edits = countEdits(spelling, setting);
  if (setting.length >= minLengthForMaxEdits) return edits <= maxEdits;
  if (setting.length >= minLengthForOneEdit) return edits <= 1;
  // For the shortest settings, only two swapped letters count: PROT is a typo for PORT, but SORT is not.
  return edits === 1 && sortLetters(spelling) === sortLetters(setting);
}

const sortLetters = (text: string): string => Array.from(text).toSorted().join('');

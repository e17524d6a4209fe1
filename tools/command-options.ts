import { parseArgs } from 'node:util';

/**
 * The options of a command line by name: `--seed 7`, `--seed=7`, and flags such as `--help`, whose value is empty. Adds every mistake to
 * `problems`; parseArgs alone stops at the first.
 */
export function readOptions(
  args: readonly string[],
  { withValue, flags = [] }: { readonly withValue: readonly string[]; readonly flags?: readonly string[] },
  problems: string[],
): ReadonlyMap<string, string> {
  const options = Object.fromEntries(withValue.map((name) => [name, { type: 'string' as const }]));
  const { tokens } = parseArgs({
    args: [...args],
    options: { ...options, help: { type: 'boolean' } },
    strict: false,
    allowPositionals: true,
    tokens: true,
  });
  const given = new Map<string, string>();
  for (const token of tokens) {
    if (token.kind === 'positional') problems.push(`Unknown argument ${JSON.stringify(token.value)}`);
    if (token.kind !== 'option') continue;
    const { name, rawName, value } = token;
    const isFlag = name === 'help' || flags.includes(name);
    if (!isFlag && !withValue.includes(name)) problems.push(`Unknown option ${rawName}`);
    else if (given.has(name)) problems.push(`${rawName} is given twice`);
    else if (flags.includes(name) && value !== undefined) problems.push(`${rawName} takes no value`);
    else if (!isFlag && (value === undefined || value === '')) problems.push(`${rawName} needs a value`);
    given.set(name, value ?? '');
  }
  return given;
}

/** An integer within bounds; `usual` if the option is absent, or has no value, which readOptions reports. */
export function readInteger(
  given: ReadonlyMap<string, string>,
  name: string,
  { usual, from, to }: { readonly usual: number; readonly from: number; readonly to: number },
  problems: string[],
): number {
  const text = given.get(name) ?? '';
  if (text === '') return usual;
  const value = /^\d+$/.test(text) ? Number(text) : Number.NaN;
  if (!(value >= from && value <= to))
    problems.push(`--${name} is ${JSON.stringify(text)}: use an integer from ${from} to ${to}`);
  return value;
}

/** A number above 0, which may have a fraction; `usual` as for integers. */
export function readPositiveNumber(
  given: ReadonlyMap<string, string>,
  name: string,
  { usual, upTo }: { readonly usual: number; readonly upTo: number },
  problems: string[],
): number {
  const text = given.get(name) ?? '';
  if (text === '') return usual;
  const value = /^\d+(\.\d+)?$/.test(text) ? Number(text) : Number.NaN;
  if (!(value > 0 && value <= upTo))
    problems.push(`--${name} is ${JSON.stringify(text)}: use a number above 0, up to ${upTo}`);
  return value;
}

/** Some of the known names, separated by commas, in the order of `known`; null if the option is absent. */
export function readNames<Name extends string>(
  given: ReadonlyMap<string, string>,
  option: string,
  known: readonly Name[],
  problems: string[],
): readonly Name[] | null {
  const text = given.get(option) ?? '';
  if (text === '') return null;
  const wanted = new Set(text.split(','));
  const names = known.filter((name) => wanted.has(name));
  if (names.length < wanted.size)
    problems.push(`--${option} is ${JSON.stringify(text)}: use some of ${known.join(',')}`);
  return names;
}

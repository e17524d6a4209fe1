import { countEdits } from '../../base/edit-distance.js';
import { type ConfigMap, asMap, asText, isMap } from '../scopes.js';
import { enterpriseOptions, laterOptions, optionNames } from './option-names.js';

/** An option in config.yaml that some Tarantool 3 refuses, whatever its value. */
export type DoubtfulOption = {
  readonly path: string;
  /** The `if` of its section of `conditional`; null outside of one. */
  readonly condition: string | null;
} & Doubt;

type Doubt =
  | { readonly kind: 'unknown'; readonly likely: string | null }
  /** `since` has the first release of each series with the option. */
  | { readonly kind: 'later'; readonly since: readonly string[] }
  | { readonly kind: 'enterprise' };

/** In all scopes. A node validates the scopes of the other nodes, too. */
export function findDoubtfulOptions(document: ConfigMap): readonly DoubtfulOption[] {
  const { conditional } = document;
  const sections = Array.isArray(conditional) ? conditional.map(asMap) : [];
  return [
    ...inScope(document, { path: '', condition: null, ownKeys: ['conditional', 'include', 'groups'] }),
    ...sections.flatMap((section, index) =>
      inScope(section, {
        path: `conditional[${index}].`,
        condition: asText(section['if']),
        ownKeys: ['if', 'include', 'groups'],
      }),
    ),
  ];
}

/** Null unless the option is unknown to all listed releases. */
export function warnOfOption(option: DoubtfulOption): string | null {
  if (option.kind !== 'unknown') return null;
  const advice =
    option.likely === null ? 'nodes that lack it do not start' : `did you mean ${option.likely}?`;
  return `${option.path} is not a known option of Tarantool: ${advice}`;
}

interface Place {
  /** What precedes the name of an option in messages. */
  readonly path: string;
  readonly condition: string | null;
  /** The keys of a scope that are no options. */
  readonly ownKeys: readonly string[];
}

/** By the key that has scopes, their own keys. */
const innerScopes: ReadonlyMap<string, readonly string[]> = new Map([
  ['groups', ['replicasets']],
  ['replicasets', ['instances', 'leader', 'bootstrap_leader']],
  ['instances', []],
]);

function inScope(scope: ConfigMap, place: Place): readonly DoubtfulOption[] {
  const inner = place.ownKeys.flatMap((key) => {
    const ownKeys = innerScopes.get(key);
    if (ownKeys === undefined) return [];
    return Object.entries(asMap(scope[key])).flatMap(([name, body]) =>
      inScope(asMap(body), { ...place, path: `${place.path}${key}.${name}.`, ownKeys }),
    );
  });
  return [...inMap(scope, '', place), ...inner];
}

const wordsOf = (text: string): readonly string[] => text.split(/\s+/);

/** `parent` is a key of `optionNames`. */
function inMap(map: ConfigMap, parent: string, place: Place): readonly DoubtfulOption[] {
  const { condition, ownKeys } = place;
  const names = wordsOf(optionNames[parent] ?? '');
  return Object.entries(map).flatMap(([name, value]): readonly DoubtfulOption[] => {
    if (ownKeys.includes(name)) return [];
    const path = place.path + name;
    if (names.includes(name)) {
      const option = parent === '' ? name : `${parent}.${name}`;
      const own = doubtsAbout(option, value).map((doubt) => ({ path, condition, ...doubt }));
      return [...own, ...inValue(value, option, { path, condition, ownKeys: [] })];
    }
    const likely = findLikely(name, [...names, ...ownKeys]);
    // In `{password: a,b}`, the rest of the password is a key without a value.
    const isSecret = value === '' && names.some((known) => known.includes('password'));
    return [{ kind: 'unknown', path: isSecret ? `${place.path}<hidden>` : path, condition, likely }];
  });
}

function inValue(value: unknown, option: string, place: Place): readonly DoubtfulOption[] {
  const at = (suffix: string): Place => ({ ...place, path: `${place.path}${suffix}.` });
  if (option in optionNames) return inMap(asMap(value), option, at(''));
  if (!(`${option}.*` in optionNames)) return [];
  const members = Array.isArray(value)
    ? value.map((item: unknown, index) => [`[${index}]`, item] as const)
    : Object.entries(asMap(value)).map(([key, item]) => [`.${key}`, item] as const);
  return members.flatMap(([suffix, item]) => (isMap(item) ? inMap(item, `${option}.*`, at(suffix)) : []));
}

function doubtsAbout(option: string, value: unknown): readonly Doubt[] {
  const later = Object.entries(laterOptions)
    .filter(([, options]) => wordsOf(options).includes(option))
    .map(([since]): Doubt => ({ kind: 'later', since: wordsOf(since) }));
  return value !== null && enterpriseOptions.test(option) ? [...later, { kind: 'enterprise' }] : later;
}

/** With more edits, the name can as well be that of a future option. */
function findLikely(given: string, names: readonly string[]): string | null {
  const spelling = given.toLowerCase().replaceAll('-', '_');
  const near = names.filter((name) => Math.abs(name.length - spelling.length) <= 2);
  return (
    near.find((name) => countEdits(spelling, name) <= 1) ??
    near.find((name) => name.length >= 12 && countEdits(spelling, name) === 2) ??
    null
  );
}

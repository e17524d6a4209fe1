import { findSimilarName } from '../../base/edit-distance.js';
import { asObject } from '../../base/json.js';
import { type ConfigMap, asText } from '../scopes.js';
import { enterpriseOptions, laterOptions, optionNames, tlsOptions } from './option-names.js';

/** An option in config.yaml that at least one supported release or edition of Tarantool 3 refuses, whatever its value. */
export type DoubtfulOption = OptionLocation & Doubt;

interface OptionLocation {
  /** The path from the top of the file, such as `groups.storages.iproto.listen[0].uri`. */
  readonly path: string;
  /** The `if` of the enclosing section of `conditional`, a test of Tarantool's version; null outside such sections. */
  readonly condition: string | null;
}

type Doubt =
  /** No known release has the option. `likely` is the name that was probably meant; null if no known name is similar. */
  | { readonly kind: 'unknown'; readonly likely: string | null }
  /** Releases before `since` lack the option. */
  | { readonly kind: 'later'; readonly since: string }
  /** Only Tarantool Enterprise has the option: before the release `openSince`, or in all releases if that is null. */
  | { readonly kind: 'enterprise'; readonly openSince: string | null };

/** Describes the map of config.yaml that is being searched. */
interface MapContext extends Pick<OptionLocation, 'condition'> {
  /** The path of the map with a final dot; empty at the top of the file. */
  readonly pathPrefix: string;
  /** The keys that are valid in the map although they are not options, such as `groups`. */
  readonly structuralKeys: readonly string[];
}

/**
 * Finds the doubtful options in all scopes of a config.yaml: the top level, groups, replica sets and instances.
 * All scopes matter, because a node also validates the scopes of the other nodes.
 */
export function findDoubtfulOptions(document: ConfigMap): readonly DoubtfulOption[] {
  const unconditionalOptions = searchScope(document, {
    pathPrefix: '',
    condition: null,
    structuralKeys: ['conditional', 'include', 'groups'],
  });

  const { conditional } = document;
  const sections = Array.isArray(conditional) ? conditional.map(asObject) : [];
  const conditionalOptions = sections.flatMap((section, index) =>
    searchScope(section, {
      pathPrefix: `conditional[${index}].`,
      condition: asText(section['if']),
      structuralKeys: ['if', 'include', 'groups'],
    }),
  );
  return [...unconditionalOptions, ...conditionalOptions];
}

/** Returns the warning about an option that no known release has; null for the other kinds. */
export function warnOfOption(option: DoubtfulOption): string | null {
  if (option.kind !== 'unknown') return null;
  const advice =
    option.likely === null ? 'nodes that lack it do not start' : `did you mean ${option.likely}?`;
  return `${option.path} is not a known option of Tarantool: ${advice}`;
}

/** For each key that contains nested scopes, the structural keys of these scopes. */
const nestedStructuralKeys: ReadonlyMap<string, readonly string[]> = new Map([
  ['groups', ['replicasets']],
  ['replicasets', ['instances', 'leader', 'bootstrap_leader']],
  ['instances', []],
]);

/** Searches the options of a scope, and then the scopes nested in it. */
function searchScope(scope: ConfigMap, context: MapContext): readonly DoubtfulOption[] {
  const inNestedScopes = context.structuralKeys.flatMap((key) => {
    const structuralKeys = nestedStructuralKeys.get(key);
    if (structuralKeys === undefined) return [];

    return Object.entries(asObject(scope[key])).flatMap(([name, nestedScope]) => {
      const pathPrefix = `${context.pathPrefix}${key}.${name}.`;
      return searchScope(asObject(nestedScope), { ...context, pathPrefix, structuralKeys });
    });
  });
  return [...searchMap(scope, '', context), ...inNestedScopes];
}

const splitWords = (text: string): readonly string[] => text.split(/\s+/);

/**
 * Searches a map of options recursively. `schemaPath` is the key under which `optionNames` lists the valid names:
 * '' for a scope itself, or a path within a scope such as `iproto.listen.*`, where `*` is any item or key.
 */
function searchMap(map: ConfigMap, schemaPath: string, context: MapContext): readonly DoubtfulOption[] {
  const { pathPrefix, condition, structuralKeys } = context;
  const knownNames = splitWords(optionNames[schemaPath] ?? '');

  return Object.entries(map).flatMap(([name, value]): readonly DoubtfulOption[] => {
    if (structuralKeys.includes(name)) return [];

    if (!knownNames.includes(name)) {
      const likely = findSimilarName(name, [...knownNames, ...structuralKeys]);
      // An unknown key can be a piece of a password, and must then not be printed: in `{password: a,b}`, YAML reads `b`
      // as a key with the value ''.
      const mayBeSecret = value === '' && knownNames.some((known) => known.includes('password'));
      const displayName = mayBeSecret ? '<hidden>' : name;
      return [{ kind: 'unknown', path: pathPrefix + displayName, condition, likely }];
    }

    const location = { path: pathPrefix + name, condition };
    const optionSchemaPath = schemaPath === '' ? name : `${schemaPath}.${name}`;
    const restrictions = findRestrictions(optionSchemaPath, value).map((doubt) => ({
      ...location,
      ...doubt,
    }));
    return [...restrictions, ...searchValue(value, optionSchemaPath, location)];
  });
}

/** Searches the value of a known option, if that is a map of options or a collection of such maps. */
function searchValue(
  value: unknown,
  schemaPath: string,
  { path, condition }: OptionLocation,
): readonly DoubtfulOption[] {
  const createContext = (mapPath: string): MapContext => ({
    pathPrefix: `${mapPath}.`,
    condition,
    structuralKeys: [],
  });
  if (schemaPath in optionNames) return searchMap(asObject(value), schemaPath, createContext(path));

  const itemSchemaPath = `${schemaPath}.*`;
  if (!(itemSchemaPath in optionNames)) return [];
  return listItems(value, path).flatMap((item) =>
    searchMap(asObject(item.value), itemSchemaPath, createContext(item.path)),
  );
}

/** Returns the items of a list, or the values of a map, each with its path. */
function listItems(collection: unknown, path: string): readonly { path: string; value: unknown }[] {
  if (Array.isArray(collection))
    return collection.map((value: unknown, index) => ({ path: `${path}[${index}]`, value }));
  return Object.entries(asObject(collection)).map(([key, value]) => ({ path: `${path}.${key}`, value }));
}

/** Returns what a known option needs: a later release, the Enterprise edition, both or neither. */
function findRestrictions(schemaPath: string, value: unknown): readonly Doubt[] {
  const doubts: Doubt[] = [];
  for (const [since, options] of Object.entries(laterOptions)) {
    if (splitWords(options).includes(schemaPath)) doubts.push({ kind: 'later', since });
  }
  // The Community edition accepts an Enterprise option as long as its value is null.
  if (value === null) return doubts;
  if (enterpriseOptions.test(schemaPath)) doubts.push({ kind: 'enterprise', openSince: null });
  if (tlsOptions.paths.test(schemaPath)) doubts.push({ kind: 'enterprise', openSince: tlsOptions.openSince });
  return doubts;
}

import { asObject } from '../../base/json.js';
import type { ClusterDefinition } from '../../config/cluster-config.js';
import type { CustomOperation, NamedCode } from '../../extensions/declaration.js';
import {
  asDeclaredList,
  isNonEmptyMap,
  type DeclaredMap,
} from '../../records/declaration/declared-entries.js';
import { snakeCase } from '../../records/model/names.js';
import { listDeclaredSpaces, ruleKinds, type Space } from '../../records/model/space.js';
import { filterOperators } from '../../records/values/filter-operators.js';

/* What each version after 0.5.0 has added to config.yaml and to custom code. A new key or option needs an entry in `additions`. */

type TaskOrRoute = NamedCode & Pick<CustomOperation, 'readOwnWrites'>;

export interface ReleasedCode {
  readonly operations: readonly (NamedCode & Pick<CustomOperation, 'root' | 'result'>)[];
  readonly tasks: readonly (TaskOrRoute & { readonly each?: unknown })[];
  readonly routes: readonly TaskOrRoute[];
}

export interface ReleasedProject
  extends Pick<ClusterDefinition, 'readOwnWrites' | 'rebuildMinRows'>, Partial<ReleasedCode> {
  readonly declaration: Pick<ClusterDefinition['declaration'], 'given' | 'givenAccess' | 'removedSpaces'>;
  readonly spaces?: readonly Space[];
}

export interface NewerKey {
  /** The first version that knows the key. */
  readonly version: string;
  /** A path such as `spaces.rooms.fields[1].immutable`, or a place in the code with what it uses. */
  readonly place: string;
}

/** Each function lists the uses of what the version has added. Paths are relative to the function's argument. */
interface Additions {
  readonly version: string;
  readonly inSettings?: (project: ReleasedProject) => readonly string[];
  readonly inSpace?: (space: DeclaredMap) => readonly string[];
  readonly inField?: (field: DeclaredMap) => readonly string[];
  readonly inCode?: (project: ReleasedProject) => readonly string[];
}

const additions: readonly Additions[] = [
  {
    version: '0.6.0',
    inSettings: ({ declaration }) => (declaration.givenAccess === undefined ? [] : ['access']),
    inSpace: (space) => [...findKeys(space, ['checks', 'expires']), ...findInheritedRules(space)],
    inField: (field) => [
      ...findKeys(field, ['immutable', 'same', 'transitions', 'pattern', 'lowercase']),
      ...(field['type'] === 'varbinary' ? findKeys(field, ['min', 'max']) : []),
      ...findInheritedRules(field),
    ],
  },
  {
    version: '0.7.0',
    inSettings: ({ readOwnWrites, spaces = [] }) => [
      ...(readOwnWrites === undefined ? [] : ['read_own_writes']),
      ...listDeclaredSpaces(spaces)
        .filter(({ updateCases }) => updateCases !== null)
        .map(({ name }) => `spaces.${name}.update`),
    ],
    inSpace: (space) => findKeys(space, ['derived']),
    inField: (field) => [
      ...(isNonEmptyMap(field['on_update']) ? ['on_update.claim'] : []),
      ...findKeys(field, ['tree', 'inverse_row', 'scale']),
      ...(field['type'] === 'text' ? ['type'] : []),
      ...(hasInitialValue(field) ? ['default'] : []),
    ],
    inCode({ operations = [], tasks = [], routes = [], readOwnWrites }) {
      const withOneFunction = operations.filter(
        ({ root, result }) => root === 'Mutation' && result === undefined,
      );
      // Code without the option has the value of config.yaml.
      const withOwnSetting = [...tasks, ...routes].filter((code) => code.readOwnWrites !== readOwnWrites);
      const withEach = tasks.filter(({ each }) => each !== undefined);
      return [
        ...describeUses(withOneFunction, 'one function'),
        ...describeUses(withOwnSetting, 'readOwnWrites'),
        ...describeUses(withEach, 'each'),
      ];
    },
  },
  {
    version: '0.8.0',
    inSettings: ({ declaration, rebuildMinRows }) => [
      ...(declaration.removedSpaces === undefined ? [] : ['removed_spaces']),
      ...(rebuildMinRows === undefined ? [] : ['rebuild_min_rows']),
    ],
  },
];

/** Lists everything in a project that version 0.5.0 does not know. */
export function listNewerKeys(project: ReleasedProject): readonly NewerKey[] {
  return additions.flatMap((added) =>
    Array.from(findUses(project, added), (place) => ({ version: added.version, place })),
  );
}

function* findUses(project: ReleasedProject, added: Additions): Iterable<string> {
  yield* added.inSettings?.(project) ?? [];
  for (const [name, entry] of Object.entries(asObject(project.declaration.given))) {
    const space = asObject(entry);
    for (const path of added.inSpace?.(space) ?? []) yield `spaces.${name}.${path}`;
    for (const [index, field] of asDeclaredList(space['fields']).entries()) {
      for (const path of added.inField?.(asObject(field)) ?? [])
        yield `spaces.${name}.fields[${index}].${path}`;
    }
  }
  yield* added.inCode?.(project) ?? [];
}

const findKeys = (entry: DeclaredMap, keys: readonly string[]): readonly string[] =>
  keys.filter((key) => key in entry);

const hasInitialValue = (field: DeclaredMap): boolean =>
  field['is_nullable'] === true && field['default'] != null && !isNonEmptyMap(field['default']);

const describeUses = (users: readonly NamedCode[], feature: string): readonly string[] =>
  users.map(({ place, name }) => `${place}: ${name} has ${feature}`);

const inheritedRules: readonly unknown[] = ['readable', 'writable'];
/** The keys of a rule whose values are data, which can happen to be the word `readable`. */
const valueKeys = ['claim', ...filterOperators.map(({ name }) => name)];

const findInheritedRules = (entry: DeclaredMap): readonly string[] =>
  ruleKinds.flatMap((kind) => listInheritedRules(entry[kind], kind));

function listInheritedRules(rule: unknown, path: string): readonly string[] {
  if (inheritedRules.includes(rule)) return [path];
  if (Array.isArray(rule))
    return rule.flatMap((item, index) => listInheritedRules(item, `${path}[${index}]`));
  return Object.entries(asObject(rule))
    .filter(([key]) => !valueKeys.includes(snakeCase(key)))
    .flatMap(([key, value]) => listInheritedRules(value, `${path}.${key}`));
}

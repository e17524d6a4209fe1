import { listFilterShapes, type CustomOperation, type NamedCode } from '../../extensions/declaration.js';

/* Finds what each version after 0.5.0 has added to custom code. */

type Code = NamedCode & Partial<Pick<CustomOperation, 'args' | 'rows' | 'readOwnWrites'>>;

export interface ReleasedCode {
  readonly operations: readonly (Code & Pick<CustomOperation, 'root' | 'result'>)[];
  readonly tasks: readonly (Code &
    Partial<Record<'each' | 'as' | 'onDone' | 'touch' | 'tracked', unknown>>)[];
  readonly routes: readonly Code[];
}

export interface NewerKey {
  /** The first version that knows the key. */
  readonly version: string;
  /** A path such as `spaces.rooms.fields.hotel.immutable`, or a place in the code with what it uses. */
  readonly place: string;
}

const describeUses = (version: string, feature: string, users: readonly NamedCode[]): readonly NewerKey[] =>
  users.map(({ place, name }) => ({ version, place: `${place}: ${name} has ${feature}` }));

const hasFilter = ({ args = {} }: Code): boolean => listFilterShapes(Object.values(args)).length > 0;

/** `readOwnWrites` is the setting of config.yaml, which code without the option has too. */
export function listNewerCode(
  { operations = [], tasks = [], routes = [] }: Partial<ReleasedCode>,
  readOwnWrites: boolean | undefined,
): readonly NewerKey[] {
  const withOneFunction = operations.filter(
    ({ root, result }) => root === 'Mutation' && result === undefined,
  );
  const withOwnSetting = [...tasks, ...routes].filter((code) => code.readOwnWrites !== readOwnWrites);
  const withListedRows = [...operations, ...tasks, ...routes].filter(({ rows }) => typeof rows === 'object');
  const withoutTouch = tasks.filter(({ touch }) => touch === false);
  const listTasksWith = (option: 'each' | 'as' | 'onDone' | 'tracked') =>
    tasks.filter((task) => task[option] !== undefined);
  return [
    ...describeUses('0.7.0', 'one function', withOneFunction),
    ...describeUses('0.7.0', 'readOwnWrites', withOwnSetting),
    ...describeUses('0.7.0', 'each', listTasksWith('each')),
    ...describeUses('0.8.0', 't.filter', [...operations, ...tasks].filter(hasFilter)),
    ...describeUses('0.8.0', 'a list in rows', withListedRows),
    ...describeUses('0.8.0', 'as', listTasksWith('as')),
    ...describeUses('0.8.0', 'onDone', listTasksWith('onDone')),
    ...describeUses('0.8.0', 'touch', withoutTouch),
    ...describeUses('0.9.0', 'tracked', listTasksWith('tracked')),
  ];
}

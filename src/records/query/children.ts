import { BadInputError, parseBoth, parseEach } from '../../base/errors.js';
import { asObject } from '../../base/json.js';
import { findField, findSpace, type Space, type SpaceField } from '../model/space.js';
import { parseItems, parseNewRows, parseRemoval, parseUpdate, type Input } from './inputs.js';
import { asChild, maxSequenceSteps, type Step, type StepKind } from './write.js';

/* The children of a row are the rows that refer to it. Its input has them under the name of their list. */

/** The input of one row, before it is checked. */
export interface GivenRow {
  readonly kind: StepKind;
  readonly space: Space;
  readonly input: Input;
  readonly path: string;
}

export interface Children {
  /** Of the list. */
  readonly name: string;
  readonly space: Space;
  /** It refers to the parent. */
  readonly field: SpaceField;
}

export const childrenOf = (
  { referrers, incrementName }: Space,
  spaces: readonly Space[],
): readonly Children[] =>
  referrers.flatMap(({ graphqlName: name, space: other, field }) => {
    const space = findSpace(other, spaces);
    return space.isReadOnly || name === incrementName
      ? []
      : { name, space, field: findField(field.name, space) };
  });

/** Children of one kind. `place` is that of their parent among all rows of the mutation. */
interface ChildList extends Omit<Children, 'name'>, Pick<GivenRow, 'kind' | 'path'> {
  readonly inputs: readonly unknown[];
  readonly place: number;
}

/** Removals come first, so that the other children can take their unique values. */
export const childKinds = ['remove', 'update', 'add'] as const;

function listsIn(
  { kind, space, input, path }: GivenRow,
  place: number,
  spaces: readonly Space[],
): ChildList[] {
  if (space.referrers.every(({ graphqlName }) => input[graphqlName] == null)) return [];
  return childrenOf(space, spaces).flatMap(({ name, ...children }) => {
    const listOf = (of: StepKind, inputs: unknown, at: string) =>
      Array.isArray(inputs) && inputs.length > 0 ? [{ ...children, kind: of, inputs, path: at, place }] : [];
    if (kind === 'add') return listOf(kind, input[name], `${path}.${name}`);
    const changes = asObject(kind === 'update' ? input[name] : null);
    return childKinds.flatMap((of) => listOf(of, changes[of], `${path}.${name}.${of}`));
  });
}

/** The rows of a mutation with their children, level by level. Ends soon after the limit of rows. */
export function treeOf(roots: readonly GivenRow[], spaces: readonly Space[]) {
  const lists: ChildList[] = [];
  if (roots.every(({ space }) => space.referrers.length === 0)) return { rows: roots, lists };
  const rows = [...roots];
  for (const [place, row] of rows.entries()) {
    for (const list of rows.length > maxSequenceSteps ? [] : listsIn(row, place, spaces)) {
      lists.push(list);
      for (const [at, input] of list.inputs.slice(0, maxSequenceSteps + 1).entries())
        rows.push({
          kind: list.kind,
          space: list.space,
          input: asObject(input),
          path: `${list.path}[${at}]`,
        });
    }
  }
  return { rows, lists };
}

export const tooManyRows = (): BadInputError =>
  new BadInputError('input', `would change more than ${maxSequenceSteps} rows`);

const parseList = ({ kind, space, field, inputs, path }: ChildList): readonly Step[] =>
  kind === 'add'
    ? parseNewRows(space, inputs, path, field)
    : parseItems(space, inputs, path, kind === 'update' ? parseUpdate : parseRemoval);

/** The steps of the roots, then those of each list of children. @throws BadInputError */
export function parseTree(
  { rows, lists }: ReturnType<typeof treeOf>,
  parseRoots: () => readonly Step[],
): readonly (readonly Step[])[] {
  if (lists.length === 0) return [parseRoots()];
  const [roots, parsed] = parseBoth(parseRoots, () =>
    parseEach(lists, (list) => ({ ...list, steps: parseList(list) })),
  );
  if (rows.length > maxSequenceSteps) throw tooManyRows();
  const all = [...roots];
  const attach = ({ steps, place, field }: (typeof parsed)[number]) => {
    const first = all.length;
    for (const step of steps) all.push(asChild(step, { place, field }, all));
    return all.slice(first);
  };
  return [roots, ...parsed.map(attach)];
}

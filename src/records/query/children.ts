import { BadInputError, parseBoth, parseEach } from '../../base/errors.js';
import { asObject } from '../../base/json.js';
import { findField, findSpace, type Space, type SpaceField } from '../model/space.js';
import { parseItems, parseNewRows, parseRemoval, parseUpdate, type Input } from './inputs.js';
import { linkToParent, maxSequenceSteps, type WriteStep, type StepKind } from './write.js';

/*
 * Parses nested mutations. The children of a row are the rows that refer to it, such as the employees of a department.
 * The input of a row can contain inputs for its children, to any depth. Each row becomes one `WriteStep` of a single
 * transaction.
 */

/** The input of one row, before it is checked. */
export interface UnparsedRow {
  readonly kind: StepKind;
  readonly space: Space;
  readonly input: Input;
  /** Names the input in errors, such as `input.employees[3]`. */
  readonly path: string;
}

/** A relation from a parent to its children. */
export interface ChildRelation {
  /** The GraphQL name of the parent's list of children, such as `employees`. */
  readonly name: string;
  /** The space of the children. */
  readonly space: Space;
  /** The foreign key by which a child refers to its parent. */
  readonly field: SpaceField;
}

/** Returns the relations whose children can be written together with a row of `parent`. */
export function listChildRelations(parent: Space, spaces: readonly Space[]): readonly ChildRelation[] {
  const relations: ChildRelation[] = [];
  for (const referrer of parent.referrers) {
    const name = referrer.graphqlName;
    const space = findSpace(referrer.space, spaces);
    // The input of an update already uses `incrementName` for the amounts that it adds to fields.
    const isInputNameTaken = name === parent.incrementName;
    if (space.isReadOnly || isInputNameTaken) continue;
    relations.push({ name, space, field: findField(referrer.field.name, space) });
  }
  return relations;
}

/** The inputs of the children that one parent adds, updates or removes in one relation. */
interface ChildList {
  readonly kind: StepKind;
  readonly space: Space;
  /** The foreign key by which a child refers to its parent. */
  readonly field: SpaceField;
  readonly inputs: readonly unknown[];
  readonly path: string;
  /** The index of the parent in `InputTree.rows`. */
  readonly parentIndex: number;
}

/** The nested input of a mutation, flattened. */
interface InputTree {
  /** The top-level rows, followed by the rows of each of the `lists`. */
  readonly rows: readonly UnparsedRow[];
  readonly lists: readonly ChildList[];
}

/** Removals come first, so that the other children can take their unique values. */
export const childKinds = ['remove', 'update', 'add'] as const;

/** Returns the non-empty lists of direct children in the input of a row. */
function findChildLists(parent: UnparsedRow, parentIndex: number, spaces: readonly Space[]): ChildList[] {
  const hasChildren = parent.space.referrers.some(({ graphqlName }) => parent.input[graphqlName] != null);
  if (!hasChildren) return [];

  const lists: ChildList[] = [];
  for (const { name, space, field } of listChildRelations(parent.space, spaces)) {
    const addList = (kind: StepKind, inputs: unknown, path: string): void => {
      if (Array.isArray(inputs) && inputs.length > 0)
        lists.push({ kind, space, field, inputs, path, parentIndex });
    };

    // A new parent has a plain list of new children. An updated parent has `{ remove, update, add }`.
    if (parent.kind === 'add') {
      addList('add', parent.input[name], `${parent.path}.${name}`);
    } else if (parent.kind === 'update') {
      const inputsByKind = asObject(parent.input[name]);
      for (const kind of childKinds) addList(kind, inputsByKind[kind], `${parent.path}.${name}.${kind}`);
    }
  }
  return lists;
}

/** Returns the rows of a list. An oversized list is cut one row beyond the limit, which is enough to reject it later. */
function listChildRows({ kind, space, inputs, path }: ChildList): readonly UnparsedRow[] {
  return inputs
    .slice(0, maxSequenceSteps + 1)
    .map((input, index) => ({ kind, space, input: asObject(input), path: `${path}[${index}]` }));
}

/** Collects the top-level rows of a mutation and their descendants, breadth-first. Stops once there are too many rows. */
export function collectInputTree(roots: readonly UnparsedRow[], spaces: readonly Space[]): InputTree {
  const lists: ChildList[] = [];
  if (roots.every(({ space }) => space.referrers.length === 0)) return { rows: roots, lists };

  const rows = [...roots];
  // The loop also visits the rows that it appends.
  for (const [index, row] of rows.entries()) {
    if (rows.length > maxSequenceSteps) break;
    for (const list of findChildLists(row, index, spaces)) {
      lists.push(list);
      rows.push(...listChildRows(list));
    }
  }
  return { rows, lists };
}

export const createTooManyRowsError = (): BadInputError =>
  new BadInputError('input', `would change more than ${maxSequenceSteps} rows`);

function parseChildList({ kind, space, field, inputs, path }: ChildList): readonly WriteStep[] {
  if (kind === 'add') return parseNewRows(space, inputs, path, field);
  const parseItem = kind === 'update' ? parseUpdate : parseRemoval;
  return parseItems(space, inputs, path, parseItem);
}

/**
 * Parses all rows into lists of steps. The first list has the top-level rows. A further list follows for each list of
 * children, whose steps are linked to the step of their parent.
 * @throws BadInputError with the errors of all rows
 */
export function parseInputTree(
  { rows, lists }: InputTree,
  parseRoots: () => readonly WriteStep[],
): readonly (readonly WriteStep[])[] {
  if (lists.length === 0) return [parseRoots()];

  const parseChildren = () => parseEach(lists, (list) => ({ list, steps: parseChildList(list) }));
  const [rootSteps, parsedLists] = parseBoth(parseRoots, parseChildren);
  if (rows.length > maxSequenceSteps) throw createTooManyRowsError();

  const stepLists = [rootSteps];
  // `allSteps` gets one step for each of `rows`, in the same order. So `parentIndex`, an index into `rows`, also finds the parent's step.
  const allSteps = [...rootSteps];
  for (const { list, steps } of parsedLists) {
    const parent = { place: list.parentIndex, field: list.field };
    const listStart = allSteps.length;
    for (const step of steps) allSteps.push(linkToParent(step, parent, allSteps));
    stepLists.push(allSteps.slice(listStart));
  }
  return stepLists;
}

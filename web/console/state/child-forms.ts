import type { SpaceDescription } from '../../spaces.js';
import type { ChildList } from '../graphql/row-queries.js';
import {
  type Edits,
  type RowFormState,
  type FormProblems,
  listEditableFields,
  buildInvalidInput,
  parseForm,
} from './record-form.js';
import { copySharedTexts } from './shared-values.js';

/*
 * A family form is the form of a parent row together with the forms of its new children, which are rows that refer to the parent: an
 * order and its new lines, for example. One mutation saves the whole family.
 */

/** The edits of each new child, by the name of its list. */
export type ChildEdits = Readonly<Record<string, readonly Edits[]>>;

/** The largest number of children that one mutation can add to one list. */
export const maxNewChildren = 100;

/**
 * Returns the lists of children that a row of `parentSpace` has in the spaces (tables) that the user may read. With `mutationKind`,
 * returns only the lists to which that mutation of the parent can add children.
 */
export function findChildLists(
  parentSpace: SpaceDescription,
  readableSpaces: readonly SpaceDescription[],
  mutationKind?: 'add' | 'update',
): readonly ChildList[] {
  const lists: ChildList[] = [];
  for (const referrer of parentSpace.referrers) {
    const childSpace = readableSpaces.find((space) => space.many === referrer.many);
    const reference = childSpace?.fields.find((field) => field.name === referrer.field);
    if (childSpace === undefined || reference === undefined) continue;
    if (mutationKind !== undefined && !referrer.canAddIn[mutationKind]) continue;

    // The reference to the parent is implied, so it needs neither a column nor an input.
    const fields = childSpace.fields.filter((field) => field !== reference);
    lists.push({ name: referrer.name, reference, space: { ...childSpace, fields } });
  }
  return lists;
}

export interface FamilyForm {
  /** The space of the parent. */
  readonly space: SpaceDescription;
  /** The form of the parent. Its `row` is null if the parent is new. */
  readonly form: RowFormState;
  readonly lists: readonly ChildList[];
  readonly children: ChildEdits;
}

/** The form of one row of a family. */
export interface PrefixedForm {
  /** The path of the row in the mutation input, as errors of the gateway write it: `lines[2].`. Empty for the parent. */
  readonly prefix: string;
  readonly space: SpaceDescription;
  readonly form: RowFormState;
}

/** Returns a form for each new child in one list. A child starts with the values that it must share with its parent (`same`). */
export function listChildForms(
  family: FamilyForm,
  { name, space, reference }: ChildList,
): readonly PrefixedForm[] {
  // A new parent takes its children as `lines: [...]`, an existing parent as `lines: { add: [...] }`.
  const listPath = family.form.row === null ? name : `${name}.add`;
  const newChildren = family.children[name] ?? [];

  const prefilledTexts = new Map(copySharedTexts(family, { space, reference }));
  if (family.form.row !== null) prefilledTexts.set(reference.name, family.form.row.id);

  return newChildren.map((edits, index) => ({
    prefix: `${listPath}[${index}].`,
    space,
    form: { row: null, edits, prefilledTexts, parentReference: reference },
  }));
}

/**
 * Returns the paths at which the form can show a problem. The paths of a child's inputs (`lines[2].price`) come before the path of the
 * whole child (`lines[2]`), because they are more specific.
 */
export function listProblemLocations(family: FamilyForm): readonly { readonly name: string }[] {
  const locations: { readonly name: string }[] = listEditableFields(family.space, family.form.row);

  const childForms = family.lists.flatMap((list) => listChildForms(family, list));
  for (const { prefix, space, form } of childForms) {
    for (const field of listEditableFields(space, form.row)) locations.push({ name: prefix + field.name });

    const prefixWithoutDot = prefix.slice(0, -1);
    locations.push({ name: prefixWithoutDot });
  }
  return locations;
}

/** Returns the edits without the children in which the user has typed nothing. */
export function dropBlankChildren(children: ChildEdits): ChildEdits {
  const editedChildren: Record<string, readonly Edits[]> = {};
  for (const [listName, newChildren] of Object.entries(children)) {
    editedChildren[listName] = newChildren.filter((edits) => Object.keys(edits).length > 0);
  }
  return editedChildren;
}

interface ParsedFamily {
  readonly input: object;
  readonly problems: FormProblems;
  /** True if the gateway is certain to refuse the input. It can then be sent safely, to learn the problems of the other fields. */
  readonly isRefused: boolean;
}

/** Converts the forms of a family to the input of one mutation, and collects their problems by path. */
export function parseFamily(family: FamilyForm): ParsedFamily {
  const problems: Record<string, string> = {};
  let isRefused = false;

  /** Returns the input for one row. If the row has problems, the input is made invalid on purpose where that is possible. */
  function parseAndRecordProblems({ prefix, space, form }: PrefixedForm): object {
    const parsed = parseForm(space, form);
    for (const [name, problem] of Object.entries(parsed.problems)) problems[prefix + name] = problem;

    const invalidInput = buildInvalidInput(space, parsed);
    if (invalidInput === null) return parsed.input;
    isRefused = true;
    return invalidInput;
  }

  const isParentNew = family.form.row === null;
  const listInputs: Record<string, object> = {};
  for (const list of family.lists) {
    const childInputs = listChildForms(family, list).map(parseAndRecordProblems);
    if (childInputs.length === 0) continue;
    listInputs[list.name] = isParentNew ? childInputs : { add: childInputs };
  }

  const parentInput = parseAndRecordProblems({ prefix: '', space: family.space, form: family.form });
  return { input: { ...parentInput, ...listInputs }, problems, isRefused };
}

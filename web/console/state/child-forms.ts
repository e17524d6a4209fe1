import { camelCaseToWords, type FieldDescription, type SpaceDescription } from '../../spaces.js';
import { getCellValue } from '../graphql/records.js';
import type { ApiError } from '../graphql/response.js';
import type { ChildList } from '../graphql/row-queries.js';
import { buildRemovalInput, buildInvalidInput } from './record-dialog.js';
import {
  type Edits,
  type RowFormState,
  type FormProblems,
  type ProblemLocation,
  assignErrorsToInputs,
  listSavedFields,
  parseForm,
} from './record-form.js';
import type { ChildChange, ChildChanges } from './child-changes.js';
import { copySharedTexts } from './shared-value-dialogs.js';
import { parseInputText } from './values.js';

/*
 * A family form is the form of a parent row together with the forms of its new and changed children, which are rows that refer to the
 * parent: an order and its lines, for example. One transaction saves the whole family.
 *
 * The mutation of the parent cannot change which parent a row has. So the rows that are put in or taken out (moved) have a bulk update.
 */

/** The edits of each new child, by the name of its list. */
export type ChildEdits = Readonly<Record<string, readonly Edits[]>>;

/** The largest number of children that one mutation can add to one list. The same limit applies to updates and to removals. */
export const maxWrittenChildren = 100;

/**
 * Returns the lists of children that a row of `parentSpace` has in the spaces that the user may read. With `mutationKind`, returns only
 * the lists whose children that mutation of the parent can write.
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

    const canMove = mutationKind !== 'add' && reference.can.update && childSpace.updateMany.name !== '';
    const can = {
      add: referrer.canAddIn[mutationKind ?? 'update'],
      update: mutationKind !== 'add' && referrer.canUpdate && childSpace.can.update,
      remove: mutationKind !== 'add' && referrer.canRemove,
      putIn: canMove,
      takeOut: canMove && reference.isNullable,
    };
    if (mutationKind !== undefined && !Object.values(can).includes(true)) continue;

    const [primaryKey = []] = childSpace.upsertKeys;
    const isOwned = reference.relation?.onRemove === 'cascade' || primaryKey[0] === reference.name;

    // The reference to the parent is implied, so it needs neither a column nor an input.
    const fields = childSpace.fields.filter((field) => field !== reference);
    lists.push({
      name: referrer.name,
      rowName: referrer.rowName,
      reference,
      space: { ...childSpace, fields },
      can,
      isOwned,
      omitsHidden: referrer.omitsHidden === true,
    });
  }
  return lists;
}

export const canChangeChildren = ({ can }: ChildList): boolean => can.update || can.remove || can.putIn;

export interface FamilyForm {
  /** The space of the parent. */
  readonly space: SpaceDescription;
  /** The form of the parent. Its `row` is null if the parent is new. */
  readonly form: RowFormState;
  readonly lists: readonly ChildList[];
  readonly children: ChildEdits;
  readonly changes: ChildChanges;
}

/** The form of one row of a family. */
export interface PrefixedForm {
  /** The beginning of the names of the row's inputs, such as `lines[2].`. Empty for the parent. */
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

/** Returns the form of a stored child. The prefix has the id of the child, because its position in the mutation changes with each edit. */
export function buildStoredChildForm(
  family: FamilyForm,
  { name, space, reference }: ChildList,
  { row, edits }: ChildChange,
): PrefixedForm {
  // `same` can compare the reference to the parent, which the query for the children omits.
  const wholeRow = { ...row, [reference.name]: family.form.row?.id ?? null };
  return {
    prefix: `${name}[#${encodeURIComponent(row.id)}].`,
    space,
    form: { row: wholeRow, edits, parentReference: reference },
  };
}

/** A child in the input of the mutation. */
interface WrittenChild extends PrefixedForm {
  readonly kind: 'add' | 'update' | 'remove' | 'move';
  /** The path of the child in the input, as errors of the gateway write it: `lines.update[2]`. */
  readonly path: string;
}

/** Returns the name under which a problem of a child as a whole is listed: the prefix without its final dot. */
export const getChildName = ({ prefix }: PrefixedForm): string => prefix.slice(0, -1);

/** Returns the children of one list that saving would remove, update, move or add. */
export function listWrittenChildren(family: FamilyForm, list: ChildList): readonly WrittenChild[] {
  const changes = family.changes[list.name] ?? [];
  const listStored = (kind: 'update' | 'remove') =>
    changes
      .filter(({ isRemoved, move }) => move === undefined && isRemoved === (kind === 'remove'))
      .map((change, index) => ({
        ...buildStoredChildForm(family, list, change),
        kind,
        path: `${list.name}.${kind}[${index}]`,
      }));

  const added = listChildForms(family, list).map((child): WrittenChild => ({
    ...child,
    kind: 'add',
    path: getChildName(child),
  }));
  const moved = listMovedChildren(family, list.space).filter((child) => child.list === list);
  return [...listStored('remove'), ...listStored('update'), ...moved, ...added];
}

interface MovedChild extends WrittenChild {
  readonly list: ChildList;
  readonly isTakenOut: boolean;
}

/** Returns the moved rows of one space, in the order of their bulk update. Each form also has an edit of the reference. */
function listMovedChildren(family: FamilyForm, { many }: SpaceDescription): readonly MovedChild[] {
  const parentId = family.form.row?.id ?? '';
  const changes = family.lists
    .filter(({ space }) => space.many === many)
    .flatMap((list) => (family.changes[list.name] ?? []).map((change) => ({ list, change })));
  // Under a unique key, a row must leave before another row can take its place.
  const moves = ['out', 'in'].flatMap((move) => changes.filter(({ change }) => change.move === move));

  return moves.map(({ list, change }, index) => {
    const { reference } = list;
    const { prefix, space, form } = buildStoredChildForm(family, list, change);
    const isTakenOut = change.move === 'out';
    const seen = isTakenOut ? parseInputText(parentId, reference) : getCellValue(change.row, reference);
    const text = isTakenOut ? '' : parentId;
    return {
      kind: 'move',
      path: `${many}[${index}]`,
      prefix,
      space: { ...space, fields: [...space.fields, reference] },
      form: { ...form, edits: { ...form.edits, [reference.name]: { text, seen } } },
      list,
      isTakenOut,
    };
  });
}

/** True if a rule of the row tests a value that the form writes. A new row has all of its values written. */
const isRuleSuspect = ({ row, edits }: RowFormState, { name, isTestedByRule }: FieldDescription): boolean =>
  isTestedByRule === true && (row === null || Object.hasOwn(edits, name));

/** Returns the places at which the form can show a problem. The inputs of a child come before the whole child, because they are more specific. */
function listProblemLocations(family: FamilyForm): readonly ProblemLocation[] {
  const locations: ProblemLocation[] = listSavedFields(family.space, family.form).map((field) => ({
    name: field.name,
    isSuspect: isRuleSuspect(family.form, field),
  }));

  for (const child of family.lists.flatMap((list) => listWrittenChildren(family, list))) {
    const { prefix, path, space, form } = child;
    const fields = child.kind === 'remove' ? [] : listSavedFields(space, form);
    // The reference to the parent has no input that could show its problem.
    const inputFields = fields.filter((field) => field !== form.parentReference);
    for (const field of inputFields) {
      const { name } = field;
      locations.push({ name: prefix + name, path: `${path}.${name}`, isSuspect: isRuleSuspect(form, field) });
    }

    const wholeChild = { name: getChildName(child), path, subject: `This ${camelCaseToWords(space.one)}` };
    const reference = form.parentReference;
    if (child.kind === 'move' && reference !== undefined && reference.name === space.treeField) {
      const title = `${wholeChild.subject} cannot be put in`;
      locations.push({ ...wholeChild, path: `${path}.${reference.name}`, title });
    }
    locations.push(wholeChild);
  }
  return locations;
}

/** Matches the end of the path at which the gateway reports that a stored child differs, or is missing. */
const storedChildPath = /\[\d+\]\.(expected|id)$/;

/** True if the mutation has failed because another user has changed or removed a stored child. */
export function isChildConflict({ code, errors }: ApiError): boolean {
  return /_(CHANGED|NOT_FOUND)$/.test(code) && errors.some(({ field }) => storedChildPath.test(field ?? ''));
}

/** Returns the messages of a gateway error, by the names of the inputs that they concern. `family` is the form as it was sent. */
export function assignErrorToFamily(family: FamilyForm, error: ApiError | null): FormProblems {
  if (error === null) return {};
  const spaces = [family.space, ...family.lists.map(({ space }) => space)];
  const problems = assignErrorsToInputs(listProblemLocations(family), error, spaces);
  if (!isChildConflict(error)) return problems;
  return { '': 'Nothing was saved, because a row was changed in the meantime.', ...problems };
}

/** Returns the edits without the children in which the user has typed nothing. */
export function dropBlankChildren(children: ChildEdits): ChildEdits {
  const editedChildren: Record<string, readonly Edits[]> = {};
  for (const [listName, newChildren] of Object.entries(children)) {
    editedChildren[listName] = newChildren.filter((edits) => Object.keys(edits).length > 0);
  }
  return editedChildren;
}

/** The bulk update of the moved rows of one space. */
export interface MoveBatch {
  readonly space: SpaceDescription;
  readonly input: object;
  readonly takesOut: boolean;
}

export interface ParsedFamily {
  /** The input of the parent's mutation. Null if the form only moves rows. */
  readonly input: object | null;
  readonly moves: readonly MoveBatch[];
  readonly problems: FormProblems;
  /** True if the gateway is certain to refuse the input. It can then be sent safely, to learn the problems of the other fields. */
  readonly isRefused: boolean;
}

/** Converts the forms of a family to the inputs of their mutations, and collects their problems by path. */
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
    const children = listWrittenChildren(family, list).filter(({ kind }) => kind !== 'move');
    if (children.length === 0) continue;

    const inputsByKind: Partial<Record<WrittenChild['kind'], object[]>> = {};
    for (const child of children) {
      const { kind, space, form } = child;
      const inputs = inputsByKind[kind] ?? [];
      inputsByKind[kind] = inputs;
      if (kind === 'remove' && form.row !== null) inputs.push(buildRemovalInput(space, form.row));
      else inputs.push(parseAndRecordProblems(child));

      if (inputs.length > maxWrittenChildren) {
        problems[''] =
          `One save can ${kind} at most ${maxWrittenChildren} ${camelCaseToWords(list.name)}. Leave the others for a second save.`;
      }
    }
    listInputs[list.name] = isParentNew ? (inputsByKind.add ?? []) : inputsByKind;
  }

  const moves: MoveBatch[] = [];
  const childSpaces = new Map(family.lists.map(({ space }) => [space.many, space]));
  for (const space of childSpaces.values()) {
    const children = listMovedChildren(family, space);
    if (children.length === 0) continue;
    const input = { [space.many]: children.map(parseAndRecordProblems) };
    moves.push({ space, input, takesOut: children.some(({ isTakenOut }) => isTakenOut) });
  }

  const hasParentEdits = family.space.fields.some(({ name }) => Object.hasOwn(family.form.edits, name));
  const hasOnlyMoves = moves.length > 0 && !hasParentEdits && Object.keys(listInputs).length === 0;
  if (hasOnlyMoves) return { input: null, moves, problems, isRefused };

  const parentInput = parseAndRecordProblems({ prefix: '', space: family.space, form: family.form });
  return { input: { ...parentInput, ...listInputs }, moves, problems, isRefused };
}

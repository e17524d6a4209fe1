import { camelCaseToTitle, type SpaceDescription } from '../../spaces.js';
import type { ApiRow } from '../graphql/records.js';
import type { ChildChanges } from './child-changes.js';
import { type ChildEdits, type FamilyForm, findChildLists } from './child-forms.js';
import { findFieldByName } from './outdated-address.js';
import { type Edits, listSavedFields } from './record-form.js';

/* Adapts unsaved input to the spaces as they are today. A release can rename or remove a field while its text is unsaved. */

export interface DraftContent {
  readonly edits: Edits;
  /** The edits of child rows in the same dialog, such as the lines of an order. */
  readonly children?: ChildEdits;
  /** The changes of stored child rows. */
  readonly changes?: ChildChanges;
}

type Spaces = readonly SpaceDescription[];

/** Finds a space by its plural name (`many`), or else by the plural name that it had before a rename. */
export const findSpaceByName = (spaces: Spaces, name: string): SpaceDescription | undefined =>
  spaces.find(({ many }) => many === name) ?? spaces.find(({ formerMany }) => formerMany === name);

const toPresentName = (space: SpaceDescription, name: string): string =>
  findFieldByName(space, name)?.name ?? name;

const renameKeys = <Value>(record: Readonly<Record<string, Value>>, rename: (key: string) => string) =>
  Object.fromEntries(Object.entries(record).map(([key, value]) => [rename(key), value]));

const renameEdits = (space: SpaceDescription, edits: Edits): Edits =>
  renameKeys(edits, (name) => toPresentName(space, name));

function renameRow(space: SpaceDescription, row: ApiRow): ApiRow {
  return { ...renameKeys(row, (name) => toPresentName(space, name)), id: row.id };
}

/** A cell key has the space, the field and the row id, such as `orders total 7`. */
function renameCellKey(space: SpaceDescription, key: string): string {
  const [_spaceName, fieldName = '', ...idParts] = key.split(' ');
  return [space.many, toPresentName(space, fieldName), ...idParts].join(' ');
}

function renameForm(space: SpaceDescription, spaces: Spaces, draft: DraftContent): DraftContent {
  const lists = findChildLists(space, spaces);

  function renameLists<Child>(
    childrenByList: Readonly<Record<string, readonly Child[]>> | undefined,
    renameChild: (childSpace: SpaceDescription, child: Child) => Child,
  ): Record<string, readonly Child[]> {
    const renamed: Record<string, readonly Child[]> = {};
    for (const [name, children] of Object.entries(childrenByList ?? {})) {
      const list =
        lists.find((each) => each.name === name) ?? lists.find((each) => each.space.formerMany === name);
      if (list === undefined) renamed[name] = children;
      else renamed[list.name] = children.map((child) => renameChild(list.space, child));
    }
    return renamed;
  }

  return {
    edits: renameEdits(space, draft.edits),
    children: renameLists(draft.children, renameEdits),
    changes: renameLists(draft.changes, (childSpace, change) => ({
      ...change,
      row: renameRow(childSpace, change.row),
      edits: renameEdits(childSpace, change.edits),
    })),
  };
}

/**
 * Replaces the former names of spaces and fields in drafts, which have names such as `orders edit 7` and `orders cells`.
 * Input under an unknown name stays, so that the form or the table can report it.
 */
export function renameDrafts<Draft extends DraftContent>(
  drafts: Readonly<Record<string, Draft>>,
  spaces: Spaces,
): Record<string, Draft> {
  const renamed: Record<string, Draft> = {};
  for (const [name, draft] of Object.entries(drafts)) {
    const [spaceName = '', kind] = name.split(' ');
    const space = findSpaceByName(spaces, spaceName);
    const presentName = (space?.many ?? spaceName) + name.slice(spaceName.length);

    if (space !== undefined && kind === 'edit') {
      renamed[presentName] = { ...draft, ...renameForm(space, spaces, draft) };
    } else if (space !== undefined && kind === 'cells') {
      // An editor that was open during the rename of its space leaves a second draft.
      const edits = renameKeys(draft.edits, (key) => renameCellKey(space, key));
      renamed[presentName] = { ...draft, edits: { ...renamed[presentName]?.edits, ...edits } };
    } else {
      renamed[presentName] = draft;
    }
  }
  return renamed;
}

/** Returns the input that a form has no place for, such as `Price “12”`. For a list of children that is gone, returns its title. */
export function listOrphanedInput({ space, form, lists, children, changes }: FamilyForm): readonly string[] {
  const listUnknown = (edits: Edits, fields: SpaceDescription['fields']) =>
    Object.entries(edits)
      .filter(([name]) => !fields.some((field) => field.name === name))
      .map(([name, { text }]) => `${camelCaseToTitle(name)} “${text}”`);

  const orphans = listUnknown(form.edits, listSavedFields(space, form));
  for (const name of Object.keys({ ...children, ...changes })) {
    const childEdits = [...(children[name] ?? []), ...(changes[name] ?? []).map(({ edits }) => edits)];
    const list = lists.find((each) => each.name === name);
    if (list !== undefined)
      orphans.push(...childEdits.flatMap((edits) => listUnknown(edits, list.space.fields)));
    else if (childEdits.length > 0) orphans.push(camelCaseToTitle(name));
  }
  return orphans;
}

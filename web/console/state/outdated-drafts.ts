import type { SpaceDescription } from '../../spaces.js';
import type { ApiRow } from '../graphql/records.js';
import type { ChildChanges } from './child-changes.js';
import type { ChildEdits } from './child-forms.js';
import { findFieldByName } from './outdated-address.js';
import type { Edits } from './record-form.js';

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
  function renameLists<Child>(
    childrenByList: Readonly<Record<string, readonly Child[]>> | undefined,
    renameChild: (childSpace: SpaceDescription, child: Child) => Child,
  ): Record<string, readonly Child[]> {
    const renamed: Record<string, readonly Child[]> = {};
    for (const [name, children] of Object.entries(childrenByList ?? {})) {
      // A list that is named after its space changes its name with that space.
      const list =
        space.referrers.find((referrer) => referrer.name === name) ??
        space.referrers.find((referrer) => referrer.name === findSpaceByName(spaces, name)?.many);
      const childSpace = list && findSpaceByName(spaces, list.many);
      renamed[list?.name ?? name] = children.map((child) =>
        childSpace ? renameChild(childSpace, child) : child,
      );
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

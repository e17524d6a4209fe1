import type { SpaceDescription } from '../../spaces.js';
import type { ChildList } from '../graphql/row-queries.js';
import {
  type Edits,
  type Form,
  type FormProblems,
  inputsOf,
  invalidInputOf,
  parseForm,
} from './record-form.js';

/* The form of a row together with the forms of its new children. One mutation saves all. All functions are pure. */

/** The edits of each new child, by the name of its list. */
export type ChildEdits = Readonly<Record<string, readonly Edits[]>>;

/** What one mutation takes in one list. */
export const maxNewChildren = 100;

/** The lists of children that the user may read; with `kind`, those to which such a mutation of the parent can add. */
export const childListsOf = (
  { referrers }: SpaceDescription,
  spaces: readonly SpaceDescription[],
  kind?: 'add' | 'update',
): readonly ChildList[] =>
  referrers.flatMap(({ name, many, field: reference, canAddIn }) => {
    const space = spaces.find((each) => each.many === many);
    if (space === undefined || (kind !== undefined && !canAddIn[kind])) return [];
    return {
      name,
      reference,
      space: { ...space, fields: space.fields.filter((each) => each.name !== reference) },
    };
  });

export interface FamilyForm {
  readonly space: SpaceDescription;
  readonly form: Form;
  readonly lists: readonly ChildList[];
  readonly children: ChildEdits;
}

/** The form of one row. The names of its inputs begin with `prefix`, as in the errors of the gateway: `lines[2].`. */
export interface Part {
  readonly prefix: string;
  readonly space: SpaceDescription;
  readonly form: Form;
}

export const partsOfList = ({ form, children }: FamilyForm, { name, space }: ChildList): readonly Part[] =>
  (children[name] ?? []).map((edits, at) => ({
    prefix: `${name}${form.row === null ? '' : '.add'}[${at}].`,
    space,
    form: { row: null, edits },
  }));

/** The places at which a problem is shown: each input, and then its child as a whole. */
export function placesOf(family: FamilyForm): readonly { readonly name: string }[] {
  const ofChildren = family.lists
    .flatMap((list) => partsOfList(family, list))
    .flatMap(({ prefix, space }) => [
      ...inputsOf(space, null).map(({ name }) => prefix + name),
      prefix.slice(0, -1),
    ]);
  return [...inputsOf(family.space, family.form.row), ...ofChildren.map((name) => ({ name }))];
}

/** A child in which nothing was typed is not meant to be saved. */
export const withoutBlanks = (children: ChildEdits): ChildEdits =>
  Object.fromEntries(
    Object.entries(children).map(([name, all]) => [
      name,
      all.filter((edits) => Object.keys(edits).length > 0),
    ]),
  );

interface ParsedFamily {
  readonly input: object;
  readonly problems: FormProblems;
  /** True if the gateway is certain to refuse the input, so that it can be sent for further problems: see `invalidInputOf`. */
  readonly isRefused: boolean;
}

export function parseFamily(family: FamilyForm): ParsedFamily {
  const problems: Record<string, string> = {};
  let isRefused = false;
  function parse({ prefix, space, form }: Part): object {
    const parsed = parseForm(space, form);
    for (const [name, problem] of Object.entries(parsed.problems)) problems[prefix + name] = problem;
    const invalid = invalidInputOf(space, parsed);
    isRefused ||= invalid !== null;
    return invalid ?? parsed.input;
  }
  const lists = family.lists.flatMap((list) => {
    const add = partsOfList(family, list).map(parse);
    return add.length === 0 ? [] : [[list.name, family.form.row === null ? add : { add }] as const];
  });
  const input: object = { ...parse({ ...family, prefix: '' }), ...Object.fromEntries(lists) };
  return { input, problems, isRefused };
}

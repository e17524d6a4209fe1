import { camelCaseToTitle, type SpaceDescription } from '../../spaces.js';
import type { FamilyForm } from './child-forms.js';
import { type Edits, listSavedFields } from './record-form.js';

const listUnknown = (edits: Edits, fields: SpaceDescription['fields']) =>
  Object.entries(edits)
    .filter(([name]) => !fields.some((field) => field.name === name))
    .map(([name, { text }]) => `${camelCaseToTitle(name)} “${text}”`);

/** Returns the input that a form has no place for, such as `Price “12”`. For a list of children that is gone, returns its title. */
export function listOrphanedInput({ space, form, lists, children, changes }: FamilyForm): readonly string[] {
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

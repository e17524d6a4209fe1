import { useEffect, useState } from 'preact/hooks';
import type { SpaceDescription } from '../../../spaces.js';
import { findReferenceCandidates } from '../../api/find-rows.js';
import { findKnownSpace, getKnownSpaces } from '../../api/known-spaces.js';
import type { ApiRow } from '../../graphql/records.js';
import type { ConsoleAddress } from '../../state/address.js';
import { listAllowedValues } from '../../state/allowed-values.js';
import { findConditionProblem, listFilterFields } from '../../state/conditions.js';
import { getPrefilledTexts } from '../../state/record-dialog.js';
import { formatChoiceText, isChoiceText } from '../../state/references.js';
import { copySharedTexts } from '../../state/shared-value-dialogs.js';
import { listSharedNames } from '../../state/shared-values.js';
import { parseInputText } from '../../state/values.js';

type Texts = ReadonlyMap<string, string>;

/**
 * Returns the initial texts of a new row, by field name: the values that the filter of the open list requires. If the filter names a
 * parent with which the row must share values (`same`), these values follow as soon as the parent is loaded.
 * So does the parent's present label, because the label in a link can be outdated.
 */
export function usePrefilledTexts(
  space: SpaceDescription,
  row: ApiRow | null,
  address: ConsoleAddress,
): Texts {
  const filterTexts = row === null ? prefillFromFilter(space, address) : new Map<string, string>();
  const [parentTexts, setParentTexts] = useState<Texts>(new Map());

  useEffect(() => {
    const controller = new AbortController();
    setParentTexts(new Map());
    // If the lookup fails, the inputs stay empty, and the user can fill them in.
    fetchParentTexts(space, filterTexts, controller.signal).then(setParentTexts, () => undefined);
    return () => controller.abort();
  }, [space.many, JSON.stringify([...filterTexts])]);

  return new Map([...filterTexts, ...parentTexts]);
}

function prefillFromFilter(space: SpaceDescription, address: ConsoleAddress): Texts {
  const validConditions = address.filter.filter((condition) => {
    const filterFields = listFilterFields(space, getKnownSpaces());
    return findConditionProblem(filterFields, condition) === null;
  });
  const texts = new Map(getPrefilledTexts({ ...address, filter: validConditions }));

  // A list can be filtered by a state in which no new row may start.
  for (const field of space.fields) {
    const value = String(parseInputText(texts.get(field.name) ?? '', field));
    if (listAllowedValues(field, [null])?.includes(value) === false) texts.delete(field.name);
  }
  return texts;
}

async function fetchParentTexts(
  space: SpaceDescription,
  filterTexts: Texts,
  signal: AbortSignal,
): Promise<Texts> {
  const texts = new Map<string, string>();
  for (const reference of space.fields) {
    const text = filterTexts.get(reference.name) ?? '';
    const parentSpace = findKnownSpace(reference.relation?.many);
    const hasLabel = isChoiceText(reference, text);
    const needsParent = hasLabel || listSharedNames(reference).length > 0;
    if (text === '' || parentSpace === undefined || !needsParent) continue;

    const lookup = { field: reference, space: parentSpace, text };
    const { withId: parent } = await findReferenceCandidates(lookup, signal);
    if (parent === undefined) continue;
    if (hasLabel) texts.set(reference.name, formatChoiceText(reference, parentSpace, parent));

    const parentForm = { space: parentSpace, form: { row: parent, edits: {} } };
    for (const [name, sharedText] of copySharedTexts(parentForm, { space, reference }))
      if (!filterTexts.has(name)) texts.set(name, sharedText);
  }
  return texts;
}

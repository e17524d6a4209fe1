import { fieldTypes, isIntegerType } from '../values/field-types.js';
import { createDerivedField, createLookup, createRankField, getRankedField, notInRows } from './derived.js';
import { snakeCase } from './names.js';
import { findField, getRelationName, type Space, type SpaceField } from './space.js';

/* The label of a row is the name under which people see it, such as an employee's first and last name. */

/**
 * Patterns for the usual names of label fields, the best first. An entry applies only if each of its patterns matches a
 * field.
 */
const usualNames: readonly (readonly RegExp[])[] = [
  [/^(first_?name|given_?name|forename)$/, /^(last_?name|family_?name|surname)$/],
  [/^((full|display)_?)?name$/],
  [/^(title|subject|headline|label)$/],
  [/^(number|no)$/],
  [/(name|_title)$/],
  [/_(number|no)$/],
];

/** Matches names such as `street_name` or `phone_number`, which look like labels, but do not identify a row. */
const addressPart =
  /(^|_)(address|street|house|city|town|state|region|country|zip|postal|postcode|phone|fax)(\d|_|$)/;

const isFreeText = ({ type, values }: SpaceField): boolean => type === 'string' && values === null;
const isInteger = ({ type }: SpaceField): boolean => isIntegerType(type);

function canBeLabel(field: SpaceField): boolean {
  if (!isFreeText(field) && !isInteger(field)) return false;
  // A value from the writer's token and a foreign key describe something other than this row.
  if (field.preset !== null || field.updateClaim !== null || field.references !== null) return false;
  // An access rule would hide the label in some rows.
  if (field.readRule !== null) return false;
  return !addressPart.test(snakeCase(field.name));
}

/** Chooses fields with a usual name, or else the first string field, preferably a single-line one. */
function guessLabelFields(candidates: readonly SpaceField[]): readonly SpaceField[] {
  const findByName = (pattern: RegExp) => candidates.find(({ name }) => pattern.test(snakeCase(name)));
  for (const patterns of usualNames) {
    const fields = patterns.map(findByName);
    if (fields.every((field) => field !== undefined)) return fields;
  }

  const textFields = candidates.filter(isFreeText);
  const fallback = textFields.find(({ isMultiline }) => !isMultiline) ?? textFields[0];
  return fallback === undefined ? [] : [fallback];
}

/**
 * Returns the label fields that a client can read: the declared ones, or else a guess. Empty if only the id can name a
 * row.
 */
export function chooseLabelFields(
  space: Space,
  canRead: (field: SpaceField) => boolean,
): readonly SpaceField[] {
  if (space.label !== null) return space.label.filter(canRead);
  const candidates = space.fields.filter((field) => canBeLabel(field) && canRead(field));
  return guessLabelFields(candidates);
}

/** Creates the derived fields by which a reference is sorted: one for each field in the label of `target`, or else one for its id. */
export function createLabelLookups(reference: SpaceField, target: Space): readonly SpaceField[] {
  const labelFields = chooseLabelFields(target, ({ type }) => !fieldTypes[type].isUnordered);
  const operands = labelFields.length === 0 ? target.key : labelFields;
  const relation = { space: target.name, field: reference, isList: false, isRecursive: false };
  const lookups = operands.map(({ name, renamedFrom }) => ({
    ...createDerivedField(createLookup(relation, findField(name, target)), {
      name: `label ${reference.name}.${name}`,
      index: notInRows,
    }),
    graphqlName: getRelationName(reference),
    // Cursors take this name, so they stay valid during a rename.
    renamedFrom: `label ${reference.renamedFrom ?? reference.name}.${renamedFrom ?? name}`,
  }));
  return lookups.map((lookup) => (lookup.isOrdered === true ? createRankField(lookup) : lookup));
}

/** Returns the reference for which `createLabelLookups` has made an implicit field. Undefined for other implicit fields. */
export function findLabeledReference(field: SpaceField): SpaceField | undefined {
  const ranked = getRankedField(field);
  // A declared field with `from` can have a rank field too.
  if (ranked !== undefined && ranked.index !== notInRows) return undefined;
  const { derivation } = ranked ?? field;
  return derivation?.kind === 'related' ? derivation.relation.field : undefined;
}

/** Returns the implicit fields from `createLabelLookups`. Empty if the field is no reference, or if its label can be on another shard. */
export const listLabelLookups = ({ implicitFields }: Space, { name }: SpaceField): readonly SpaceField[] =>
  implicitFields.filter((field) => findLabeledReference(field)?.name === name);

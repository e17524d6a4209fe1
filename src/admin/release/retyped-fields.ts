import { getTypeInCode } from '../../extensions/space-types.js';
import type { Space, SpaceField } from '../../records/model/space.js';
import type { DeclarationMatches, SpaceMatch } from './access/matches.js';

/*
 * Custom code runs without a type check, so a field that becomes a string makes `row.total + 5` append a digit. Nothing tells which code
 * uses a field, or whether that code has been adapted. So the operator must confirm each field that gets another type in custom code.
 */

/** A field whose values custom code gets as another JavaScript type after the release. */
export interface RetypedField {
  /** The declared names of the space and the field, such as `accounts.balance`. */
  readonly name: string;
  readonly before: string;
  readonly after: string;
}

/** Compares all that code reads of a row: its id, and its stored and derived fields. */
export function findRetypedFields({ spaces }: DeclarationMatches): readonly RetypedField[] {
  return spaces.flatMap((match) => {
    const { space, before } = match;
    if (before === null) return [];

    const typesByName = new Map([['id', { before: getIdType(before), after: getIdType(space) }]]);
    for (const [former, field] of pairFields(match, before))
      typesByName.set(field.name, { before: getTypeInCode(former), after: getTypeInCode(field) });
    return [...typesByName]
      .filter(([, types]) => types.before !== types.after)
      .map(([name, types]) => ({ name: `${space.name}.${name}`, ...types }));
  });
}

/** Without a field named `id`, the id is a string that is built from the primary key. */
function getIdType({ fields }: Space): string {
  const id = fields.find(({ graphqlName }) => graphqlName === 'id');
  return id === undefined ? 'string' : getTypeInCode(id);
}

/** Code knows only names. So a field follows the field that has had its name, even if that was derived, or else the one that it renames. */
function pairFields(
  { space, fields }: SpaceMatch,
  before: Space,
): readonly (readonly [SpaceField, SpaceField])[] {
  const formerFields = [...before.fields, ...before.derived];
  return [...space.fields, ...space.derived].flatMap((field) => {
    const namesake = formerFields.find(({ graphqlName }) => graphqlName === field.graphqlName);
    const former = namesake ?? fields.find((match) => match.field === field)?.before;
    return former == null || field.graphqlName === 'id' ? [] : [[former, field] as const];
  });
}

/** JSON can be any value. */
const describeType = (type: string): string => (type === 'unknown' ? 'a JSON value' : `a ${type}`);

export const describeRetypedField = ({ name, before, after }: RetypedField): string =>
  `${name}: custom code gets ${describeType(after)} in place of ${describeType(before)}`;

/** Returns an obstacle for each field whose name is not among the `confirmed` names. */
export function listUnconfirmed(
  fields: readonly RetypedField[],
  confirmed: readonly string[],
): readonly string[] {
  const unconfirmed = fields.filter(({ name }) => !confirmed.includes(name));
  return unconfirmed.map(
    (field) =>
      `${describeRetypedField(field)}. Adapt the code that uses this field, and then run this command with --confirm-type ${field.name}`,
  );
}

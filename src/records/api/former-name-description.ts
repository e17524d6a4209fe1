import { getFormerRelationName, toFormerField } from '../model/former-names.js';
import { getOrderName, getRelationName, type SpaceField } from '../model/space.js';

/** The GraphQL names that a field had before it was renamed. Old links to the console still use these names. */
export interface FormerNamesDescription {
  readonly name: string;
  /** The enum value by which rows were sorted and grouped, such as `HIRED_AT`. */
  readonly order: string;
  /** Null if the field is no reference. */
  readonly relation: string | null;
}

export function describeFormerNames(field: SpaceField): FormerNamesDescription {
  const formerField = toFormerField(field);
  const relation = { name: getRelationName(field), field, isList: false };
  return {
    name: formerField.graphqlName,
    order: getOrderName(formerField),
    relation: field.references === null ? null : getFormerRelationName(relation),
  };
}

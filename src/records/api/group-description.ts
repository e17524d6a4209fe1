import { orderNameOf, type Space, type SpaceField } from '../model/space.js';
import { groupKeysOf, totalFieldsOf } from '../query/grouping.js';
import type { Period } from '../values/periods.js';

/** What a client may ask of the groups of a list. `field` is the name of a field, and `name` its value in an argument. */
export interface GroupsDescription {
  /** `hiredAt`, `month`, `HIRED_AT_MONTH`, `hiredAtMonth` */
  readonly keys: readonly {
    readonly field: string;
    readonly period: Period | null;
    readonly name: string;
    readonly graphqlName: string;
  }[];
  /** The fields that have a sum and an average. */
  readonly numbers: readonly { readonly field: string; readonly name: string }[];
}

/** Groups need the permissions of a filter. `allows` takes a coordinate of the schema. */
export function describeGroups(space: Space, allows: (coordinate: string) => boolean): GroupsDescription {
  const canUse = ({ graphqlName }: SpaceField) => allows(`${space.names.type}Filter.${graphqlName}`);
  return {
    keys: groupKeysOf(space)
      .filter(({ field }) => canUse(field))
      .map((key) => ({ ...key, field: key.field.graphqlName })),
    numbers: totalFieldsOf(space, 'sum')
      .filter(canUse)
      .map((field) => ({ field: field.graphqlName, name: orderNameOf(field) })),
  };
}

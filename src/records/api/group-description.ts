import { getOrderName, type Space } from '../model/space.js';
import { listGroupKeys, listFieldsForTotal } from '../query/grouping.js';
import type { Period } from '../values/periods.js';
import type { ClientView } from './client-view.js';

/**
 * The aggregations that a client may request in the field `groups` of a list. The web UIs build their queries from
 * this description.
 */
export interface GroupsDescription {
  /** The values by which rows can be grouped. */
  readonly keys: readonly {
    /** The GraphQL name of the field, such as `hiredAt`. */
    readonly field: string;
    /** The period to which a time is truncated, such as `month`. Null groups by the exact value. */
    readonly period: Period | null;
    /** The enum value for the argument `by`, such as `HIRED_AT_MONTH`. */
    readonly name: string;
    /** The field of the result that has the value, such as `hiredAtMonth`. */
    readonly graphqlName: string;
  }[];
  /** The fields that have a sum and an average, each with its GraphQL name (`salary`) and its enum value (`SALARY`). */
  readonly numbers: readonly { readonly field: string; readonly name: string }[];
}

/** Describes the aggregations of a space for one client. */
export function describeGroups(space: Space, { canCompare }: ClientView): GroupsDescription {
  return {
    keys: listGroupKeys(space)
      .filter(({ field }) => canCompare(space, field))
      .map((key) => ({ ...key, field: key.field.graphqlName })),
    numbers: listFieldsForTotal(space, 'sum')
      .filter((field) => canCompare(space, field))
      .map((field) => ({ field: field.graphqlName, name: getOrderName(field) })),
  };
}

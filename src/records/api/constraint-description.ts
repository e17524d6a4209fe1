import { printCheck } from '../model/constraint-texts.js';
import { listFieldConstraints } from '../model/constraints.js';
import type { Constraint, Space, SpaceField } from '../model/space.js';
import { toEnumMemberName } from '../values/enum-type.js';

/* Describes constraints in /spaces.json, with the names of GraphQL. The descriptions in the GraphQL schema state the same facts. */

export type ConstraintDescription = {
  /** The name that an error has in `constraint`. */
  readonly name: string;
} & (
  | { readonly kind: 'immutable' | 'scale' | 'tree' }
  /** A value without next values is final. */
  | { readonly kind: 'transitions'; readonly changes: readonly AllowedChanges[] }
  /** The row that `reference` leads to has the same values in `sharedFields`. */
  | { readonly kind: 'same'; readonly reference: string; readonly sharedFields: readonly string[] }
  /** `condition` is a string such as `endsOn > startsOn`. */
  | { readonly kind: 'check'; readonly condition: string }
);

interface AllowedChanges {
  readonly from: string;
  readonly to: readonly string[];
}

/** Describes the constraints that read a field. */
export const describeConstraints = (space: Space, field: SpaceField): readonly ConstraintDescription[] =>
  listFieldConstraints(space, field).map(describeConstraint);

function describeConstraint(constraint: Constraint): ConstraintDescription {
  const { name } = constraint;
  switch (constraint.kind) {
    case 'immutable':
    case 'scale':
    case 'tree':
      return { name, kind: constraint.kind };
    case 'transitions': {
      const changes = [...constraint.allowed].map(([value, nextValues]) => ({
        from: toEnumMemberName(value),
        to: nextValues.map(toEnumMemberName),
      }));
      return { name, kind: 'transitions', changes };
    }
    case 'same': {
      const [reference, ...others] = constraint.fields;
      const sharedFields = others.map(({ graphqlName }) => graphqlName);
      return { name, kind: 'same', reference: reference.graphqlName, sharedFields };
    }
    case 'check':
      return { name, kind: 'check', condition: printCheck(constraint.check) };
    default:
      return constraint satisfies never;
  }
}

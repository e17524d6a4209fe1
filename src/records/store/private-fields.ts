import { GraphQLError } from 'graphql';
import { memoize } from '../../base/memoize.js';
import { isTakenFromParent } from '../model/constraints.js';
import { listOperands } from '../model/derived.js';
import {
  describeMissingPermission,
  listDeclaredFieldPermissions,
  type Permissions,
} from '../model/permissions.js';
import { listRuleTerms, type Rule } from '../model/rule.js';
import { findField, findSpace, isDerived, type Space, type SpaceField } from '../model/space.js';
import { everyRow, flattenFilter, listTestedFields, type RowFilter } from '../query/filter.js';
import { listGroupingFields } from '../query/grouping.js';
import type { Read } from '../query/read.js';
import { getNewValue, listGivenFields, type WriteStep } from '../query/write.js';
import { bypasses, listComparedFields, type Bypass } from './access.js';

/*
 * A field with a `permission` is private. The generated API checks that permission before an operation runs. What custom code does is
 * known only while it runs, so its store checks each read, and each step of a write. A private field is "withheld" from the code if the
 * caller lacks its permission, unless the code bypasses the rules of its space. The code can then neither use its value nor give one.
 */

export interface CodeAccess {
  /** The spaces that the option `rows` of the code names. */
  readonly bypass: Bypass;
  /** Called before an error is thrown. `coordinate` is like `Employee.salary`. */
  readonly onRefusal: (coordinate: string, permission: string) => void;
}

interface CallerScope extends CodeAccess {
  readonly spaces: readonly Space[];
  readonly permissions: Permissions;
}

const listPrivatePermissions = memoize((spaces: readonly Space[]) => [
  ...new Set(spaces.flatMap(({ fields }) => listDeclaredFieldPermissions(fields))),
]);

/** The private fields that are withheld from one call of custom code. The `assert` methods throw FORBIDDEN. */
export class PrivateFields {
  readonly #scope: CallerScope;

  private constructor(scope: CallerScope) {
    this.#scope = scope;
  }

  /** Returns null if no field can be withheld, so that most calls check nothing. */
  static of(scope: CallerScope): PrivateFields | null {
    const { spaces, permissions, bypass } = scope;
    if (bypass === 'all') return null;
    const hasAll = listPrivatePermissions(spaces).every((permission) => permissions.has(permission));
    return hasAll ? null : new PrivateFields(scope);
  }

  /** Lists the stored fields of a space that are withheld. */
  listWithheld(space: Space): readonly SpaceField[] {
    return space.fields.filter((field) => this.#isWithheld(space, field));
  }

  #isWithheld(space: Space, { permission }: SpaceField): boolean {
    const { permissions, bypass } = this.#scope;
    return permission !== null && !permissions.has(permission) && !bypasses(bypass, space);
  }

  /** Refuses a withheld field, and a derived field that is computed from one. */
  assertUsable(space: Space, field: SpaceField): void {
    const { permission, derivation, graphqlName } = field;
    if (permission !== null && this.#isWithheld(space, field)) {
      const coordinate = `${space.names.type}.${graphqlName}`;
      this.#scope.onRefusal(coordinate, permission);
      const { message, extensions } = describeMissingPermission(coordinate, permission);
      throw new GraphQLError(message, { extensions });
    }

    if (derivation === undefined) return;
    if (derivation.kind !== 'related') {
      this.#assertAllUsable(space, listOperands(derivation));
      return;
    }
    const { relation, filter } = derivation;
    const related = this.#follow(space, { ...relation, by: relation.field.name });
    this.#assertAllUsable(related, listOperands(derivation));
    this.#assertDerivedFilter(related, filter);
  }

  #assertAllUsable(space: Space, fields: readonly SpaceField[]): void {
    for (const field of fields) this.assertUsable(space, field);
  }

  /** Returns the space to which a relation leads. Following a relation reveals its reference. */
  #follow(space: Space, relation: { space: string; by: string; isList: boolean }): Space {
    const related = findSpace(relation.space, this.#scope.spaces);
    const referring = relation.isList ? related : space;
    this.assertUsable(referring, findField(relation.by, referring));
    return related;
  }

  #assertDerivedFilter(space: Space, filter: Rule): void {
    for (const term of listRuleTerms(filter)) {
      if (term.kind === 'relation') {
        this.#assertDerivedFilter(this.#follow(space, term), term.rule);
      } else if (term.kind !== 'permission') {
        this.assertUsable(space, findField(term.field, space));
      }
    }
  }

  #assertFilter(space: Space, filter: RowFilter): void {
    if (filter === everyRow) return;
    for (const part of flattenFilter(filter)) {
      this.#assertAllUsable(space, listTestedFields(space, part));
      for (const relation of part.$related ?? []) {
        const related = this.#follow(space, { ...relation, isList: relation.is_list });
        this.#assertFilter(related, relation.filter);
      }
    }
  }

  /**
   * Refuses a read that filters, sorts, groups or computes by a withheld field. The read must not have the caller's rules yet, which may
   * test any field. Its rows still have the withheld values: extensions/database/withheld-fields.ts keeps them from the code.
   */
  assertRead(read: Read): void {
    const { space } = read;
    this.#assertFilter(space, read.filter);
    if (read.kind === 'groups') this.#assertAllUsable(space, listGroupingFields(read.grouping));
    if (read.kind === 'page') this.#assertAllUsable(space, read.order.parts);
    if (read.fields !== undefined) this.#assertAllUsable(space, read.fields.filter(isDerived));
  }

  /** Refuses a step that sets a withheld field, or whose outcome would reveal one. */
  assertStep(step: WriteStep): void {
    const { space } = step;
    const guardedFields = listGivenFields(step).filter((field) => needsPermissionToSet(step, field));
    this.#assertAllUsable(space, guardedFields);
    this.#assertAllUsable(space, listComparedFields(step));

    if (step.kind !== 'remove') return;
    // An error such as DEPARTMENT_IN_USE reveals the values of the fields that refer to the row.
    for (const referrer of space.referrers)
      this.assertUsable(findSpace(referrer.space, this.#scope.spaces), referrer.field);
  }
}

function needsPermissionToSet(step: WriteStep, field: SpaceField): boolean {
  const takesParentValue =
    step.kind === 'add' &&
    isTakenFromParent(step.space, field, step.parent?.field) &&
    getNewValue(step, field) === null;
  if (takesParentValue) return false;
  // A `write` rule says by itself who sets the field. But a field of an existing space can have a unique index that is not declared.
  return field.writeRule === null || field.isExisting;
}

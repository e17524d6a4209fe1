import { findSpace, isDerived, type Space, type SpaceField } from '../model/space.js';
import { findUsedOperators } from '../values/filter-operators.js';
import { DerivedDefinitions, type Viewpoint } from './derived-definitions.js';
import {
  createCompoundFilter,
  everyRow,
  hasConditions,
  intersectFilters,
  listTestedFields,
  isFlat,
  listSubfilters,
  mapFilter,
  type FieldConditions,
  type RelationFilter,
  type RowFilter,
} from './filter.js';
import { listGroupingFields } from './grouping.js';
import type { Read } from './read.js';

/* Finds the derived fields of a read, and the stored rows and fields on which they depend. */

/** Lists the fields that a read selects, sorts or aggregates. */
function listResultFields(read: Read): readonly SpaceField[] {
  if (read.kind === 'count') return [];
  if (read.kind === 'groups') return listGroupingFields(read.grouping);
  const selected = read.fields ?? [];
  return read.kind === 'page' ? [...selected, ...read.order.parts] : selected;
}

/** Lists the derived fields at any depth of a filter. */
function listFilteredFields(
  space: Space,
  filter: RowFilter,
  spaces: readonly Space[],
): readonly (readonly [Space, SpaceField])[] {
  const ownFields = listTestedFields(space, filter).filter(isDerived);
  return [
    ...ownFields.map((field) => [space, field] as const),
    ...listSubfilters(filter).flatMap((nested) => listFilteredFields(space, nested, spaces)),
    ...(filter.$related ?? []).flatMap((related) =>
      listFilteredFields(findSpace(related.space, spaces), related.filter, spaces),
    ),
  ];
}

/** True if a read needs a `viewpoint`. This runs for each parent of a nested list, so the usual reads allocate nothing. */
export function hasDerivedFields(read: Read, spaces: readonly Space[]): boolean {
  if (read.fields?.some(isDerived) === true) return true;
  if (read.kind === 'page' && read.order.parts.some(isDerived)) return true;
  if (read.kind === 'groups' && listGroupingFields(read.grouping).some(isDerived)) return true;

  const { space, filter } = read;
  if (isFlat(filter)) return space.derived.some(({ name }) => name in filter);
  return listFilteredFields(space, filter, spaces).length > 0;
}

/** Defines all derived fields of a read. Throws like the viewpoint. */
export function defineDerivedFields(read: Read, viewpoint: Viewpoint): DerivedDefinitions {
  const definitions = new DerivedDefinitions(viewpoint);
  for (const field of listResultFields(read)) definitions.add(read.space, field);
  for (const [space, field] of listFilteredFields(read.space, read.filter, viewpoint.spaces))
    definitions.add(space, field);
  return definitions;
}

/**
 * Returns the filter of a read without derived fields, for code that asks which changes can alter the result. That filter matches at
 * least the same rows. It also has each stored field and each relation that a derived field of the read depends on.
 */
export function toDependencyFilter(read: Read): RowFilter {
  if (read.viewpoint === undefined) return read.filter;
  const scope = { space: read.space.name, definitions: defineDerivedFields(read, read.viewpoint) };
  const resultFields = listResultFields(read).filter(isDerived);
  const mentions = resultFields.map(({ name }) => mentionField(name, scope));
  return intersectFilters([replaceDerived(read.filter, scope), ...mentions]);
}

/** Like `expand`, for a derived field that the read has. */
export function expandConditions(
  read: Read,
  field: SpaceField,
  conditions: FieldConditions,
): RowFilter | null {
  if (read.viewpoint === undefined) return null;
  const scope = { space: read.space.name, definitions: defineDerivedFields(read, read.viewpoint) };
  return expand(field.name, conditions, scope);
}

interface Scope {
  readonly space: string;
  readonly definitions: DerivedDefinitions;
}

/** Returns a filter that matches all rows, and yet contains these filters. `uniteFilters` would drop them. */
export const mention = (...filters: readonly RowFilter[]): RowFilter =>
  createCompoundFilter({ $or: [everyRow, ...filters] });

function mentionField(name: string, scope: Scope): RowFilter {
  const definition = scope.definitions.find(scope.space, name);
  if (definition === undefined) return mention({ [name]: {} });
  if (definition.kind === 'visible') return mention(definition.rule, mentionField(definition.field, scope));
  if ('terms' in definition) {
    const operands = definition.terms.filter((term) => 'field' in term);
    return mention(...operands.map(({ field }) => mentionField(field, scope)));
  }
  if (definition.kind !== 'related') return mentionField(definition.field, scope);

  const relation = replaceInRelation(definition.relation, scope);
  const relatedScope = { ...scope, space: relation.space };
  const operand = definition.field === undefined ? everyRow : mentionField(definition.field, relatedScope);
  const filter = intersectFilters([relation.filter, operand]);
  const totaledRows = createCompoundFilter({ $related: [{ ...relation, filter }] });
  if (definition.rule === undefined) return mention(totaledRows);

  const passedRows = { ...relation, filter: mention(definition.rule), access: everyRow };
  return mention(totaledRows, definition.rule, createCompoundFilter({ $related: [passedRows] }));
}

/** The result finds all related rows that can matter, also for a relation inside `$not`. */
const replaceInRelation = (related: RelationFilter, { definitions }: Scope): RelationFilter => ({
  ...related,
  filter: replaceDerived(related.filter, { space: related.space, definitions }),
});

/**
 * Returns a filter without derived fields that matches the same rows as some conditions on a field. Returns null unless the field
 * only shows a stored value, through references and rules, and the conditions refuse null, which stands for a missing or hidden value.
 */
function expand(name: string, conditions: FieldConditions, scope: Scope): RowFilter | null {
  const definition = scope.definitions.find(scope.space, name);
  if (definition === undefined) {
    const refusesNull = findUsedOperators(conditions).some(
      ({ group, isNegation }) => group !== 'null' && !isNegation,
    );
    return refusesNull ? { [name]: conditions } : null;
  }
  if (definition.kind === 'visible') {
    const onValue = expand(definition.field, conditions, scope);
    return onValue && intersectFilters([definition.rule, onValue]);
  }
  if (definition.kind !== 'related' || definition.take !== 'value' || definition.field === undefined)
    return null;

  const { relation } = definition;
  if (relation.is_list || relation.is_recursive !== undefined || hasConditions(relation.filter)) return null;
  const filter = expand(definition.field, conditions, { ...scope, space: relation.space });
  return filter && createCompoundFilter({ $related: [{ ...relation, filter }] });
}

/** Replaces each condition on a derived field by its expansion, or else by the constant that lets more rows match. */
function replaceDerived(filter: RowFilter, scope: Scope): RowFilter {
  return mapFilter(filter, {
    field(name, conditions, { isNegated }) {
      if (scope.definitions.find(scope.space, name) === undefined) return { [name]: conditions };
      const always = mentionField(name, scope);
      if (isNegated) return createCompoundFilter({ $not: always });
      return expand(name, conditions, scope) ?? always;
    },
    relation: (related) => createCompoundFilter({ $related: [replaceInRelation(related, scope)] }),
    simplifies: false,
  });
}

import { findSpace, isDerived, type Space, type SpaceField } from '../model/space.js';
import { DerivedDefinitions, type Viewpoint } from './derived-definitions.js';
import {
  createCompoundFilter,
  everyRow,
  intersectFilters,
  listTestedFields,
  isFlat,
  listSubfilters,
  mapFilter,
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

/** Replaces each condition on a derived field by the constant that lets more rows match. */
function replaceDerived(filter: RowFilter, scope: Scope): RowFilter {
  return mapFilter(filter, {
    field(name, conditions, { isNegated }) {
      if (scope.definitions.find(scope.space, name) === undefined) return { [name]: conditions };
      const always = mentionField(name, scope);
      return isNegated ? createCompoundFilter({ $not: always }) : always;
    },
    relation: (related) => createCompoundFilter({ $related: [replaceInRelation(related, scope)] }),
    simplifies: false,
  });
}

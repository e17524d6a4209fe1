import { camelCaseToTitle, listColumns, type FieldDescription, type SpaceDescription } from '../../spaces.js';
import { type AddressCondition, type ConsoleAddress, firstPage } from './address.js';
import { listFilterFields, resolveCondition } from './conditions.js';
import type { ConsoleListRequest } from './list-request.js';

/*
 * Adapts an address, which is the navigation state in the URL, to the space as it is today. A link can be older than a release, or come
 * from a user with more permissions.
 */

export interface UpdatedAddress {
  readonly address: ConsoleAddress;
  /** The choices that were dropped, such as `sort order by “Salary”`. */
  readonly dropped: readonly string[];
}

/** Replaces the former names of fields by their present names, and drops the choices that the space does not offer to this user. */
export function updateAddress(request: ConsoleListRequest): UpdatedAddress {
  const dropped: string[] = [];
  const address = {
    ...request.address,
    ...updateOrder(request, dropped),
    ...updateFilter(request, dropped),
    ...updateGrouping(request, dropped),
  };
  // A page number or a cursor means nothing in a list with other rows, or in another order.
  const position = dropped.length > 0 ? firstPage : {};
  const columns = updateColumns(request, dropped);
  return { address: { ...address, ...position, columns }, dropped };
}

/** Returns the notice about the choices that `updateAddress` has dropped. */
export function describeDroppedChoices(dropped: readonly string[]): string {
  const choices = dropped.join(' and the ');
  if (dropped.length === 1)
    return `The ${choices} does not exist, or needs a permission. This view ignores it.`;
  return `The ${choices} do not exist, or need a permission. This view ignores them.`;
}

/** `reorderLevel` becomes `“Reorder level”`. A field that is gone has no title, so the title is derived from the link. */
const quoteName = (name: string): string => `“${camelCaseToTitle(name).replaceAll(/[._]/g, ' ')}”`;

const quoteEnumValue = (value: string): string => quoteName(value.toLowerCase());

/** Finds a stored field by its name, or else by the name that it had before a rename. */
export const findFieldByName = ({ fields }: SpaceDescription, name: string): FieldDescription | undefined =>
  fields.find((field) => field.name === name) ?? fields.find(({ former }) => former?.name === name);

/** Like `findFieldByName`, but also finds a derived field. */
export const findColumnByName = (space: SpaceDescription, name: string): FieldDescription | undefined =>
  space.derived.find((field) => field.name === name) ?? findFieldByName(space, name);

function updateOrder({ space, address }: ConsoleListRequest, dropped: string[]) {
  const fields = listColumns(space);

  /** Returns the present name of an order. Null if the list cannot have this order. */
  function findOrder(name: string, direction: string): string | null {
    if (direction !== 'ASC' && direction !== 'DESC') return null;
    if (name === 'ID' || fields.some(({ order }) => order === name)) return name;
    return fields.find(({ former }) => former?.order === name)?.order ?? null;
  }

  const order = findOrder(address.order, address.direction);
  if (order === null) {
    const isDirectionValid = findOrder('ID', address.direction) !== null;
    dropped.push(
      isDirectionValid ? `sort order by ${quoteEnumValue(address.order)}` : `direction ${address.direction}`,
    );
    return { order: 'ID', direction: 'ASC', thenBy: '' };
  }
  if (address.thenBy === '') return { order };

  const [secondName = '', secondDirection = 'ASC'] = address.thenBy.split('-');
  const secondOrder = findOrder(secondName, secondDirection);
  if (secondOrder !== null) return { order, thenBy: secondOrder + address.thenBy.slice(secondName.length) };
  dropped.push(`second order by ${quoteEnumValue(secondName)}`);
  return { order, thenBy: '' };
}

function updateFilter(request: ConsoleListRequest, dropped: string[]) {
  const filterFields = listFilterFields(request.space, request.spaces);
  const filter: AddressCondition[] = [];
  for (const condition of request.address.filter) {
    const renamed = { ...condition, path: toPresentPath(request, condition.path) };
    if (resolveCondition(filterFields, renamed) === null)
      dropped.push(`filter on ${quoteName(condition.path)}`);
    else filter.push(renamed);
  }
  return { filter };
}

/** Replaces the former names in a path such as `name` or `department.title`. Returns an unknown path unchanged. */
function toPresentPath({ spaces, space }: ConsoleListRequest, path: string): string {
  const [name = '', relatedName] = path.split('.');
  if (relatedName === undefined) return findColumnByName(space, name)?.name ?? path;

  const reference =
    space.fields.find(({ relation }) => relation?.name === name) ??
    space.fields.find(({ former }) => former?.relation === name);
  const relatedSpace = spaces.find(({ many }) => many === reference?.relation?.many);
  const relatedField = relatedSpace && findColumnByName(relatedSpace, relatedName);
  return relatedField === undefined ? path : `${reference?.relation?.name}.${relatedField.name}`;
}

function updateGrouping({ space, address }: ConsoleListRequest, dropped: string[]) {
  /** Returns the present name of a key or a number field, such as `HIRED_AT_MONTH`. */
  function findName(items: readonly { field: string; name: string; period?: string | null }[], name: string) {
    if (items.some((item) => item.name === name)) return name;
    return items.find(({ field, period }) => {
      const formerName = findFieldByName(space, field)?.former?.order;
      const suffix = period ? `_${period.toUpperCase()}` : '';
      return formerName !== undefined && formerName + suffix === name;
    })?.name;
  }

  let { groups, measure } = address;
  // With `*`, the console chooses the key.
  if (groups !== '' && groups !== '*') {
    const keyName = findName(space.groups.keys, groups);
    if (keyName === undefined) dropped.push(`grouping by ${quoteEnumValue(groups)}`);
    groups = keyName ?? '*';
  }
  if (measure !== '') {
    const [aggregate, requestedName = ''] = measure.split('-');
    const numberName = findName(space.groups.numbers, requestedName);
    if (numberName === undefined) dropped.push(`measure of ${quoteEnumValue(requestedName)}`);
    measure = numberName === undefined ? '' : `${aggregate}-${numberName}`;
  }
  return { groups, measure };
}

function updateColumns({ space, address }: ConsoleListRequest, dropped: string[]): string {
  if (address.columns === '') return '';
  const presentNames: string[] = [];
  for (const name of address.columns.split(',')) {
    const field = findColumnByName(space, name);
    if (field === undefined) dropped.push(`column ${quoteName(name)}`);
    else presentNames.push(field.name);
  }
  return presentNames.join(',');
}

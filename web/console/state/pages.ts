import type { Page } from '../graphql/records.js';
import { type Address, firstPage } from './address.js';

/* Page numbers, and the addresses that lead to them. All functions are pure. */

/** The largest is the number of rows that one mutation can change. */
export const pageSizes = [10, 25, 50, 100];
const defaultSize = 50;
/** Every list can skip this many rows; further ones only with an index (docs/errors.md). */
const maxSkippedRows = 10_000;
/** In place of a cursor: the page ends with the last row. */
const end = 'end';

export const sizeOf = ({ size }: Address): number =>
  pageSizes.find((each) => each === Number(size)) ?? defaultSize;

/** Seven digits keep the offset within an `Int`. */
export const numberOf = ({ page }: Address): number => (/^[1-9]\d{0,6}$/.test(page) ? Number(page) : 1);

export const hasCursor = ({ after, before }: Address): boolean => after !== '' || before !== '';

/** The arguments of a list that choose its page. A cursor takes precedence over the number. */
export function windowOf(address: Address) {
  const { after, before } = address;
  const size = sizeOf(address);
  if (before !== '') return { last: size, ...(before !== end && { before }) };
  if (after !== '') return { first: size, after };
  const offset = (numberOf(address) - 1) * size;
  return { first: size, ...(offset > 0 && { offset }) };
}

/** True if the address skips more rows than every list can. */
export const isFar = (address: Address): boolean =>
  !hasCursor(address) && (numberOf(address) - 1) * sizeOf(address) > maxSkippedRows;

export type Place = typeof firstPage;

export const atNumber = (number: number): Place => ({ ...firstPage, page: String(number) });

export interface Pages {
  /** Null for an address that has only a cursor. */
  readonly current: number | null;
  /** Null if the list cannot be counted. */
  readonly count: number | null;
  readonly previous: Place | null;
  readonly next: Place | null;
  /** The first and the last page, and those near the current one. Ascending. */
  readonly numbered: readonly (readonly [number, Place])[];
}

/** Where a page leads. Neighbors are reached by cursor if an offset could be refused. */
export function pagesOf(address: Address, { pageInfo, totalCount }: Page): Pages {
  const [size, number] = [sizeOf(address), numberOf(address)];
  const current = number === 1 && hasCursor(address) ? null : number;
  const count = totalCount === undefined ? null : Math.max(1, Math.ceil(totalCount / size));
  const canSkipTo = (page: number) => page === 1 || (count !== null && (page - 1) * size <= maxSkippedRows);

  function neighbor(page: number, key: 'after' | 'before', cursor: string | null): Place | null {
    if (current !== null && canSkipTo(page)) return atNumber(page);
    return cursor === null ? null : { ...atNumber(current === null ? 1 : page), [key]: cursor };
  }
  const previous =
    pageInfo?.hasPreviousPage === true
      ? neighbor(Math.max(1, Math.min(number - 1, count ?? Infinity)), 'before', pageInfo.startCursor)
      : null;
  const next = pageInfo?.hasNextPage === true ? neighbor(number + 1, 'after', pageInfo.endCursor) : null;

  function placeOf(page: number): Place | null {
    if (page < 1 || page > (count ?? number + 1)) return null;
    if (canSkipTo(page)) return atNumber(page);
    if (page === current) return { page: address.page, after: address.after, before: address.before };
    if (current !== null && Math.abs(page - current) === 1) return page < current ? previous : next;
    return page === count ? { ...atNumber(page), before: end } : null;
  }
  const middle = Math.max(3, Math.min(number, (count ?? Infinity) - 2));
  const near = [-2, -1, 0, 1, 2].map((step) => middle + step);
  const numbered = [...new Set([1, ...near, count ?? 1])].flatMap((page) => {
    const place = placeOf(page);
    return place === null ? [] : [[page, place] as const];
  });
  return { current, count, previous, next, numbered };
}

/**
 * Returns the first integer from `start` up to, but not including, `end` for which `isReached` is true, or `end` if there is none.
 * Once `isReached` is true, it must stay true for all greater integers.
 */
export function binarySearch(start: number, end: number, isReached: (position: number) => boolean): number {
  let low = start;
  let high = end;
  while (low < high) {
    const middle = Math.floor((low + high) / 2);
    if (isReached(middle)) high = middle;
    else low = middle + 1;
  }
  return low;
}

/** Returns each string once, in the order of their UTF-16 code units. */
export const sortDistinct = (strings: Iterable<string>): string[] => [...new Set(strings)].toSorted();

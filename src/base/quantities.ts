/** Formats a number with thousands separators, whatever the locale of the host: `1,500`. */
export const formatCount = (count: number): string => count.toLocaleString('en-US');

/** Returns a phrase such as `1,500 MiB`. */
export const formatMebibytes = (bytes: number): string => `${formatCount(Math.round(bytes / 2 ** 20))} MiB`;

/** Returns a phrase such as `1 row` or `1,500 rows`. */
export const formatQuantity = (count: number, noun: string): string =>
  `${formatCount(count)} ${inflect(noun, count)}`;

/** Like `formatQuantity`, but without thousands separators: `1500 rows`. */
export const formatPlainQuantity = (count: number, noun: string): string =>
  `${count} ${inflect(noun, count)}`;

const inflect = (noun: string, count: number): string => (count === 1 ? noun : `${noun}s`);

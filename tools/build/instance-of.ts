/** Replaces the function of the same name in the bundled graphql. */
export const instanceOf = (value: unknown, type: new (...args: never) => unknown): boolean =>
  value instanceof type;

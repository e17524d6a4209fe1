/** Defines a property whose value is created when it is first read. Listing the keys of the object does not read it. */
export function defineLazyProperty<Value>(
  target: Record<string, Value>,
  key: string,
  create: () => Value,
): void {
  Object.defineProperty(target, key, {
    configurable: true,
    enumerable: true,
    get() {
      const value = create();
      Object.defineProperty(target, key, { value, writable: true });
      return value;
    },
  });
}

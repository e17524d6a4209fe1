/** Defines a property whose value is created when it is first read. Listing the keys of the object does not read it. */
export function defineLazyProperty<Value>(
  target: Record<string, Value>,
  key: string,
  create: () => Value,
): void {
  function set(value: Value): Value {
    Object.defineProperty(target, key, { value, writable: true });
    return value;
  }
  Object.defineProperty(target, key, { configurable: true, enumerable: true, get: () => set(create()), set });
}

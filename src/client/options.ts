/** Throws a TypeError if a function has got options that it would ignore. */
export function assertNoOtherOptions(functionName: string, others: object, advice: string): void {
  const [name] = Object.keys(others);
  if (name !== undefined) throw new TypeError(`${functionName} has no option "${name}": ${advice}`);
}

/** Throws a RangeError unless the value is a number of milliseconds within the range. */
export function assertDuration(
  name: string,
  value: number,
  { min, max }: { min: number; max: number },
): void {
  if (Number.isFinite(value) && value >= min && value <= max) return;
  throw new RangeError(`${name} must be a number of milliseconds from ${min} to ${max}, not ${value}`);
}

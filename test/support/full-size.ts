/** True in a run that has time for more rows and more generated cases. */
export const isFullSize = process.env['FULL_SIZE'] !== undefined;

/** How many cases a long test generates. */
export const scaleCases = (fullCount: number, usualCount = Math.ceil(fullCount / 2)): number =>
  isFullSize ? fullCount : usualCount;

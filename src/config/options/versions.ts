/** Negative if the first version is older, such as `3.9.1` and `3.10.0`. */
export const compareVersions = (one: string, other: string): number =>
  one.localeCompare(other, 'en', { numeric: true });

export const seriesOf = (version: string): string => version.split('.', 2).join('.');

/**
 * The release to upgrade to; undefined if the version needs none. `firsts` has the first good release of each series, oldest first.
 * Later series are good.
 */
export function upgradeFor(version: string, firsts: readonly string[]): string | undefined {
  const needed = firsts.find((first) => compareVersions(seriesOf(first), seriesOf(version)) >= 0);
  return needed !== undefined && compareVersions(version, needed) < 0 ? needed : undefined;
}

/** True if Tarantool of this version applies a section of `conditional` with this `if`. */
export function meetsCondition(version: string, condition: string): boolean {
  const compared = condition
    .replaceAll('tarantool_version', version)
    .replace(/\s/g, '')
    .replace(/([\d.]+)([<>]=?|[=!]=)([\d.]+)/g, (_, left: string, operator: string, right: string) => {
      const order = compareVersions(left, right);
      const relation = order < 0 ? '<' : order > 0 ? '>' : '=';
      return String(operator === '!=' ? order !== 0 : operator.includes(relation));
    });
  return evaluate(compared);
}

/** Of `true`, `false`, `&&`, `||` and parentheses. */
function evaluate(text: string): boolean {
  const reduced = text.replace(/\(([^()]*)\)/g, (_, inner: string) => String(evaluate(inner)));
  if (reduced !== text) return evaluate(reduced);
  return text.split('||').some((all) => all.split('&&').every((each) => each === 'true'));
}

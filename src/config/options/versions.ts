/* Compares versions of Tarantool. A series is all releases with the same minor version, such as 3.10.x. */

/** Returns a negative number if `left` is older, 0 if equal, else a positive one. `3.9.1` is older than `3.10.0`. */
export const compareVersions = (left: string, right: string): number =>
  left.localeCompare(right, 'en', { numeric: true });

/** Returns `3.9` for `3.9.1`. */
export const getReleaseSeries = (version: string): string => version.split('.', 2).join('.');

/**
 * The oldest Tarantool 3 that may run the Lua application. Earlier releases can lose rows in a snapshot or a join, and have other private
 * modules. replicaset/tarantool_versions.lua and deploy/systemd/require-versions.sh have the same version.
 */
export const minTarantoolVersion = '3.8.3';

export const isBelowMinTarantool = (version: string): boolean =>
  compareVersions(version, minTarantoolVersion) < 0;

export const upgradeTarantoolAdvice = `upgrade Tarantool to ${minTarantoolVersion} or later first, and then the package: docs/upgrading.md`;

/** Captures the operands and the operator of a comparison such as `3.3.5>=3.2.0`. */
const comparisonPattern = /([\d.]+)([<>]=?|[=!]=)([\d.]+)/g;

/**
 * Evaluates the `if` of a `conditional` section in config.yaml, such as
 * `tarantool_version >= 3.2.0 && tarantool_version < 4.0.0`, for a version of Tarantool.
 */
export function meetsCondition(version: string, condition: string): boolean {
  const expression = condition.replaceAll('tarantool_version', version).replace(/\s/g, '');
  const booleanExpression = expression.replace(
    comparisonPattern,
    (_, left: string, operator: string, right: string) => String(evaluateComparison(left, operator, right)),
  );
  return evaluateBooleans(booleanExpression);
}

function evaluateComparison(left: string, operator: string, right: string): boolean {
  const order = compareVersions(left, right);
  if (order < 0) return ['<', '<=', '!='].includes(operator);
  if (order > 0) return ['>', '>=', '!='].includes(operator);
  return ['==', '<=', '>='].includes(operator);
}

const innermostParentheses = /\(([^()]*)\)/g;

/** Evaluates an expression that consists of `true`, `false`, `&&`, `||` and parentheses. */
function evaluateBooleans(expression: string): boolean {
  const simplified = expression.replace(innermostParentheses, (_, inner: string) =>
    String(evaluateBooleans(inner)),
  );
  if (simplified !== expression) return evaluateBooleans(simplified);

  const alternatives = expression.split('||');
  return alternatives.some((alternative) => alternative.split('&&').every((operand) => operand === 'true'));
}

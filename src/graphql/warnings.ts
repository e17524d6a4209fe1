import type { FormattedExecutionResult } from 'graphql';
import type { Identity } from '../auth/identity.js';

/** Returns the result with the warning about the client's credentials, if any, in `extensions.warnings`. */
export function addWarning(
  result: FormattedExecutionResult,
  { warning }: Identity,
): FormattedExecutionResult {
  if (warning === undefined) return result;
  const ofPlugins: unknown = result.extensions?.['warnings'] ?? [];
  const warnings = [ofPlugins, { code: 'AUTHORIZATION_IGNORED', message: warning }].flat();
  return { ...result, extensions: { ...result.extensions, warnings } };
}

/** Like `addWarning`, for a result that is serialized already, because subscribers share it. */
export function addWarningToJson(resultJson: string, identity: Identity): string {
  if (identity.warning === undefined) return resultJson;
  return JSON.stringify(addWarning(JSON.parse(resultJson), identity));
}

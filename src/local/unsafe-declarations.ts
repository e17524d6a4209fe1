import { runChecks } from '../admin/checks/findings.js';
import { rulesCheck } from '../admin/checks/rules-check.js';
import type { Configuration } from '../config/configuration.js';

/** Returns what the command `check` would warn of in the rules. The gateway logs the mistakes in rules by itself. */
export function describeUnsafeDeclarations(configuration: Configuration): readonly string[] {
  const findings = runChecks({ rules: rulesCheck }, configuration);
  return findings
    .filter(({ level }) => level === 'warning')
    .map(({ text, fix }) => `Warning: ${text}\n  To fix: ${fix}`);
}

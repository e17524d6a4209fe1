import { z } from 'zod';
import { ConfigError } from '../base/errors.js';
import { findIssuerProblem } from './console-client.js';
import { type Environment, findSettings, isVariableSet, warnOfMisspelledSettings } from './environment.js';
import { validateJwtSettings } from './jwt-settings.js';
import { type Directories, defineVariables } from './variables.js';

type Variables = z.output<z.ZodObject<ReturnType<typeof defineVariables>>>;

type CamelCase<Name extends string> = Name extends `${infer Word}_${infer Rest}`
  ? `${Lowercase<Word>}${Capitalize<CamelCase<Rest>>}`
  : Lowercase<Name>;

/** The value of each variable: `pollIntervalMs` comes from `POLL_INTERVAL_MS`. Paths are absolute. */
export type Settings = { readonly [Name in keyof Variables as CamelCase<Name>]: Variables[Name] };

/** Returns the URL to which OpenTelemetry spans are sent; null if tracing is off. */
export function resolveTracesUrl(settings: Settings): string | null {
  const { otelExporterOtlpEndpoint: baseUrl, otelExporterOtlpTracesEndpoint: tracesUrl } = settings;
  if (settings.otelSdkDisabled?.toLowerCase() === 'true') return null;
  if (tracesUrl !== null) return tracesUrl;
  if (baseUrl === null) return null;
  return `${baseUrl.replace(/\/$/, '')}/v1/traces`;
}

/**
 * Parses the settings in an environment. Empty variables count as unset.
 * @throws ConfigError with all problems; it never contains a password.
 */
export function parseSettings(environment: Environment, directories: Directories): Settings {
  const given = findSettings(environment, listSettingNames());
  const parsed = createSettingsSchema(directories).safeParse(given);

  const issues = parsed.error?.issues ?? [];
  const problems = [
    ...issues.map((issue) => describeIssue(issue, given)),
    ...validateJwtSettings(given),
    // Ignoring this name could open the web UIs that it has turned off.
    ...(isVariableSet(environment, 'PAGES') ? ['PAGES is no longer a setting: rename it to WEB_UIS'] : []),
  ];
  if (!parsed.success || problems.length > 0) {
    // Warnings about names can explain the problems: a missing setting can be misspelled.
    throw new ConfigError('Invalid settings', [...problems, ...warnOfSettingNames(environment)]);
  }

  const entries = Object.entries(parsed.data).map(([name, value]) => [toCamelCase(name), value]);
  return Object.freeze<Settings>(Object.fromEntries(entries));
}

/** Returns warnings about variables that are likely to be misspelled settings. */
export const warnOfSettingNames = (environment: Environment): readonly string[] =>
  warnOfMisspelledSettings(environment, listSettingNames());

/** True if the variable is a setting whose value is a path. */
export function isPathSetting(name: string, value: string): boolean {
  if (value === '') return false;
  // Without a slash, the value is the name of a program on the PATH.
  if (name === 'TARANTOOL') return value.includes('/');
  const hasPathSuffix = /_(?:CONFIG|DIR|FILE|MANIFEST)$/.test(name);
  return hasPathSuffix && listSettingNames().includes(name);
}

function listSettingNames(): readonly string[] {
  // The names do not depend on the directories.
  return Object.keys(defineVariables({ cwd: '/', packageRoot: '/' }));
}

/**
 * Creates the schema of all variables, with the rules that concern two variables. By default, Zod skips such a rule
 * if any variable is invalid. `when` makes the rule run anyway, so that the user sees all problems at once.
 */
const createSettingsSchema = (directories: Directories) =>
  z
    .object(defineVariables(directories))
    .refine((value) => value.REQUEST_TIMEOUT_MS > value.POLL_INTERVAL_MS, {
      path: ['REQUEST_TIMEOUT_MS'],
      error: 'must be greater than POLL_INTERVAL_MS, or requests time out before a new leader is seen',
      when: ({ issues }) => {
        const invalidNames = issues.map((issue) => issue.path?.[0]);
        return !invalidNames.includes('REQUEST_TIMEOUT_MS') && !invalidNames.includes('POLL_INTERVAL_MS');
      },
    })
    .refine((value) => value.TARANTOOL_PASSWORD === null || value.TARANTOOL_PASSWORD_FILE === null, {
      path: ['TARANTOOL_PASSWORD_FILE'],
      error: 'TARANTOOL_PASSWORD is set, too: unset one of them',
      when: () => true,
    })
    .refine((value) => value.ANONYMOUS_PERMISSIONS === null || !value.DANGEROUSLY_ALLOW_UNAUTHENTICATED, {
      path: ['ANONYMOUS_PERMISSIONS'],
      error: 'DANGEROUSLY_ALLOW_UNAUTHENTICATED is set, too: unset one of them',
    })
    .superRefine(({ CONSOLE_CLIENT_ID: client, JWT_ISSUER: issuers }, context) => {
      const message = client === null ? null : findIssuerProblem(client, issuers);
      if (message !== null) context.addIssue({ code: 'custom', path: ['CONSOLE_CLIENT_ID'], message });
    });

const toCamelCase = (name: string): string =>
  name.toLowerCase().replace(/_(\w)/g, (_, letter: string) => letter.toUpperCase());

function describeIssue(issue: z.core.$ZodIssue, given: Environment): string {
  const name = String(issue.path[0]);
  const value = given[name];
  if (value === undefined) return `${name}: ${issue.message}`;
  return `${name} is ${JSON.stringify(hideUrlCredentials(value))}: ${issue.message}`;
}

/** Turns `https://user:password@host` into `https://...@host`, and hides the value of a parameter `client_secret`. */
const hideUrlCredentials = (value: string): string =>
  value.replace(/\/\/[^/@]*@/, '//...@').replace(/client_secret=[^&]*/g, 'client_secret=...');

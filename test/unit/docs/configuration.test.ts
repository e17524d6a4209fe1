import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import type { Address } from '../../../src/base/address.js';
import { parseSettings } from '../../../src/config/settings.js';
import { deprecatedSettings } from '../../../src/base/deprecated-names.js';
import { packageRoot } from '../../../src/base/package-root.js';
import { variableOf } from '../../support/hosts/deploy.js';

type Value = string | number | boolean | readonly string[] | ReadonlyMap<string, unknown> | Address | null;

/** A default as it is written in the environment; null for none. */
function asText(value: Value): string | null {
  if (typeof value === 'number') return String(value);
  if (typeof value === 'string') return value.replace(packageRoot, '');
  return Array.isArray(value) && value.length > 0 ? value.join(',') : null;
}

/** The settings that an environment results in, by their names in the code. */
const settingsOf = (environment: Record<string, string>): Map<string, Value> =>
  new Map(Object.entries<Value>({ ...parseSettings(environment, { cwd: packageRoot, packageRoot }) }));

/** The rows of the tables in docs/configuration.md: each variable with its default, null for one that is described in words. */
async function documentedDefaults(): Promise<Record<string, string | null>> {
  const text = await readFile(join(packageRoot, 'docs/configuration.md'), 'utf8');
  const rows = text.matchAll(/^\| `(?<name>[A-Z_]+)` *\| (?<value>[^|]*?) *\|/gm);
  return Object.fromEntries(
    [...rows].map(({ groups }) => [
      groups?.['name'],
      /^`([^`]+)`$/.exec(groups?.['value'] ?? '')?.[1] ?? null,
    ]),
  );
}

const settings = [...settingsOf({})];

const identity = {
  JWT_JWKS_URL: 'https://identity.example/keys',
  JWT_ISSUER: 'https://identity.example',
  JWT_AUDIENCE: 'employee-gateway',
  JWT_ROLE_PERMISSIONS: 'hr=salaries:read',
};

/** Valid values of the settings for which 5000 is invalid, or the default. */
const unusual: Readonly<Record<string, string>> = {
  logLevel: 'debug',
  trustedProxies: '10.0.0.0/8',
  corsOrigins: 'https://staff.example',
  introspection: 'on',
  directExecution: 'on',
  federation: 'on',
  responseCompression: 'on',
  webUis: 'console',
  trustedDocuments: 'log',
  dangerouslyAllowUnauthenticated: 'true',
  maxWaitingBytes: '500000',
  maxDepth: '10',
  metricsAddress: '127.0.0.1:9464',
  otelExporterOtlpEndpoint: 'http://127.0.0.1:4318',
  otelExporterOtlpTracesEndpoint: 'http://127.0.0.1:4318/v1/traces',
  jwtJwksUrl: 'https://elsewhere.example/keys',
  jwtAlgorithms: 'ES512',
  jwtClockToleranceMs: '1000',
  jwtRolePermissions: 'ops=cluster:manage',
};

describe('docs/configuration.md', () => {
  test('lists exactly the settings of the gateway, with their defaults', async () => {
    const defaults = settings.map(([setting, value]) => [variableOf(setting), asText(value)]);
    const deprecated = Object.keys(deprecatedSettings).map((name) => [name, name === 'WORKERS' ? '1' : null]);
    expect(await documentedDefaults()).toEqual(Object.fromEntries([...defaults, ...deprecated]));
  });

  test.each(settings)('has the variable that sets %s', (setting, value) => {
    const variable = variableOf(setting);
    // The settings for tokens are required together, and only one source of keys is allowed.
    const { JWT_JWKS_URL: url, ...rest } = identity;
    const others = variable === 'JWT_KEY_FILE' ? rest : { JWT_JWKS_URL: url, ...rest };
    const environment = variable.startsWith('JWT_') ? others : {};
    const given = settingsOf({ ...environment, [variable]: unusual[setting] ?? '5000' });
    expect(given.get(setting)).not.toEqual(value);
  });
});

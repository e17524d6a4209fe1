import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { readClusterConfig } from '../../../src/config/cluster-config.js';
import {
  checkAccessMode,
  defaultCredentials,
  decideRateLimit,
  decideWebFeatures,
} from '../../../src/config/access-mode.js';
import { OperatorError } from '../../../src/base/errors.js';
import { packageRoot } from '../../../src/base/package-root.js';
import { parseSettings } from '../../../src/config/settings.js';

const shipped = join(packageRoot, 'cluster/instances.enabled/employees/config.yaml');

const identity = {
  JWT_JWKS_URL: 'https://identity.example/keys',
  JWT_ISSUER: 'https://identity.example',
  JWT_AUDIENCE: 'employee-gateway',
  JWT_ROLE_PERMISSIONS: 'hr=salaries:read',
};
const dangerous = { DANGEROUSLY_ALLOW_UNAUTHENTICATED: 'true' };

interface Passwords {
  /** Of the users in config.yaml. */
  readonly users?: ReadonlyMap<string, string | null>;
  /** Of the gateway's own user. */
  readonly password?: string;
}

const ownUsers: ReadonlyMap<string, string | null> = new Map([
  ['admin', null],
  ['gateway', 'correct-horse'],
]);

/** The warnings, or the problems. */
async function check(
  environment: Readonly<Record<string, string>>,
  { users = ownUsers, password = 'correct-horse' }: Passwords = {},
): Promise<{ readonly warnings: readonly string[] } | { readonly problems: readonly string[] }> {
  const settings = parseSettings(environment, { cwd: packageRoot, packageRoot });
  const cluster = { ...(await readClusterConfig(shipped)), users };
  const login = { user: 'gateway', password };
  try {
    return { warnings: checkAccessMode({ settings, cluster, login, trustedManifest: null, warnings: [] }) };
  } catch (error) {
    if (error instanceof OperatorError) return { problems: error.problems };
    throw error;
  }
}

const fine = { warnings: [] };
const unauthenticated = {
  problems: [expect.stringMatching(/^authentication is off and .* set JWT_JWKS_URL/)],
};

describe('a gateway', () => {
  test.each([{ HOST: '0.0.0.0' }, { TRUSTED_PROXIES: '127.0.0.1' }])(
    'serves visitors of other machines without keys, with limits and without pages: %j',
    async (exposure) => {
      const environment = { ...exposure, ANONYMOUS_PERMISSIONS: 'employees:read' };
      expect(await check(environment)).toEqual(fine);
      const settings = parseSettings(environment, { cwd: packageRoot, packageRoot });
      expect([decideRateLimit(settings), decideWebFeatures(settings)]).toEqual([
        100,
        { introspection: false, pages: [] },
      ]);
    },
  );

  test.each(['127.0.0.1', '127.1.2.3', 'localhost', '::1', '[::1]'])(
    'accepts clients of this machine without tokens, HOST=%s',
    async (HOST) => {
      const users = defaultCredentials;
      expect(await check({ HOST }, { users, password: 'gateway' })).toEqual(fine);
    },
  );

  test.each(['0.0.0.0', '::', '192.168.0.7', 'gateway.example', 'localhost.example', '127.0.0.1.example'])(
    'does not accept clients of other machines without tokens, HOST=%s',
    async (HOST) => {
      expect(await check({ HOST })).toEqual(unauthenticated);
    },
  );

  test('accepts clients of other machines with tokens', async () => {
    expect(await check({ HOST: '0.0.0.0', ...identity })).toEqual(fine);
  });

  test('accepts all clients if DANGEROUSLY_ALLOW_UNAUTHENTICATED is set, with a warning', async () => {
    const warnings = [
      expect.stringMatching(/is set: every client that reaches 0\.0\.0\.0 can read and change all data/),
    ];
    expect(await check({ HOST: '0.0.0.0', ...dangerous })).toEqual({ warnings });
  });

  test('does not listen on a public address with default passwords', async () => {
    const known = expect.stringMatching(/^default passwords: change those of admin in .*config\.yaml/);
    const users = new Map([...ownUsers, ['admin', 'admin']]);
    expect(await check({ HOST: '0.0.0.0', ...identity }, { users })).toEqual({ problems: [known] });
    expect(await check({ HOST: '0.0.0.0', ...dangerous }, { users })).toEqual({ problems: [known] });
    expect(await check({ HOST: '0.0.0.0' }, { users })).toEqual({
      problems: [...unauthenticated.problems, known],
    });
    const own = expect.stringMatching(/^default passwords: change those of gateway in/);
    expect(await check({ HOST: '0.0.0.0', ...identity }, { password: 'gateway' })).toEqual({
      problems: [own],
    });
  });
});

const featuresOf = (environment: Readonly<Record<string, string>>) =>
  decideWebFeatures(parseSettings(environment, { cwd: packageRoot, packageRoot }));

test('introspection and web UIs are on for this machine, and for other machines if the settings say so', () => {
  const everything = { introspection: true, pages: ['console', 'graphiql', 'playground'] };
  const nothing = { introspection: false, pages: [] };
  expect(featuresOf({})).toEqual(everything);
  expect(featuresOf(identity)).toEqual(nothing);
  expect(featuresOf({ HOST: '0.0.0.0', ...dangerous })).toEqual(nothing);
  expect(featuresOf({ INTROSPECTION: 'off', WEB_UIS: 'off' })).toEqual(nothing);
  expect(featuresOf({ ...identity, INTROSPECTION: 'on', WEB_UIS: 'on' })).toEqual(everything);
});

test('the default passwords are those in the default config.yaml and in the page on sharding', async () => {
  const page = await readFile(join(packageRoot, 'docs/sharding.md'), 'utf8');
  const documented = [...page.matchAll(/(\w+): \{ password: '(\w+)'/g)].map((match) => match.slice(1));
  expect([...(await readClusterConfig(shipped)).users, ...documented]).toEqual([...defaultCredentials]);
  expect(await readFile(shipped, 'utf8')).toMatch(/password: 'topsecret'/);
});

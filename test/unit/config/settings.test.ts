import { describe, expect, test } from 'vitest';
import { ConfigError } from '../../../src/base/errors.js';
import { warnOfSettingNames, parseSettings } from '../../../src/config/settings.js';

const directories = { cwd: '/home/user', packageRoot: '/srv/gateway' };

function problemsOf(environment: Record<string, string>): readonly string[] {
  try {
    parseSettings(environment, directories);
  } catch (error) {
    if (error instanceof ConfigError) return error.problems;
    throw error;
  }
  throw new Error('These settings were accepted');
}

const identity = {
  JWT_JWKS_URL: 'https://identity.example/keys',
  JWT_ISSUER: 'https://identity.example',
  JWT_AUDIENCE: 'employee-gateway',
  JWT_ROLE_PERMISSIONS: 'hr=salaries:read',
};

const webUisOf = (WEB_UIS: string) => parseSettings({ WEB_UIS }, directories).webUis;

describe('settings', () => {
  test('have a default for everything', () => {
    expect(parseSettings({}, directories)).toEqual({
      host: '127.0.0.1',
      port: 4000,
      projectName: null,
      keepAliveTimeoutMs: 72_000,
      maxRequestBytes: 4_194_304,
      clusterConfig: '/srv/gateway/cluster/instances.enabled/employees/config.yaml',
      tarantoolUser: 'gateway',
      tarantoolPassword: null,
      tarantoolPasswordFile: null,
      tarantoolNextPasswordFile: null,
      dataDir: '/home/user/.data',
      tarantool: null,
      pollIntervalMs: 100,
      requestTimeoutMs: 10_000,
      metricsAddress: null,
      stopDelayMs: 0,
      stopTimeoutMs: 10_000,
      maxWaitingRequests: 10_000,
      maxWaitingBytes: 67_108_864,
      maxDepth: 15,
      maxCost: 20_000,
      trustedDocuments: 'off',
      trustedDocumentsManifest: null,
      rateLimit: null,
      maxConnectionsPerSubject: null,
      slowOperationMs: 1_000,
      otelExporterOtlpEndpoint: null,
      otelExporterOtlpTracesEndpoint: null,
      otelSdkDisabled: null,
      jwtJwksUrl: null,
      jwtKeyFile: null,
      jwtIssuer: [],
      jwtSharedKeys: false,
      jwtSharedSubjects: false,
      jwtAudience: [],
      jwtAlgorithms: ['RS256', 'ES256', 'EdDSA'],
      jwtClockToleranceMs: 5_000,
      jwtRolesClaim: 'roles',
      jwtRolePermissions: new Map(),
      anonymousPermissions: null,
      trustedProxies: [],
      consoleClientId: null,
      corsOrigins: [],
      directExecution: false,
      federation: false,
      responseCompression: null,
      introspection: null,
      webUis: null,
      dangerouslyAllowUnauthenticated: false,
      logLevel: 'info',
    });
  });

  test('are frozen', () => {
    expect(Object.isFrozen(parseSettings({}, directories))).toBe(true);
  });

  test('treat an empty variable as unset', () => {
    expect(parseSettings({ PORT: '', TARANTOOL_PASSWORD: ' ' }, directories)).toEqual(
      parseSettings({}, directories),
    );
  });

  test('resolve relative paths from the working directory, except a program name', () => {
    const settings = parseSettings(
      { CLUSTER_CONFIG: 'five.yaml', DATA_DIR: './data', TARANTOOL: 'bin/tarantool' },
      directories,
    );
    expect(settings).toMatchObject({
      clusterConfig: '/home/user/five.yaml',
      dataDir: '/home/user/data',
      tarantool: '/home/user/bin/tarantool',
    });
    expect(parseSettings({ TARANTOOL: 'tarantool-3' }, directories).tarantool).toBe('tarantool-3');
  });

  test.each([
    [{ PORT: 'http' }, 'PORT is "http": use an integer from 0 to 65535 (0: any free port)'],
    [{ PORT: '65536' }, 'PORT is "65536": use an integer from 0 to 65535 (0: any free port)'],
    [{ PORT: '-1' }, 'PORT is "-1": use an integer from 0 to 65535 (0: any free port)'],
    [
      { HOST: 'http://localhost' },
      'HOST is "http://localhost": use a host name or an address, such as 0.0.0.0',
    ],
    [{ POLL_INTERVAL_MS: '9' }, 'POLL_INTERVAL_MS is "9": use an integer from 10 to 1000'],
    [{ POLL_INTERVAL_MS: '1.5' }, 'POLL_INTERVAL_MS is "1.5": use an integer from 10 to 1000'],
    [{ REQUEST_TIMEOUT_MS: '10s' }, 'REQUEST_TIMEOUT_MS is "10s": use an integer from 100 to 600000'],
    [{ MAX_WAITING_REQUESTS: '0' }, 'MAX_WAITING_REQUESTS is "0": use an integer from 1 to 1000000'],
    [{ LOG_LEVEL: 'loud' }, 'LOG_LEVEL is "loud": use one of trace, debug, info, warn, error, fatal, silent'],
  ])('reject %j with what to use', (environment, problem) => {
    expect(problemsOf(environment)).toEqual([problem]);
  });

  test('reject a request timeout that is not greater than the poll interval', () => {
    expect(problemsOf({ REQUEST_TIMEOUT_MS: '500', POLL_INTERVAL_MS: '500' })).toEqual([
      'REQUEST_TIMEOUT_MS is "500": must be greater than POLL_INTERVAL_MS, or requests time out before a new leader is seen',
    ]);
  });

  test('report all their problems at once', () => {
    expect(
      problemsOf({ PORT: 'x', LOG_LEVEL: 'y', REQUEST_TIMEOUT_MS: '200', POLL_INTERVAL_MS: '300' }).map(
        (problem) => problem.split(' ')[0],
      ),
    ).toEqual(['PORT', 'LOG_LEVEL', 'REQUEST_TIMEOUT_MS']);
  });

  test('do not ignore PAGES, which can have turned off the web UIs', () => {
    expect(problemsOf({ PAGES: 'off' })).toEqual(['PAGES is no longer a setting: rename it to WEB_UIS']);
  });

  test.each([
    '4000',
    '"4000"',
    "'4000'",
    ' 4000 ',
    '4000\r',
    '4000;',
    '4000 # the default',
    '"4000" ;\r',
    '\u201C4000\u201D',
  ])('are read without what files keep around them: %j', (PORT) => {
    expect(parseSettings({ PORT }, directories).port).toBe(4_000);
    expect(parseSettings({ '\uFEFFPORT': PORT }, directories).port).toBe(4_000);
  });

  test('can have words in upper case', () => {
    const given = { LOG_LEVEL: 'WARN', INTROSPECTION: 'On', TRUSTED_DOCUMENTS: 'LOG' };
    const words = { logLevel: 'warn', introspection: 'on', trustedDocuments: 'log' };
    expect(parseSettings(given, directories)).toMatchObject(words);
  });

  test('can have quotes around each value of a list', () => {
    const { jwtAudience } = parseSettings({ ...identity, JWT_AUDIENCE: '"a", "b"' }, directories);
    expect(jwtAudience).toEqual(['a', 'b']);
  });

  test('keep everything that can belong to a password', () => {
    const { tarantoolPassword } = parseSettings({ TARANTOOL_PASSWORD: ' "a; \r' }, directories);
    expect(tarantoolPassword).toBe(' "a; ');
  });

  test.each([
    ['JWT_ISUER', 'JWT_ISSUER'],
    ['JWT_AUDEINCE', 'JWT_AUDIENCE'],
    ['JWT-KEY-FILE', 'JWT_KEY_FILE'],
    ['JWT_KEYFILE', 'JWT_KEY_FILE'],
    ['cors_origins', 'CORS_ORIGINS'],
    ['CORS_ORIGIN', 'CORS_ORIGINS'],
    ['TARANTOL_PASWORD', 'TARANTOOL_PASSWORD'],
    ['PROT', 'PORT'],
    ['port', 'PORT'],
    ['REQUEST_TIMEOUT', 'REQUEST_TIMEOUT_MS'],
    ['STOP_TIMEOUT_SECONDS', 'STOP_TIMEOUT_MS'],
    ['POLL_INTERVAL', 'POLL_INTERVAL_MS'],
    ['JWKS_URL', 'JWT_JWKS_URL'],
    ['JWKS_URI', 'JWT_JWKS_URL'],
    ['JWT_KEY_PATH', 'JWT_KEY_FILE'],
    ['MAX_REQUEST_SIZE', 'MAX_REQUEST_BYTES'],
    ['MAX_BODY_SIZE', 'MAX_REQUEST_BYTES'],
    ['MAX_QUERY_DEPTH', 'MAX_DEPTH'],
    ['MAX_CONNECTIONS', 'MAX_CONNECTIONS_PER_SUBJECT'],
    ['SLOW_QUERY_MS', 'SLOW_OPERATION_MS'],
    ['CORS_ALLOWED_ORIGINS', 'CORS_ORIGINS'],
    ['GRAPHQL_INTROSPECTION', 'INTROSPECTION'],
    ['CLUSTER_CONFIG_PATH', 'CLUSTER_CONFIG'],
    ['TARANTOOL_USERNAME', 'TARANTOOL_USER'],
    ['DATA_DIRECTORY', 'DATA_DIR'],
  ])('have a warning about the misspelt name %s', (name, setting) => {
    const warning = `${name} is not a setting: did you mean ${setting}?`;
    expect(warnOfSettingNames({ [name]: '' })).toEqual([warning]);
    expect(problemsOf({ [name]: 'x', RATE_LIMIT: 'x' })).toContain(warning);
  });

  test.each(['::1', '[::1]', '0:0:0:0:0:0:0:1'])('take %s for the same IPv6 address', (host) => {
    const METRICS_ADDRESS = `[${host.replace(/^\[|\]$/g, '')}]:9464`;
    expect(parseSettings({ HOST: host, METRICS_ADDRESS }, directories)).toMatchObject({
      host: '::1',
      metricsAddress: { host: '::1', port: 9464 },
    });
  });

  test('have no warning about variables of other programs', () => {
    const names =
      'HOME HOSTNAME HOSTTYPE SORT PORTS SHELL PATH PWD OLDPWD LANG TERM USER LOGNAME TARANTOOL3 TARANTOOL_HOST TARANTOOL_PORT ' +
      'GATEWAY_PORT EMPLOYEE_GATEWAY_PORT EMPLOYEE_GATEWAY_SERVICE_HOST HTTP_TIMEOUT TIMEOUT MAX_REQUESTS TARANTOOL_URI LOG_FILE ' +
      'TT_CONFIG NODE_ENV NODE_OPTIONS LOGLEVEL_ROOT DATABASE_URL REDIS_HOST JWT_SECRET SSH_AUTH_SOCK XDG_DATA_DIRS MAIL ' +
      'OTEL_SERVICE_NAME OTEL_EXPORTER_OTLP_HEADERS OTEL_EXPORTER_OTLP_METRICS_ENDPOINT npm_config_port EDITOR PAGER';
    expect(warnOfSettingNames(Object.fromEntries(names.split(' ').map((name) => [name, 'x'])))).toEqual([]);
    expect(warnOfSettingNames({ CORS_ORIGIN: 'x', CORS_ORIGINS: 'https://a.example' })).toEqual([]);
  });

  test.each([
    [
      { JWT_AUDIENCE: 'gateway' },
      ['JWT_AUDIENCE is set, but no key to verify tokens: set JWT_JWKS_URL or JWT_KEY_FILE, too'],
    ],
    [
      { JWT_KEY_FILE: 'key.pem' },
      [
        'JWT_ISSUER is required with JWT_JWKS_URL or JWT_KEY_FILE: without it, tokens of any issuer would be accepted',
        'JWT_AUDIENCE is required with JWT_JWKS_URL or JWT_KEY_FILE: without it, tokens for other services would be accepted',
      ],
    ],
    [
      { ...identity, JWT_KEY_FILE: 'key.pem' },
      ['JWT_JWKS_URL and JWT_KEY_FILE are both set: unset one of them'],
    ],
    [
      { ...identity, JWT_ALGORITHMS: 'RS256,HS256' },
      ['JWT_ALGORITHMS has HS256, which needs a secret key, but keys at JWT_JWKS_URL are public'],
    ],
    [
      { ...identity, JWT_ROLE_PERMISSIONS: 'hr=read;ops' },
      ['JWT_ROLE_PERMISSIONS is "hr=read;ops": "ops" is not of the form role=permission,permission'],
    ],
  ])('about tokens must not conflict: %j', (environment, problems) => {
    expect(problemsOf(environment)).toEqual(problems);
  });

  test.each([
    [{ CORS_ORIGINS: '*' }, 'use origins such as https://staff.example, without a path, separated by commas'],
    [
      { CORS_ORIGINS: 'null' },
      'use origins such as https://staff.example, without a path, separated by commas',
    ],
    [
      { CORS_ORIGINS: 'https://a.example,https://b.example/' },
      'use origins such as https://staff.example, without a path, separated by commas',
    ],
    [{ INTROSPECTION: 'true' }, 'use on or off'],
    [{ WEB_UIS: 'console,admin' }, 'use on, off, or some of console, graphiql, playground'],
  ])('about browsers are validated: %j', (environment, problem) => {
    const [[name, value] = []] = Object.entries(environment);
    expect(problemsOf(environment)).toEqual([`${name} is "${value}": ${problem}`]);
  });

  test('have the names of the web UIs', () => {
    expect(webUisOf('on')).toEqual(['console', 'graphiql', 'playground']);
    expect(webUisOf('off')).toEqual([]);
    expect(webUisOf('console, graphiql')).toEqual(['console', 'graphiql']);
  });

  test('allow unauthenticated clients only by the value true, and not together with tokens', () => {
    const name = 'DANGEROUSLY_ALLOW_UNAUTHENTICATED';
    expect(problemsOf({ [name]: '1' })).toEqual([`${name} is "1": use true, or unset it`]);
    expect(problemsOf({ ...identity, [name]: 'true' })).toEqual([
      `${name} is set, and so is a key to verify tokens: unset one of them`,
    ]);
  });

  test.each([
    'http://identity.example/keys',
    'https://user:secret@identity.example/keys',
    'https://:secret@identity.example/keys',
    'https://secret@identity.example/keys',
    'file:///etc/keys',
    'keys.json',
  ])('reject the key URL %s', (url) => {
    expect(problemsOf({ ...identity, JWT_JWKS_URL: url })).toEqual([
      `JWT_JWKS_URL is ${JSON.stringify(url.replace(/[\w:]+@/, '...@'))}: use an https URL without a password (http is accepted for this machine only)`,
    ]);
  });

  test('accept a key URL on this machine without encryption', () => {
    const url = 'http://127.0.0.1:8080/keys';
    expect(parseSettings({ ...identity, JWT_JWKS_URL: url }, directories).jwtJwksUrl).toBe(url);
  });

  test('reject tokens without a signature', () => {
    expect(problemsOf({ ...identity, JWT_ALGORITHMS: 'none' }).join()).toContain(
      'JWT_ALGORITHMS is "none": use some of RS256',
    );
  });

  test('have no password in their problems', () => {
    expect(problemsOf({ PORT: 'x', TARANTOOL_PASSWORD: 'hidden' }).join()).not.toContain('hidden');
  });

  test('reject two passwords, together with other problems', () => {
    const given = { PORT: 'x', TARANTOOL_PASSWORD: 'hidden', TARANTOOL_PASSWORD_FILE: 'secret.txt' };
    const problems = problemsOf(given).join();
    expect(problems).toContain('TARANTOOL_PASSWORD is set, too');
    expect(problems).toContain('PORT');
    expect(problems).not.toContain('hidden');
  });
});

test('data is not kept in node_modules', () => {
  const cwd = '/srv/shop/node_modules/employee-gateway';
  expect(parseSettings({}, { cwd, packageRoot: cwd }).dataDir).toBe('/srv/shop/.data');
});

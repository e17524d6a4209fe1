import { readdirSync, readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { checkOptions } from '../../../../src/admin/checks/option-checks.js';
import { asObject } from '../../../../src/base/json.js';
import { parseClusterConfig } from '../../../../src/config/cluster-config.js';
import { findDoubtfulOptions } from '../../../../src/config/options/doubtful-options.js';
import { meetsCondition } from '../../../../src/config/options/versions.js';
import { parseTarantoolYaml } from '../../../../src/config/tarantool-yaml.js';
import { packageRoot } from '../../../../src/base/package-root.js';

function findingsOf(yaml: string, ...versions: readonly string[]): readonly string[] {
  const doubtfulOptions = findDoubtfulOptions(asObject(parseTarantoolYaml(yaml).value));
  return checkOptions({ doubtfulOptions, isSelectOnly: false }, versions).map(
    ({ level, text }) => `${level}: ${text}`,
  );
}

test.each([
  ['memtx: {memroy: 1}', 'memtx.memroy', 'memory'],
  ['Memtx: {memory: 1}', 'Memtx', 'memtx'],
  ['iproto: {net-msg-max: 1}', 'iproto.net-msg-max', 'net_msg_max'],
  ['iproto: {listen: [{uri: a}, {url: b}]}', 'iproto.listen[1].url', 'uri'],
  [
    'credentials: {users: {a: {privileges: [{space: []}]}}}',
    'credentials.users.a.privileges[0].space',
    'spaces',
  ],
  ['groups: {g: {replicaset: {}}}', 'groups.g.replicaset', 'replicasets'],
  ['groups: {g: {replicasets: {r: {leeder: a}}}}', 'groups.g.replicasets.r.leeder', 'leader'],
  [
    'groups: {g: {replicasets: {r: {instances: {i: {wal: {dri: a}}}}}}}',
    'groups.g.replicasets.r.instances.i.wal.dri',
    'dir',
  ],
  [
    'conditional: [{if: tarantool_version > 9.0.0, groups: {g: {lgo: {}}}}]',
    'conditional[0].groups.g.lgo',
    'log',
  ],
])('a misspelt option is an error: %s', (yaml, path, likely) => {
  expect(findingsOf(yaml)).toEqual([`error: ${path} is not an option of Tarantool: did you mean ${likely}?`]);
});

test('maps of the user can have any key', () => {
  const yaml = '{app: {cfg: {a: {b: 1}}}, roles_cfg: {a: {b: 1}}, labels: {a: b}, log: {modules: {a: info}}}';
  expect(findingsOf(yaml, '3.8.3')).toEqual([]);
});

test.each([
  [['3.10.0-0-g5fc82b85d6'], 'error'],
  [['3.11.0', '3.8.3'], 'error'],
  [[], 'warning'],
  [['2.6.0-0-g47aa4e01e', '3.8.4', '3.11.0', '3.10.0-entrypoint-12-gabc'], 'warning'],
])('an unknown option with the versions %j: %s', (versions, level) => {
  for (const name of ['colour', 'constructor', 'leader'])
    expect(findingsOf(`${name}: 1`, ...versions)).toEqual([
      expect.stringMatching(`^${level}: ${name} is not`),
    ]);
});

test('a later option is an error only for a release that lacks it', () => {
  const yaml = 'iproto: {drop_stale_connections: true}';
  expect(findingsOf(yaml)).toEqual([]);
  expect(findingsOf(yaml, '3.9.0', '3.10.0')).toEqual([]);
  expect(findingsOf(yaml, '3.10.0', '3.8.3', '3.8.3')).toEqual([
    'error: iproto.drop_stale_connections is not an option of Tarantool 3.8.3',
  ]);
});

test('a section of conditional concerns only the releases that apply it', () => {
  const yaml = 'conditional: [{if: tarantool_version >= 3.9.0, app: {thread_group: tx}}]';
  expect(findingsOf(yaml, '3.8.3', '3.10.0')).toEqual([]);
  expect(findingsOf(yaml, '3.9.1')).toEqual([expect.stringMatching(/^error: conditional\[0\]\.app/)]);
});

test.each([
  ['v > 3.9.0', true],
  ['3.10.0 <= v && v == 3.10.0', true],
  ['v != 3.10.0 || v < 3.10.0', false],
  ['v > 1.0.0 || v > 4.0.0 && v > 5.0.0', true],
  ['((v > 1.0.0) || v > 4.0.0) && v > 5.0.0', false],
  ['(v', false],
])('for 3.10.0, the condition %s is %s', (condition, expected) => {
  expect(meetsCondition('3.10.0', condition.replaceAll('v', 'tarantool_version'))).toBe(expected);
});

test('an option of Tarantool Enterprise is a warning', () => {
  expect(findingsOf('security: {auth_type: chap-sha1, auth_delay: 1, auth_retries: null}', '3.8.3')).toEqual([
    'warning: security.auth_delay needs Tarantool Enterprise',
  ]);
});

test('TLS needs Tarantool Enterprise only before 3.9', () => {
  const yaml = 'iproto: {listen: [{uri: a}, {uri: b, params: {transport: ssl, ssl_key_file: key}}]}';
  expect(findingsOf(yaml, '3.9.0', '3.10.0')).toEqual([]);
  expect(findingsOf(yaml, '3.8.3', '3.10.0')).toEqual([
    'warning: before Tarantool 3.9.0, iproto.listen[1].params.ssl_key_file needs Tarantool Enterprise',
  ]);
});

test('the rest of a password with a comma is not shown', () => {
  expect(findingsOf('credentials: {users: {a: {password: top,secret}}}')).toEqual([
    expect.stringContaining('credentials.users.a.<hidden> is not'),
  ]);
});

const read = (path: string): string => readFileSync(packageRoot + path, 'utf8');

test('the gateway accepts a file with unknown options, and warns', () => {
  const text = `${read('deploy/config.yaml')}\nvinyl: {memroy: 1}\nconditional: [{if: 1.0.0 > 2.0.0, colour: 1}]`;
  expect(parseClusterConfig('config.yaml', text).warnings).toEqual([
    'vinyl.memroy is not a known option of Tarantool: did you mean memory?',
    'conditional[0].colour is not a known option of Tarantool: nodes that lack it do not start',
  ]);
});

const files = ['cluster', 'deploy', 'examples/blog', 'test/compatibility'].flatMap((folder) =>
  readdirSync(packageRoot + folder, { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('config.yaml') && !name.includes('node_modules'))
    .map((name) => `${folder}/${name}`),
);

test.each(files)('%s has no finding', (path) => {
  expect(parseTarantoolYaml(read(path)).problems).toEqual([]);
  expect(findingsOf(read(path), '3.8.3', '3.10.0')).toEqual([]);
});

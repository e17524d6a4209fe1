import { describe, expect, test } from 'vitest';
import { runAtOnce } from '../../../src/base/slices.js';
import { type ClusterContent, defineCluster } from '../../../src/config/definition.js';

const fields = [
  { name: 'id', type: 'unsigned' },
  { name: 'title', type: 'string' },
];
const declaration = {
  roles: ['roles.records'],
  roles_cfg: { 'roles.records': { spaces: { rooms: { fields } } } },
};
const election = { replication: { failover: 'election' }, ...declaration };
const listening = (...uris: unknown[]) => ({ iproto: { listen: uris.map((uri) => ({ uri })) } });
const advertised = (client: string) => ({ iproto: { advertise: { client } } });
const user = (name: string, password?: string) => ({ credentials: { users: { [name]: { password } } } });
const oneReplicaSet = (instances: unknown, everywhere: object = election) => ({
  ...everywhere,
  groups: { group001: { replicasets: { replicaset001: { instances } } } },
});

function define(document: unknown): ClusterContent {
  const definition = runAtOnce(defineCluster(document));
  if (definition.kind === 'invalid') throw new Error(definition.problems.join('\n'));
  return definition.cluster;
}

function problemsOf(document: unknown): readonly string[] {
  const definition = runAtOnce(defineCluster(document));
  return definition.kind === 'invalid' ? definition.problems : [];
}

const addresses = (document: unknown) =>
  define(document).nodes.map(({ name, host, port }) => `${name} ${host} ${port}`);

describe('the replica set in a configuration', () => {
  test('has any number of nodes with any names, in the order of the file', () => {
    const names = ['paris', 'lyon', 'Nice-2', 'lille_3', 'metz.4', '5', 'brest'];
    const instances = Object.fromEntries(
      names.map((name, index) => [`n-${name}`, listening(`db:${4000 + index}`)]),
    );
    const { replicaSets, nodes } = define(oneReplicaSet(instances));
    expect(replicaSets).toEqual([{ name: 'replicaset001', nodes }]);
    expect(nodes.map(({ name }) => name)).toEqual(names.map((name) => `n-${name}`));
  });

  test('has each option of the innermost scope that sets it', () => {
    const document = {
      ...election,
      ...advertised('everywhere:1'),
      groups: {
        group: {
          ...advertised('{{ group_name }}:2'),
          replicasets: {
            set: {
              ...advertised('{{replicaset_name}}-{{ instance_name }}:3'),
              instances: { a: advertised('own:4'), b: {}, c: null },
            },
          },
        },
      },
    };
    expect(addresses(document)).toEqual(['a own 4', 'b set-b 3', 'c set-c 3']);
  });

  test('inherits an option that is null, and replaces lists as a whole', () => {
    const document = oneReplicaSet(
      { a: listening('a:1'), b: { iproto: { listen: null } } },
      { ...election, ...listening('x:8', 'x:9') },
    );
    expect(define(document).nodes.map(({ listen }) => listen)).toEqual([
      [{ host: 'a', port: 1 }],
      [
        { host: 'x', port: 8 },
        { host: 'x', port: 9 },
      ],
    ]);
  });

  test.each([
    ['127.0.0.1:3301', '127.0.0.1 3301'],
    ['db-1.example.org:3301', 'db-1.example.org 3301'],
    ['[::1]:3301', '::1 3301'],
    ['localhost:3301?transport=plain', 'localhost 3301'],
  ])('reads %s', (uri, expected) => {
    expect(addresses(oneReplicaSet({ a: listening(uri) }))).toEqual([`a ${expected}`]);
  });

  test.each(['0.0.0.0:3301', '*:3301', '[::]:3301', '3301', 3301])(
    'needs iproto.advertise.client when a node listens on %s',
    (uri) => {
      expect(problemsOf(oneReplicaSet({ a: listening(uri) }))).toEqual([
        expect.stringMatching(/^a listens on every interface \(.*:3301\): set iproto.advertise.client/),
      ]);
      const reachable = { iproto: { ...listening(uri).iproto, ...advertised('10.0.0.7:3301').iproto } };
      expect(addresses(oneReplicaSet({ a: reachable }))).toEqual(['a 10.0.0.7 3301']);
    },
  );

  test('uses the listen address that is not a wildcard', () => {
    expect(addresses(oneReplicaSet({ a: listening('0.0.0.0:1', '10.0.0.7:2') }))).toEqual(['a 10.0.0.7 2']);
  });

  test('uses the address beside a unix socket, and the one for clients beside an address that only the nodes know', () => {
    for (const socket of ['unix/:/run/a.sock', '/run/a.sock', './a.sock'])
      expect(addresses(oneReplicaSet({ a: listening(socket, 'h:1') }))).toEqual(['a h 1']);
    const iproto = { ...listening('{{ context.host }}:1').iproto, ...advertised('h:2').iproto };
    expect(addresses(oneReplicaSet({ a: { iproto } }))).toEqual(['a h 2']);
  });

  test('ignores conditions that do not concern the gateway', () => {
    const conditional = [{ if: 'tarantool_version >= 3.1.0', memtx: { memory: 1 } }];
    expect(addresses({ ...oneReplicaSet({ a: listening('h:1') }), conditional })).toEqual(['a h 1']);
  });

  test('has the declared spaces', () => {
    expect(define(oneReplicaSet({ a: listening('a:1') })).spaces.map(({ name }) => name)).toEqual(['rooms']);
  });

  test('has the users of every scope', () => {
    const document = oneReplicaSet(
      { a: { ...listening('a:1'), ...user('gateway', 'inner') }, b: listening('b:1') },
      { ...election, ...user('guest') },
    );
    expect([...define(document).users]).toEqual([
      ['guest', null],
      ['gateway', 'inner'],
    ]);
  });
});

const timingOf = (...instances: readonly object[]) =>
  define(
    oneReplicaSet(
      Object.fromEntries(
        instances.map((options, index) => [`n${index}`, { ...listening(`h:${index + 1}`), ...options }]),
      ),
    ),
  ).timing;
const replication = { failover: 'election' };

describe('the timing of a configuration', () => {
  test('has the defaults of our role', () => {
    expect(timingOf({})).toEqual({ failoverMs: 2_100, idempotencyTtlMs: 600_000 });
  });

  test('has the slowest failover and the shortest storage time of all nodes', () => {
    const slow = { replication: { ...replication, timeout: 2, election_timeout: 1 } };
    const forgetful = { roles_cfg: { 'roles.records': { idempotency_ttl: 10 } } };
    expect(timingOf(slow, forgetful)).toEqual({ failoverMs: 9_100, idempotencyTtlMs: 10_000 });
    expect(timingOf(slow)).toEqual({ failoverMs: 9_100, idempotencyTtlMs: 600_000 });
  });
});

describe('a configuration is rejected', () => {
  test.each<[string, unknown, unknown[]]>([
    ['that is a list', [], ['it must be a mapping with "groups" at its top level']],
    ['that is a string', 'groups', ['it must be a mapping with "groups" at its top level']],
    [
      'without groups',
      election,
      ['no instances: list them under groups.<group>.replicasets.<name>.instances'],
    ],
    [
      'whose groups are a list',
      { groups: [1] },
      ['no instances: list them under groups.<group>.replicasets.<name>.instances'],
    ],
    [
      'without instances',
      oneReplicaSet({}),
      ['no instances: list them under groups.<group>.replicasets.<name>.instances'],
    ],
    [
      'with two replica sets',
      {
        groups: {
          g: { replicasets: { one: { instances: { a: {} } }, two: { instances: { b: {} } }, none: {} } },
        },
      },
      [
        '2 replica sets have instances (one, two): keep one, or make them shards with "sharding: { roles: [storage] }" in their group (docs/sharding.md)',
      ],
    ],
    [
      'with a node that has no address',
      oneReplicaSet({ a: {} }),
      ['a has no address: set iproto.listen, such as [{uri: "127.0.0.1:3301"}]'],
    ],
    [
      'with a unix socket',
      oneReplicaSet({ a: listening('unix/:/tmp/a.sock') }),
      [
        'a: invalid iproto.listen "unix/:/tmp/a.sock": a unix socket cannot be reached from another machine: give host:port',
      ],
    ],
    [
      'with a port that does not exist',
      oneReplicaSet({ a: listening('localhost:0'), b: listening('localhost:65536') }),
      [
        'a: invalid iproto.listen "localhost:0": its port must be from 1 to 65535',
        'b: invalid iproto.listen "localhost:65536": its port must be from 1 to 65535',
      ],
    ],
    [
      'with an address without a port',
      oneReplicaSet({ a: listening('localhost') }),
      ['a: invalid iproto.listen "localhost": it is not host:port'],
    ],
    [
      'with an unknown template variable',
      oneReplicaSet({ a: listening('{{ host }}:1') }),
      ['a: invalid iproto.listen "{{ host }}:1": unknown template variable'],
    ],
    [
      'with an address that only the nodes know',
      oneReplicaSet({ a: listening('{{ context.host }}:1') }),
      [
        'a: invalid iproto.listen "{{ context.host }}:1": only the nodes can read config.context: set iproto.advertise.client to an address without it',
      ],
    ],
    [
      'with options of a wrong type, each once',
      oneReplicaSet(
        { a: listening('h:1'), b: listening('h:2') },
        {
          ...election,
          replication: { failover: 'election', timeout: '250ms', election_timeout: true },
          credentials: { users: { gateway: { password: 31 }, other: { password: 'x' } } },
          roles: '',
        },
      ),
      [
        'replication.timeout must be a number of seconds, such as 0.25',
        'replication.election_timeout must be a number of seconds, such as 0.25',
        'roles must be a list',
        'credentials.users.gateway.password must be a string: put quotes around it',
      ],
    ],
    [
      'that includes other files',
      { ...oneReplicaSet({ a: listening('h:1') }), include: ['more/*.yaml'] },
      [
        'include: the gateway reads one file: set CLUSTER_CONFIG to a file that has all of it, and not this option',
      ],
    ],
    [
      'that is in etcd',
      { config: { etcd: { prefix: '/employees', endpoints: ['http://localhost:2379'] } } },
      [expect.stringMatching(/^config\.etcd: the gateway does not read a configuration in etcd: set /)],
    ],
    [
      'with a condition for a node',
      {
        ...oneReplicaSet({ a: listening('h:1') }),
        conditional: [
          { if: 'tarantool_version >= 3.1.0', compat: { box_cfg_replication_sync_timeout: 'new' } },
          { if: 'tarantool_version >= 3.2.0', iproto: { advertise: { client: 'other:1' } } },
        ],
      },
      [expect.stringMatching(/^conditional\[1\] changes nodes, users, spaces or timeouts/)],
    ],
    [
      'with an address used twice',
      oneReplicaSet({ a: listening('h:1'), b: listening('h:1') }),
      ['a and b have the same address, h:1'],
    ],
    [
      'with an invalid name',
      oneReplicaSet({ '../a': listening('h:1') }),
      ['invalid instance name "../a": use up to 63 letters, digits, "_", "-", "."'],
    ],
    [
      'with a replica set that does not elect its leader',
      oneReplicaSet({ a: listening('h:1') }, { ...election, replication: { failover: 'manual' } }),
      ['replication.failover must be "election" for every instance'],
    ],
    [
      'with a misspelt role',
      oneReplicaSet(
        { a: listening('h:1'), b: listening('h:2') },
        {
          ...election,
          roles_cfg: { 'roles.record': { spaces: { rooms: { fields } } }, 'roles.failover': {} },
        },
      ),
      ['roles_cfg["roles.record"]: must be roles.records, the role that has spaces'],
    ],
    [
      'with a misspelt key for its spaces',
      oneReplicaSet(
        { a: listening('h:1') },
        { ...election, roles_cfg: { 'roles.records': { space: { rooms: { fields } } } } },
      ),
      [
        'roles_cfg["roles.records"].space: is unknown; use access, changes, idempotency_max_records, idempotency_ttl, isolation, rebuild_min_rows, removed_spaces, spaces',
      ],
    ],
    [
      'with the removed key read_own_writes',
      oneReplicaSet(
        { a: listening('h:1') },
        {
          ...election,
          roles_cfg: { 'roles.records': { spaces: { rooms: { fields } }, read_own_writes: false } },
        },
      ),
      [expect.stringMatching(/read_own_writes: was removed.*`readOwnWrites: false` to each route or task/)],
    ],
    [
      'with a misspelt key beside its spaces',
      oneReplicaSet({
        a: { ...listening('h:1'), roles_cfg: { 'roles.records': { idempotency_tll: 5 } } },
      }),
      [expect.stringContaining('roles_cfg["roles.records"].idempotency_tll: is unknown; use')],
    ],
    [
      'without spaces',
      oneReplicaSet({ a: listening('h:1') }, { ...election, roles_cfg: {} }),
      ['roles_cfg["roles.records"].spaces: must be a map with at least one space'],
    ],
    [
      'with other spaces for one instance',
      oneReplicaSet({
        a: listening('h:1'),
        b: {
          ...listening('h:2'),
          roles_cfg: { 'roles.records': { spaces: { rooms: { description: 'Here' } } } },
        },
      }),
      [
        'roles_cfg["roles.records"].spaces must be the same for every instance, but a and b differ: declare them once, at the top level',
      ],
    ],
  ])('%s', (_, document, problems) => {
    expect(problemsOf(document)).toEqual(problems);
  });

  test('with all problems at once', () => {
    const rooms = { colour: 'red', fields };
    const everywhere = { ...declaration, roles_cfg: { 'roles.records': { spaces: { rooms } } } };
    expect(problemsOf(oneReplicaSet({ a: {}, b: listening('h'), c: listening('h:0') }, everywhere))).toEqual([
      expect.stringContaining('a has no address'),
      expect.stringContaining('b: invalid iproto.listen'),
      expect.stringContaining('c: invalid iproto.listen'),
      'replication.failover must be "election" for every instance',
      expect.stringContaining('roles_cfg["roles.records"].spaces.rooms.colour: is unknown'),
    ]);
  });

  test('without showing a password in an address', () => {
    const [problem] = problemsOf(oneReplicaSet({ a: listening('admin:hidden@h:1') }));
    expect(problem).toBe(
      'a: invalid iproto.listen: a login does not belong into an address: give host:port alone',
    );
  });
});

test.each([
  [{ changes: false }, null],
  [{ changes: { ttl: 1, max_rows: 1, max_bytes: 2 ** 33 }, idempotency_max_records: 1 }, null],
  [{ changes: 'off' }, 'changes: must be false, or a map with max_bytes, max_rows, ttl'],
  [{ changes: { maxRows: 10 } }, 'changes.maxRows: is unknown; use max_bytes, max_rows, ttl'],
  [{ changes: { ttl: '1h' } }, 'changes.ttl: must be a whole number of seconds, at least 1'],
  [{ changes: { max_bytes: 1.5 } }, 'changes.max_bytes: must be a whole number of bytes, at least 1'],
  [{ idempotency_max_records: 0 }, 'idempotency_max_records: must be a whole number of records, at least 1'],
  [{ idempotency_ttl: 0 }, 'idempotency_ttl: must be a whole number of seconds, at least 1'],
  [{ idempotency_ttl: '10m' }, 'idempotency_ttl: must be a whole number of seconds, at least 1'],
  [{ rebuild_min_rows: -1 }, 'rebuild_min_rows: must be a whole number of rows, at least 1'],
])('the limits %j are checked before a node reads them', (limits, problem) => {
  const config = oneReplicaSet({ a: { ...listening('h:1'), roles_cfg: { 'roles.records': limits } } });
  expect(runAtOnce(defineCluster(config))).toMatchObject(
    problem === null ? { kind: 'valid' } : { problems: [`roles_cfg["roles.records"].${problem}`] },
  );
});

test.each(['Dear {{ name }}', '{{name}}', '{{}}', '{{ instance_name }}', '{{\nname }}'])(
  'the text %j in a declaration has a warning, since Tarantool 3.6 takes it for a variable',
  (text) => {
    const letter = {
      name: 'letter',
      type: 'string',
      multiline: true,
      default: text,
      description: '{ a } {{',
    };
    const spaces = { rooms: { description: text, fields: [...fields, letter] } };
    const everywhere = { ...election, roles_cfg: { 'roles.records': { spaces } } };
    expect(define(oneReplicaSet({ a: listening('127.0.0.1:3301') }, everywhere)).warnings).toEqual([
      expect.stringMatching(/^spaces\.rooms\.description: Tarantool 3\.6 and later .*"Unknown variable"/),
      expect.stringMatching(/^spaces\.rooms\.fields\[2\]\.default: /),
    ]);
  },
);

const removing = (names: unknown) => {
  const settings = { spaces: { rooms: { fields, renamed_from: 'halls' } }, removed_spaces: names };
  return oneReplicaSet({ a: listening('h:1') }, { ...election, roles_cfg: { 'roles.records': settings } });
};

test.each([
  ['faxes', 'removed_spaces: must be a list'],
  [['faxes', '_user'], 'removed_spaces[1]: must have up to 60 letters'],
  [['rooms'], 'removed_spaces[0]: rooms is a name of the declared space rooms'],
  [['halls'], 'removed_spaces[0]: halls is a name of the declared space rooms'],
])('removed_spaces: %j is refused', (names, problem) => {
  expect(problemsOf(removing(names))).toEqual([expect.stringContaining(problem)]);
});

test('removed_spaces changes the hash, unless it is empty', () => {
  const [absent, empty, listed] = [undefined, [], ['faxes']].map(
    (names) => define(removing(names)).declaration.hash,
  );
  expect(empty).toBe(absent);
  expect(listed).not.toBe(absent);
});

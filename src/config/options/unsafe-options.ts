/* Finds the options of config.yaml that Tarantool accepts, but with which the nodes can lose rows, differ, return lost rows, or not serve. */
import { ConfigError } from '../../base/errors.js';
import { asObject } from '../../base/json.js';
import { formatMebibytes } from '../../base/quantities.js';
import { findReplicaSets } from '../instances.js';
import { hasRecordsRole } from '../records-role.js';
import { type ConfigMap, asText, valueAt } from '../scopes.js';

export interface UnsafeOption {
  readonly risk: string;
  readonly fix: string;
}

/** Returns the value of an option for one instance, or undefined. */
type ReadOption = (section: string, name: string) => unknown;

/**
 * The role begins no write while the synchronous queue has 8 MiB (replicaset/synchronous_queue.lua). This limit leaves room for its
 * largest transaction, with the change log and the stored result, and for some writes of other programs.
 */
const minQueueBytes = 64 * 2 ** 20;

/** Values that replace a safe default. */
const unsafeValues = [
  {
    section: 'compat',
    name: 'box_cfg_replication_mode',
    values: ['new'],
    effect: 'no space or transaction can ask for a quorum, so the role refuses all writes',
  },
  {
    section: 'compat',
    name: 'replication_synchro_timeout',
    values: ['old'],
    // tarantool/tarantool#13085
    effect: 'a leader rolls back a write whose quorum is late, and the nodes can then differ',
  },
  {
    section: 'database',
    name: 'use_mvcc_engine',
    values: [false],
    effect: 'reads return rows that no majority has confirmed',
  },
  {
    section: 'database',
    name: 'txn_isolation',
    values: ['read-committed'],
    effect: 'transactions read rows that no majority has confirmed',
  },
  {
    section: 'replication',
    name: 'election_fencing_mode',
    values: ['soft', 'off'],
    effect: 'two nodes can be writable at the same time',
  },
  {
    section: 'replication',
    name: 'skip_conflict',
    values: [true],
    effect: 'a node that differs drops the rows of the leader in silence',
  },
  {
    section: 'security',
    name: 'auth_type',
    values: ['pap-sha256'],
    effect: 'a login needs TLS, which the gateway does not use with the nodes',
  },
  {
    section: 'wal',
    name: 'mode',
    values: ['none'],
    effect: 'a restart loses all writes since the last snapshot',
  },
];

/** Returns each risk once. Instances without the role promise nothing, and are left out. */
export function findUnsafeOptions(document: ConfigMap): readonly UnsafeOption[] {
  const { conditional } = document;
  // A section of `conditional` applies to some release of Tarantool, so its values must be safe too.
  const sections = Array.isArray(conditional) ? conditional.map(asObject) : [];

  const found = findReplicaSets(document).flatMap(({ instances }) => {
    const voters = instances.filter(({ options }) => valueAt(options, 'replication', 'anon') !== true);
    return instances
      .filter(({ options }) => hasRecordsRole(options))
      .flatMap(({ options }) => [options, ...sections])
      .flatMap((scope) => checkOptions(scope, voters.length));
  });
  return [...new Map(found.map((option) => [option.risk, option])).values()];
}

/**
 * For the commands that give a file to nodes. The nodes themselves start with any value, so that their data stays available.
 * @throws ConfigError with each unsafe option
 */
export function assertSafeOptions(config: {
  readonly path: string;
  readonly unsafeOptions: readonly UnsafeOption[];
}): void {
  const problems = config.unsafeOptions.map(({ risk, fix }) => `${risk}; ${fix}`);
  if (problems.length > 0) throw new ConfigError(`Unsafe options in ${config.path}`, problems);
}

function checkOptions(options: ConfigMap, voterCount: number): readonly UnsafeOption[] {
  const read: ReadOption = (section, name) => valueAt(options, section, name) ?? undefined;
  const found = [
    ...checkValues(read),
    checkQueueLimit(read),
    checkQuorum(read, voterCount),
    checkTls(options),
  ];
  return found.filter((option) => option !== null);
}

function checkValues(read: ReadOption): readonly UnsafeOption[] {
  return unsafeValues.flatMap(({ section, name, values, effect }) => {
    const value = values.find((unsafe) => unsafe === read(section, name));
    if (value === undefined) return [];
    return { risk: `${section}.${name} is ${String(value)}: ${effect}`, fix: 'remove the option' };
  });
}

/** Other programs can use TLS on a further address of `iproto.listen`. */
function checkTls(options: ConfigMap): UnsafeOption | null {
  const listen = valueAt(options, 'iproto', 'listen');
  const peer = valueAt(options, 'iproto', 'advertise', 'peer');
  const firstListened: unknown = Array.isArray(listen) ? listen[0] : undefined;
  const address = asObject(asObject(peer)['uri'] == null ? firstListened : peer);
  if (valueAt(address, 'params', 'transport') !== 'ssl') return null;
  return {
    risk: 'the address of a node for its peers has the transport ssl: the roles and the gateway connect without TLS, so joins and early elections fail',
    fix: 'put an address without TLS first in iproto.listen, and advertise that one',
  };
}

function checkQuorum(read: ReadOption, voterCount: number): UnsafeOption | null {
  const formula = asText(read('replication', 'synchro_quorum'));
  const quorum = computeQuorum(formula, voterCount);
  if (quorum === null || quorum > voterCount / 2) return null;
  return {
    risk: `replication.synchro_quorum is ${formula}, which is no majority of ${voterCount} nodes: a failover can lose acknowledged writes`,
    fix: 'remove the option',
  };
}

/** Evaluates a number, or a formula such as `N / 2 + 1`. Returns null for other formulas, whose result `check` gets from the nodes. */
function computeQuorum(formula: string, voterCount: number): number | null {
  const match = /^(N|\d+)(?:\/(\d+))?([+-]\d+)?$/.exec(formula.replaceAll(' ', ''));
  if (match === null) return null;
  const [, dividend, divisor = '1', addend = '0'] = match;
  const share = (dividend === 'N' ? voterCount : Number(dividend)) / Number(divisor);
  return Math.floor(share) + Number(addend);
}

function checkQueueLimit(read: ReadOption): UnsafeOption | null {
  const limit = read('replication', 'synchro_queue_max_size');
  if (limit === undefined) return null;
  const bytes = parseBytes(limit);
  const isUnlimited = bytes === 0;
  if (isUnlimited || bytes >= minQueueBytes) return null;
  return {
    risk: `replication.synchro_queue_max_size is ${asText(limit)}: large writes can fill that queue, and a change of the leader can then lose rows`,
    fix: `remove the option, or raise it to ${minQueueBytes} (${formatMebibytes(minQueueBytes)})`,
  };
}

const units = ['B', 'KIB', 'MIB', 'GIB', 'TIB', 'PIB'];

/** Newer releases of Tarantool also accept a size such as `64MiB`. Returns NaN for any other string. */
function parseBytes(size: unknown): number {
  const [, amount, unit = 'B'] = /^([\d.]+) *(B|[KMGTP]IB)?$/.exec(asText(size).toUpperCase()) ?? [];
  return Number(amount) * 1024 ** units.indexOf(unit);
}

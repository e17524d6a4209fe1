/* Finds the options of config.yaml that Tarantool accepts, but with which the nodes can lose rows or differ. */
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

/** Returns each risk once. Instances without the role promise nothing, and are left out. */
export function findUnsafeOptions(document: ConfigMap): readonly UnsafeOption[] {
  const { conditional } = document;
  const sections = Array.isArray(conditional) ? conditional.map(asObject) : [];
  const instances = findReplicaSets(document).flatMap((replicaSet) => replicaSet.instances);

  const found = instances
    .filter(({ options }) => hasRecordsRole(options))
    .flatMap(({ options }) => {
      // A section of `conditional` is taken to apply: such sections usually hide a new option from older releases.
      const scopes = [options, ...sections];
      const read: ReadOption = (section, name) =>
        scopes.map((scope) => valueAt(scope, section, name)).findLast((value) => value != null);
      return [checkRollback(read), checkQueueLimit(read), checkSkippedConflicts(read)];
    })
    .filter((option) => option !== null);
  return [...new Map(found.map((option) => [option.risk, option])).values()];
}

/** The nodes can differ through tarantool/tarantool#13085. */
function checkRollback(read: ReadOption): UnsafeOption | null {
  if (read('compat', 'replication_synchro_timeout') === 'new') return null;
  return {
    risk: 'compat.replication_synchro_timeout is not new: a leader rolls back a write whose quorum is late, and the nodes can then differ',
    fix: 'set compat.replication_synchro_timeout: new',
  };
}

function checkQueueLimit(read: ReadOption): UnsafeOption | null {
  const limit = read('replication', 'synchro_queue_max_size');
  if (limit === undefined) return null;
  const bytes = parseBytes(limit);
  const isUnlimited = bytes === 0;
  if (isUnlimited || bytes >= minQueueBytes) return null;
  return {
    risk: `replication.synchro_queue_max_size is ${asText(limit)}: large writes can fill that queue, and a snapshot or a join can then lose rows`,
    fix: `remove the option, or raise it to ${minQueueBytes} (${formatMebibytes(minQueueBytes)})`,
  };
}

function checkSkippedConflicts(read: ReadOption): UnsafeOption | null {
  if (read('replication', 'skip_conflict') !== true) return null;
  return {
    risk: 'replication.skip_conflict is true: a node that differs drops the rows of the leader in silence',
    fix: 'remove the option',
  };
}

const units = ['B', 'KIB', 'MIB', 'GIB', 'TIB', 'PIB'];

/** Newer releases of Tarantool also accept a size such as `64MiB`. Returns NaN for any other string. */
function parseBytes(size: unknown): number {
  const [, amount, unit = 'B'] = /^([\d.]+) *(B|[KMGTP]IB)?$/.exec(asText(size).toUpperCase()) ?? [];
  return Number(amount) * 1024 ** units.indexOf(unit);
}

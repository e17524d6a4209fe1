/*
 * The relations between constants that are not derived from each other: they are in different languages or files of a deployment, or
 * an import would break the order of the folders, or load a large module for one number.
 * In all other cases, derive one constant from the other.
 */
import { describe, expect, test } from 'vitest';
import { maxLagSeconds } from '../../../src/admin/checks/rows/comparison-calls.js';
import * as tokens from '../../../src/auth/verify-token.js';
import { maxInputErrors } from '../../../src/base/errors.js';
import * as logLimits from '../../../src/cli/import-export/change-log-limits.js';
import { closeTimeoutMs } from '../../../src/cli/serve.js';
import { maxRetryForMs } from '../../../src/client/http/fetch.js';
import * as client from '../../../src/client/time.js';
import { estimateFailoverMs } from '../../../src/config/definition.js';
import { defaultOptions } from '../../../src/config/options/default-options.js';
import { defaultIdempotencyTtl } from '../../../src/config/role-keys.js';
import { maxHandoverMs, minShiftMs } from '../../../src/extensions/contention/shifts.js';
import { maxRowsPerCall } from '../../../src/extensions/declaration.js';
import * as routeResponses from '../../../src/extensions/routes/responses.js';
import { deadlineGraceMs } from '../../../src/graphql/apollo.js';
import * as clientRetries from '../../../src/graphql/client-retries.js';
import { defaultSettings, pingIntervalMs } from '../../../src/http/settings.js';
import { holdSeconds } from '../../../src/import-export/export/export.js';
import { laterPageTimeoutMs } from '../../../src/import-export/export/pages.js';
import * as importBatches from '../../../src/import-export/import/batches.js';
import * as tracing from '../../../src/observability/tracing.js';
import { maxPageSize } from '../../../src/records/api/page.js';
import * as removedRows from '../../../src/records/api/removed-rows.js';
import { maxAncestors } from '../../../src/records/model/tree.js';
import * as changeCalls from '../../../src/records/protocol/changes.js';
import { maxIdsPerCall } from '../../../src/records/protocol/reads.js';
import * as writeCalls from '../../../src/records/protocol/writes.js';
import { maxGroupKeys } from '../../../src/records/query/grouping.js';
import { maxKeyLength } from '../../../src/records/query/idempotency-keys.js';
import { codeLimits, filterLimits } from '../../../src/records/query/parse-filter.js';
import { maxClaimValues } from '../../../src/records/query/rule-filter.js';
import { maxMutationBytes } from '../../../src/records/query/write-size.js';
import { maxSequenceSteps } from '../../../src/records/query/write.js';
import { maxReadsPerCall } from '../../../src/records/store/batches/batch-sender.js';
import { maxLiveCallMs } from '../../../src/records/store/batches/short-call.js';
import { longPollSeconds, replyLimits } from '../../../src/records/store/changes/change-log.js';
import { maxSkippedRows } from '../../../src/records/store/offsets.js';
import { maxResponseBytes } from '../../../src/records/store/operation.js';
import { minCdataInteger } from '../../../src/records/store/sharded/row-buckets.js';
import { maxPortableDigits } from '../../../src/records/values/exact-number.js';
import * as json from '../../../src/records/values/json.js';
import { activeAfterRequestMs } from '../../../src/replicaset/activity-tracker.js';
import { maxKeysPerList } from '../../../src/replicaset/failed-keys.js';
import { failingAfterMs } from '../../../src/replicaset/leader-loss.js';
import { idleIntervalMs, pollTimeoutMs } from '../../../src/replicaset/node-connections.js';
import { maxBackoffMs } from '../../../src/replicaset/retry-policy.js';
import { maxRequestsInFlight, writeSlots } from '../../../src/replicaset/router.js';
import * as shiftKeeper from '../../../src/replicaset/shift-keeper.js';
import * as selectOnly from '../../../src/select-only/table-reader.js';
import { lastSecond } from '../../../src/select-only/time-hints.js';
import * as decodedSize from '../../../src/tarantool/decoded-size.js';
import { maxPending } from '../../../src/tarantool/framed-socket.js';
import { maxFrameLength } from '../../../src/tarantool/frames.js';
import { maxPlainScale } from '../../../src/tarantool/msgpack-extensions.js';
import { maxDeclarationProblems } from '../../../src/tarantool/node-status.js';
import { minProtocolVersion, protocolVersion } from '../../../src/tarantool/protocol-version.js';
import * as tunnel from '../../../src/tarantool/tunnel.js';
import { renewalIntervalMs, safeLeaseMs } from '../../../src/tasks/attempt.js';
import * as taskQueue from '../../../src/tasks/queue.js';
import * as taskRunner from '../../../src/tasks/runner.js';
import {
  defaults,
  findMaxOfSetting,
  type GatewayStop,
  loadLuaConstants,
  readComposeStop,
  readKubernetesStop,
  readProxyMs,
  readSystemdStop,
} from './constant-sources.js';

type Relation = readonly [reason: string, left: number, operator: keyof typeof operators, right: number];

const operators = {
  '<': (left: number, right: number) => left < right,
  '<=': (left: number, right: number) => left <= right,
  '=': (left: number, right: number) => left === right,
};

const lua = await loadLuaConstants();
/** Returns a constant of a module in records/. */
const node = (modulePath: string, name: string): number => lua(`records/${modulePath}`, name);
/** Like `node`, for a constant in seconds. */
const nodeMs = (modulePath: string, name: string): number => 1000 * node(modulePath, name);

const heartbeatMs = 1000 * defaultOptions['replication.timeout'];
const failoverMs = estimateFailoverMs(
  defaultOptions['replication.timeout'],
  defaultOptions['replication.election_timeout'],
);
const netMsgMax = defaultOptions['iproto.net_msg_max'];
const maxRequestTimeoutMs = findMaxOfSetting('REQUEST_TIMEOUT_MS');
/** The longest time until a gateway with the default settings responds. */
const responseMs = defaults.requestTimeoutMs + deadlineGraceMs;
const shiftLeaseMs = nodeMs('write/shifts', 'LEASE_SECONDS');
const taskLeaseMs = node('tasks/leases', 'LEASE_MS');
/** The longest time between two requests for tasks by a running gateway. */
const taskPollMs = nodeMs('tasks/calls', 'MAX_WAIT_SECONDS') + taskRunner.maxIdlePauseMs;
const quietMs = nodeMs('releases/gateways', 'QUIET_SECONDS');
const maxListValues = node('read/conditions', 'MAX_VALUES');
const linearizableRows = node('read/linearizable_reads', 'LIMITS.long.rows');

// prettier-ignore
const listStopRelations = (stop: GatewayStop): readonly Relation[] => [
  ['a gateway exits by itself before it is killed', stop.stopDelayMs + stop.stopTimeoutMs + closeTimeoutMs, '<', stop.killAfterMs],
  ['a gateway serves until its health check has failed', stop.noticeAfterMs, '<', stop.stopDelayMs],
];

// prettier-ignore
const relations: Readonly<Record<string, readonly Relation[]>> = {
  'shifts and turns': [
    ['a shift that is wanted at once ends within its lease', minShiftMs + maxHandoverMs, '<', shiftLeaseMs],
    ['a kept shift ends within its last lease', nodeMs('write/shifts', 'KEEP_SECONDS') + maxHandoverMs, '<', shiftLeaseMs],
    ['a gateway that waits for a shift outlasts the lease of a dead one', shiftLeaseMs, '<', nodeMs('write/shifts', 'MAX_WAIT_SECONDS')],
    ['the leader ends the wait for a shift before the gateway gives up', nodeMs('write/shifts', 'MAX_WAIT_SECONDS'), '<', shiftKeeper.timeoutMs],
    ['the leader knows when a waiting write is sent again', maxBackoffMs, '=', nodeMs('write/turn_waits', 'MAX_PAUSE')],
    ['waiting turns leave write slots for other writes', node('write/turns', 'MAX_TURNS') + node('write/task_turns', 'MAX_WAITING_TURNS'), '<', writeSlots],
    ['waiting writes leave room for other requests', node('write/turn_waits', 'MAX_WAITS') + node('write/task_turns', 'MAX_WAITING_WRITES'), '<', maxRequestsInFlight],
  ],
  tasks: [
    ['a gateway trusts a lease for no longer than the leader keeps it', safeLeaseMs, '<', taskLeaseMs],
    ['a lease outlasts a failover that begins just before a renewal', renewalIntervalMs + failoverMs, '<', taskLeaseMs],
    ['a new leader waits for one renewal', renewalIntervalMs, '<', node('tasks/leases', 'GRACE_MS')],
    ['the leader ends a wait for work before the gateway gives up', nodeMs('tasks/calls', 'MAX_WAIT_SECONDS'), '<', taskQueue.callTimeoutMs],
    ['a call about tasks outlasts a failover', failoverMs, '<', taskQueue.callTimeoutMs],
    ['a roll call hears from every running gateway', taskPollMs, '<', nodeMs('tasks/followers', 'ROLL_CALL_SECONDS')],
    ['a running gateway keeps its backlogs attended, also after a failed call', taskPollMs + taskRunner.failurePauseMs, '<', nodeMs('tasks/backlogs', 'ASKING_SECONDS')],
    ['the kinds of a running gateway are not forgotten', taskPollMs + taskRunner.failurePauseMs, '<', nodeMs('tasks/declared_kinds', 'FORGET_SECONDS')],
    ['a new leader hears from a gateway whose last call has failed', taskRunner.failurePauseMs, '<', node('tasks/departure', 'ANNOUNCEMENT_WAIT_MS')],
    ['a fence outlasts the deadline of any write', maxRequestTimeoutMs, '<', node('tasks/queue', 'KEEP_FENCE_MS')],
  ],
  'polls and connections': [
    ['an idle gateway counts as a user of its declaration', idleIntervalMs, '<', quietMs],
    ['a gateway with any POLL_INTERVAL_MS counts as a user of its declaration', findMaxOfSetting('POLL_INTERVAL_MS'), '<', quietMs],
    ['a node ends a held poll before it counts as unreachable', nodeMs('status', 'MAX_HOLD_SECONDS'), '<', pollTimeoutMs],
    ['a silent leader is unreachable when its peers start an election', pollTimeoutMs, '=', 4 * heartbeatMs],
    ['a leader that has lost its quorum has been seen to fail', failingAfterMs + defaults.pollIntervalMs, '<=', 2 * heartbeatMs],
    ['a gateway polls quickly while a request can be in flight', defaults.requestTimeoutMs, '<=', activeAfterRequestMs],
    ['a node takes all requests of one gateway at once', Math.max(maxRequestsInFlight, defaults.maxWaitingRequests), '<', netMsgMax],
    ['a connection is closed only with more requests than a node takes', netMsgMax, '<', maxPending],
    ['a relay replies before the gateway gives up', nodeMs('tunnel', 'CONNECT_TIMEOUT_SECONDS') + nodeMs('tunnel', 'MAX_WAIT_SECONDS'), '<', tunnel.callTimeoutMs],
    ['a relay accepts every chunk', tunnel.maxChunkBytes, '<=', node('tunnel', 'MAX_CHUNK')],
    ['a node holds a poll for changes for as long as it is asked to', longPollSeconds, '<=', node('read/changes', 'MAX_WAIT')],
    ['a poll for changes ends before the gateway gives up', 1000 * longPollSeconds, '<', changeCalls.callTimeoutMs],
    ['the users have their head start before the schema, whose grants need them', lua('replicaset/head_start', 'SECONDS'), '<', node('schema/schema', 'HEAD_START')],
  ],
  'deadlines and retries': [
    ['a request outlasts a failover', failoverMs, '<', defaults.requestTimeoutMs],
    ['a request outlasts a pause of writes, and followers that take twice as long', 3 * nodeMs('storage/write_pause', 'LIMIT'), '<', defaults.requestTimeoutMs],
    ['an outcome is kept beyond the deadline of any write', maxRequestTimeoutMs, '<=', nodeMs('storage/outcomes', 'LONGEST_DEADLINE')],
    ['an outcome is kept beyond the deadline of a batch of an import', importBatches.batchTimeoutMs, '<=', nodeMs('storage/outcomes', 'LONGEST_DEADLINE')],
    ['a mark is held for any query', maxRequestTimeoutMs, '<=', nodeMs('moments/marks', 'MAX_HOLD')],
    ['a node takes the timeout of any read', maxRequestTimeoutMs, '<=', nodeMs('read/batches', 'MAX_TIMEOUT')],
    ['a node holds the moment of an export for as long as it is asked to', holdSeconds, '<=', node('moments/moments', 'MAX_LEASE')],
    ['a gateway accepts a retry only while its outcome is certainly kept', clientRetries.graceMs, '<=', nodeMs('storage/outcomes', 'GRACE')],
    ['a gateway accepts the last retry of our client', maxRetryForMs, '<', clientRetries.graceMs],
    ['our client waits for the response of a gateway', responseMs, '<', client.defaultTimeoutMs],
    ['a stopping gateway waits for its requests', defaults.requestTimeoutMs, '<=', defaults.stopTimeoutMs],
    ['traces are flushed before a stopping gateway forces its exit', tracing.flushTimeoutMs, '<', closeTimeoutMs],
    ['a call of live queries ends before the node stops it', maxLiveCallMs, '<', nodeMs('read/calls', 'STAMPED_SECONDS')],
  ],
  'a node accepts what a gateway sends': [
    ['the rows of a write', maxSequenceSteps, '=', node('write/steps', 'MAX_ROWS')],
    ['the rows of a batch of an import', importBatches.maxRows, '<=', node('write/steps', 'MAX_ROWS')],
    ['the bytes of a write', maxMutationBytes, '=', node('storage/outcomes', 'MAX_BYTES')],
    ['an idempotency key', maxKeyLength, '<=', node('storage/outcomes', 'MAX_KEY_BYTES')],
    ['the failed keys of a call', maxKeysPerList, '<=', node('write/failed_keys', 'MAX_KEYS_PER_LIST')],
    ['the reads of a call', maxReadsPerCall, '<=', node('read/batches', 'MAX_READS')],
    ['the ids of a read', maxIdsPerCall, '<=', node('read/queries', 'MAX_IDS')],
    ['the keys of a group', maxGroupKeys, '<=', node('read/groups', 'MAX_GROUP_BY_FIELDS')],
    ['the values of a claim', maxClaimValues, '<=', maxListValues],
    ['the values in a list of custom code', codeLimits.listLength, '<=', maxListValues],
    ['the values that a join puts in place of a relation', filterLimits.values, '<=', maxListValues],
    ['the depth of JSON', json.maxDepth, '=', node('values/json_types', 'MAX_DEPTH')],
    ['the depth of a tree', maxAncestors, '=', node('values/tree_depth', 'MAX')],
    ['the digits of a decimal', maxPortableDigits, '=', node('values/types', 'MAX_DIGITS')],
  ],
  'a gateway accepts what a node sends': [
    ['the bytes of a list that cannot be continued', node('read/calls', 'MAX_LIST_BYTES'), '<', maxFrameLength],
    ['the bytes of groups', node('read/groups', 'MAX_BYTES'), '<', maxFrameLength],
    ['the values of groups', node('read/groups', 'MAX_ENCODED_VALUES'), '<', decodedSize.maxValues],
    ['the rejections of a write', node('write/rejections', 'MAX_REJECTIONS'), '=', maxInputErrors],
    ['the problems in a status', node('status', 'MAX_PROBLEMS'), '<=', maxDeclarationProblems],
  ],
  copies: [
    ['both sides have one protocol', protocolVersion, '=', node('releases/protocol', 'VERSION')],
    ['both sides refuse the same protocols', minProtocolVersion, '=', node('releases/protocol', 'MINIMUM')],
    ['a gateway knows the default of idempotency_ttl', defaultIdempotencyTtl, '=', node('storage/outcomes', 'DEFAULT_TTL')],
    ['an import knows the default rows of the change log', logLimits.defaultMaxRows, '=', node('changes/retention', 'DEFAULT_MAX_ROWS')],
    ['an import knows the default memory of the change log', logLimits.defaultShareOfMemory, '=', node('changes/retention', 'DEFAULT_SHARE')],
    ['a gateway knows the entries in a full reply of changes', replyLimits.entries, '=', node('read/changes', 'LIMITS.entries')],
    ['a gateway knows the bytes in a full reply of changes', replyLimits.bytes, '=', node('read/changes', 'LIMITS.bytes')],
    ['check knows how long a comparison waits for a follower', maxLagSeconds, '=', node('comparison/comparison', 'MAX_WAIT_SECONDS')],
    ['both sides hash a large key alike', minCdataInteger, '=', node('catalog/buckets', 'FIRST_CDATA')],
    ['both sides print a decimal alike', maxPlainScale, '=', node('values/decimal_texts', 'MAX_PLAIN_SCALE')],
    ['a derived value of a removed row overflows like that of a stored row', removedRows.maxDigits, '=', node('values/arithmetic', 'MAX_DIGITS')],
    ['a gateway skips as many rows as a linearizable list examines', maxSkippedRows, '=', linearizableRows],
    ['select-only mode examines as many rows as a linearizable list', selectOnly.maxExaminedRows, '=', linearizableRows],
    ['select-only mode reads as many rows at once as a node', selectOnly.batchLimits.rows, '=', node('read/collectors', 'ROWS_PER_REPLY')],
    ['select-only mode reads as many bytes at once as a node', selectOnly.batchLimits.bytes, '=', node('read/calls', 'BYTES')],
    ['select-only mode works around the same hints of times', lastSecond, '=', node('catalog/time_hints', 'LAST_SECOND')],
    ['a computed field gets the largest page in one call', maxPageSize, '=', maxRowsPerCall],
    ['a read of custom code is planned for the largest page and one more row', maxPageSize + 1, '=', node('read/serializable_reads', 'MAX_EXPECTED_ROWS')],
    ['a route may respond with as many bytes as an operation', routeResponses.maxResponseBytes, '=', maxResponseBytes],
    ['the history has the whole subject of any token', tokens.maxSubjectLength, '<=', writeCalls.maxSubjectLength],
    ['the server keeps idle connections as the setting says', defaultSettings.keepAliveTimeoutMs, '=', defaults.keepAliveTimeoutMs],
    ['the server stops as the setting says', defaultSettings.stopTimeoutMs, '=', defaults.stopTimeoutMs],
  ],
  'the proxy of the recipes': [
    ['it waits for a response', responseMs, '<', readProxyMs('timeout server')],
    ['it waits for the next page of an export, or for its error', laterPageTimeoutMs, '<', readProxyMs('timeout server')],
    ['it keeps an event stream open if a ping is late', 2 * pingIntervalMs, '<', readProxyMs('timeout server')],
    ['it keeps a WebSocket open if a ping is late', 2 * pingIntervalMs, '<', readProxyMs('timeout tunnel')],
    ['it closes an idle connection before the gateway does', readProxyMs('timeout http-keep-alive'), '<', defaults.keepAliveTimeoutMs],
  ],
  systemd: listStopRelations(await readSystemdStop()),
  Compose: listStopRelations(await readComposeStop()),
  Kubernetes: listStopRelations(await readKubernetesStop()),
};

describe.each(Object.entries(relations))('%s', (_subject, rows) => {
  test.each(rows)('%s: %d %s %d', (_reason, left, operator, right) => {
    expect(operators[operator](left, right)).toBe(true);
  });
});

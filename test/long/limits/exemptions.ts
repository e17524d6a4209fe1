import type { Exemption } from './story.js';

const isTimeout = 'A timeout has no size, and its test has to wait or to simulate a clock';
const isQueue = 'Further work waits, or is refused only while a node does not answer';
const isCommand = 'Only a command has this limit';
const isNoRefusal = 'Nothing is refused';
const isOfTask = 'A task fails in the background, without a response';

/** The stated limits that have no story. */
export const exemptions: readonly Exemption[] = [
  { stated: 'time to send a request', reason: `${isTimeout}. Node.js enforces this one with its own clock` },
  {
    stated: 'time in which a client reads nothing',
    reason: isTimeout,
    test: ['long/http/connections/connections.test.ts', 'a connection closes when its client reads nothing'],
  },
  {
    stated: 'time to send `connection_init`',
    reason: isTimeout,
    test: ['contract/http/subscriptions/sockets.test.ts', 'without `connection_init` for 3 s'],
  },
  {
    stated: 'time to answer a ping',
    reason: isTimeout,
    test: ['contract/http/subscriptions/sockets.test.ts', 'a socket without a pong is closed'],
  },
  { stated: 'runs of one live query', reason: isNoRefusal },
  {
    stated: 'rows that change during the running reads',
    limit: 'changedBytes',
    reason: 'The rows must change at a certain point of a read, which needs a hook on the node',
    test: ['long/reads/moments.test.ts', 'serves a read just below its limit'],
  },
  {
    stated: 'rows of a space that the gateway reads for a relation',
    limit: 'relatedRows',
    reason: 'Needs shards or select-only mode, and more than half a million rows',
    test: ['unit/reads/joins.test.ts', 'a join reads up to 250,000 rows of a space'],
  },
  {
    stated: 'concurrent scans of a gateway',
    reason: isQueue,
    test: ['unit/reads/batches.test.ts', 'a caller has two scans in flight'],
  },
  {
    stated: 'part of a transaction that `undo` reverts',
    reason: isNoRefusal,
    test: ['long/changes/history/whole-undo.test.ts', 'a large transaction is checked whole'],
  },
  { stated: 'changes of one space that `undo` reads', reason: isCommand },
  {
    stated: 'a generated `unsigned` id',
    reason: 'No request chooses a generated id',
    test: ['cluster/writes/writes.test.ts', 'can be 2^53 - 1'],
  },
  {
    stated: 'rows that the reads of a run examine',
    max: 10_000_000,
    reason: isOfTask,
    test: ['unit/extensions/read-budget.test.ts', 'reads any number of rows for a cost of'],
  },
  {
    stated: 'rows and groups that the reads return',
    max: 200_000,
    reason: isOfTask,
    test: ['unit/extensions/read-budget.test.ts', 'is advised to'],
  },
  {
    stated: 'change tasks that trigger each other',
    reason: isOfTask,
    test: ['long/tasks/tasks.test.ts', 'that triggers itself ends as failed'],
  },
  {
    stated: 'calls that wait for a turn',
    reason: isQueue,
    test: ['unit/extensions/contention.test.ts', 'a call is refused if 10,000 calls wait for a turn'],
  },
  { stated: 'writes that wait for held rows', reason: isNoRefusal },
  {
    stated: 'ended tracked tasks that stay readable',
    reason: isNoRefusal,
    test: ['long/tasks/tracked/tracked.test.ts', 'is forgotten at the limit of the shard'],
  },
  {
    stated: 'an imported file, or an unpacked workbook',
    reason: 'A file just below the limit takes minutes',
    test: ['long/import-export/import-too-many-rows.test.ts', 'by the command'],
  },
  {
    stated: 'files of a folder',
    reason: isCommand,
    test: ['unit/import-export/folder-limit.test.ts', 'a folder can have 500 files'],
  },
  { stated: 'rows of one batch', reason: isNoRefusal },
  {
    stated: 'an exported workbook',
    max: 1_048_575,
    reason: 'A workbook just below the limit takes minutes',
    test: ['unit/import-export/read/workbook.test.ts', 'an export with more rows than a sheet holds'],
  },
  {
    stated: 'requests in flight from a gateway',
    reason: isQueue,
    test: ['unit/replicaset/requests/router.test.ts', 'gets 10,000 requests'],
  },
  {
    stated: 'writes in flight',
    reason: isQueue,
    test: ['unit/replicaset/requests/router.test.ts', 'the leader gets 256'],
  },
  {
    stated: 'of these, large writes',
    reason: isQueue,
    test: ['unit/replicaset/requests/large-writes.test.ts', 'waiting large writes take at most'],
  },
  {
    stated: 'queued HTTP requests of a gateway',
    reason: isQueue,
    test: ['unit/http/request-pacer.test.ts', 'take at most a quarter of the heap'],
  },
  {
    stated: 'RATE_LIMIT',
    reason: 'A rate needs a simulated clock',
    test: ['contract/http/requests/rate-limit.test.ts', 'over HTTP it has a status and a header'],
  },
  {
    stated: 'MAX_CONNECTIONS_PER_SUBJECT',
    limit: 'connections',
    reason: 'Its own tests cover each transport through a gateway',
    test: ['contract/http/connections/connection-limit.test.ts', 'an event stream'],
  },
];

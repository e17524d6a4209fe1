import type { Exemption } from './story.js';

const isTimeout = 'A timeout has no size. Its test simulates a clock, or sets a lower value';
const isCommand = 'Only a command has this limit';
const isNoRefusal = 'Nothing is refused';
const isOfTask = 'A task fails in the background, without a response';

/** The stated limits that have no story, each with the reason. */
export const exemptions: readonly Exemption[] = [
  {
    stated: 'time to send a request',
    reason: isTimeout,
    test: ['long/limits/timeouts.test.ts', 'a request can take most of its time'],
  },
  {
    stated: 'time in which a client reads nothing',
    reason: isTimeout,
    test: ['long/http/connections/connections.test.ts', 'a connection closes when its client reads nothing'],
    otherTests: [['long/http/connections/connections.test.ts', 'a slow client gets the whole response']],
  },
  {
    stated: 'time to send `connection_init`',
    reason: isTimeout,
    test: ['contract/http/subscriptions/sockets.test.ts', 'without `connection_init` for 3 s'],
    otherTests: [['long/limits/timeouts.test.ts', 'just before its 3 s end']],
  },
  {
    stated: 'time to answer a ping',
    reason: isTimeout,
    test: ['contract/http/subscriptions/sockets.test.ts', 'a socket without a pong is closed'],
  },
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
    stated: 'part of a transaction that `undo` reverts',
    reason: isNoRefusal,
    test: ['long/changes/history/whole-undo.test.ts', 'a large transaction is checked whole'],
    otherTests: [['unit/admin/undo-scope.test.ts', 'is reverted in the parts']],
  },
  {
    stated: 'changes of one space that `undo` reads',
    reason: isCommand,
    test: ['unit/admin/undo-scope.test.ts', 'undo reads a million changes'],
  },
  {
    stated: 'a generated `unsigned` id',
    reason: 'No request chooses a generated id',
    test: ['long/limits/nodes.test.ts', 'a generated id can be 2^53 - 1'],
  },
  {
    stated: 'rows that the reads of a run examine',
    max: 10_000_000,
    reason: isOfTask,
    test: ['unit/extensions/read-budget.test.ts', 'a task can have'],
  },
  {
    stated: 'rows and groups that the reads return',
    max: 200_000,
    reason: isOfTask,
    test: ['unit/extensions/read-budget.test.ts', 'a task can have'],
  },
  {
    stated: 'change tasks that trigger each other',
    reason: isOfTask,
    test: ['long/tasks/tasks.test.ts', 'that triggers itself ends as failed'],
  },
  {
    stated: 'ended tracked tasks that stay readable',
    reason: isNoRefusal,
    test: ['long/tasks/tracked/tracked.test.ts', 'is forgotten at the limit of the shard'],
    otherTests: [['long/tasks/tracked/tracked.test.ts', 'is forgotten after 1,000 later ones']],
  },
  {
    stated: 'an imported file, or an unpacked workbook',
    reason:
      'An import just below the limit takes minutes. So such a file is only read, rows are counted with a lower limit, and a workbook is tested only from above',
    test: ['long/import-export/import-too-many-rows.test.ts', 'by the command'],
    otherTests: [
      ['unit/import-export/size-limits.test.ts', 'a file of 256 MiB is read'],
      ['unit/import-export/read/row-limit.test.ts', 'one row too many, but not the limit'],
      ['unit/import-export/read/workbook.test.ts', '256 MiB when it is unpacked'],
    ],
  },
  {
    stated: 'files of a folder',
    reason: isCommand,
    test: ['unit/import-export/folder-limit.test.ts', 'a folder can have 500 files'],
  },
  {
    stated: 'rows of one batch',
    reason: isNoRefusal,
    test: ['unit/import-export/size-limits.test.ts', 'a batch has at most 500 rows'],
  },
  {
    stated: 'an exported workbook',
    max: 1_048_575,
    reason: 'A workbook just below the limit takes minutes, so only the check of its rows is tested',
    test: ['unit/import-export/read/workbook.test.ts', 'an export with more rows than a sheet holds'],
  },
  {
    stated: 'RATE_LIMIT',
    reason: 'A rate needs a simulated clock',
    test: ['contract/http/requests/rate-limit.test.ts', 'over HTTP it has a status and a header'],
    otherTests: [['unit/graphql/limits/rate-limiter.test.ts', 'can use the tokens of one second at once']],
  },
  {
    stated: 'MAX_CONNECTIONS_PER_SUBJECT',
    limit: 'connections',
    reason: 'Its own tests cover each transport through a gateway',
    test: ['contract/http/connections/connection-limit.test.ts', 'an event stream'],
  },
];

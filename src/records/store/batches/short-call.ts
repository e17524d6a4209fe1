import type { SwapRemoveMember } from '../../../tarantool/swap-remove-set.js';
import type { Ticket } from './fair-queue.js';
import type { ReadJob } from './job.js';

/**
 * A call that a node answers within a few milliseconds, and that many GraphQL operations share. Each operation has one or more jobs
 * in the call, usually one job for each field. A job has a lookup for each row or list that it reads.
 */
export interface ShortCall extends SwapRemoveMember {
  readonly jobs: [ReadJob, ...ReadJob[]];
  /** The queue's records of the jobs, which are handed back when the call ends. Plain reads by id bypass the queue, and have no ticket. */
  readonly tickets: Ticket<ReadJob>[];
  readonly sentAt: number;
}

/** With fewer operations, a second call costs more time than the split saves. */
const minOperationsToSplit = 10;
/** The expected time of one call of live queries. A node stops after 5 ms (read/calls.lua), and the rest must be sent again. */
export const maxLiveCallMs = 4;

/**
 * Divides a large call of nested queries between two calls, so that the gateway handles the first reply while the node
 * reads for the second. In one call, all operations would get their replies at once, and so would share one call again at each further
 * level of their queries: the gateway would be idle while the node reads, and the node while the gateway resolves fields.
 */
export function splitCall(call: ShortCall): readonly ShortCall[] {
  // A call has no more operations than jobs, so a small call is recognized without counting its operations.
  if (call.jobs.length < minOperationsToSplit) return [call];

  // Only live queries ask for the ends of change logs.
  const isForLiveQueries = call.jobs[0].mode.logs !== undefined;
  if (isForLiveQueries) return splitByCallers(call);

  const operations = [...new Set(call.jobs.map(({ operation }) => operation))];
  const lookupCount = call.jobs.reduce((count, { lookups }) => count + lookups.length, 0);
  // A flat query has one lookup, so two or more lookups for each operation are taken as the sign of nested queries.
  const areNested = lookupCount >= 2 * operations.length;
  if (operations.length < minOperationsToSplit || !areNested) return [call];

  // `splice` removes the second half from `operations`, and rounds a fractional index down.
  const laterOperations = operations.splice(operations.length / 2);
  return [operations, laterOperations].flatMap((half) => selectOperations(call, new Set(half)) ?? []);
}

/**
 * Divides a call of live queries if the node would stop before its end. Equal reads are cheap, and so stay together. So do the reads of
 * one caller, which should see one state of the data.
 */
function splitByCallers(call: ShortCall): readonly ShortCall[] {
  const parts: Set<object>[] = [];
  let partMs = Infinity;
  const ticketsByCaller = Map.groupBy(call.tickets, ({ job }) => job.subject);
  for (const [subject, jobs] of Map.groupBy(call.jobs, (job) => job.subject)) {
    const callerMs = ticketsByCaller.get(subject)?.reduce((sum, { load }) => sum + load, 0) ?? 0;
    if (partMs + callerMs > maxLiveCallMs) {
      parts.push(new Set());
      partMs = 0;
    }
    partMs += callerMs;
    for (const { operation } of jobs) parts.at(-1)?.add(operation);
  }
  return parts.length === 1 ? [call] : parts.flatMap((part) => selectOperations(call, part) ?? []);
}

/** Returns the part of a call that belongs to these operations, or null if they have no job in the call. */
function selectOperations(call: ShortCall, operations: ReadonlySet<object>): ShortCall | null {
  const [firstJob, ...otherJobs] = call.jobs.filter(({ operation }) => operations.has(operation));
  if (firstJob === undefined) return null;
  const tickets = call.tickets.filter(({ job }) => operations.has(job.operation));
  return { ...call, jobs: [firstJob, ...otherJobs], tickets };
}

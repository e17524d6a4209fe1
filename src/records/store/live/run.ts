import { timeoutSignal } from '../../../base/clock.js';
import { BadInputError } from '../../../base/errors.js';
import { keyOfId } from '../../model/ids.js';
import { Row } from '../../model/row.js';
import type { Space } from '../../model/space.js';
import { countRequestOf, pageRequestOf, textOf } from '../../protocol/reads.js';
import { unknownEnd, type Stamp } from '../../query/position.js';
import type { ReadMode } from '../../query/read-mode.js';
import type { Read, ReadKind, Results } from '../../query/read.js';
import { GroupBudget } from '../group-budget.js';
import { concat } from '../lists.js';
import { beginGroups, countBytes, type Operation } from '../operation.js';
import type { Reader } from '../reader.js';
import type { FollowedSpace } from './followed-space.js';
import type { LoggedChange } from './recent-changes.js';
import { watchesOf, type Watch } from './watch.js';

/*
 * One execution of a live query. It sends all reads of the previous run at once, so a node mostly answers them without a commit in
 * between. The stamps of the replies tell. If they differ, the log shows whether one of these commits concerned a later read; if
 * none did, the result is that of the moment of the first reply.
 */

/** A read, for as long as each run repeats it. */
interface Question {
  readonly read: Read;
  readonly watches: readonly [Watch, ...Watch[]];
}

/** By `keyOf`. */
export type Questions = ReadonlyMap<string, Question>;

interface Answer {
  readonly question: Question;
  readonly result: Promise<Results[ReadKind]>;
  readonly operation: Operation;
  readonly stamps: readonly (readonly [shard: string, stamp: Stamp])[];
  readonly usedFields: Set<number>;
  rows: readonly Row[];
}

export interface RunScope extends Pick<Operation, 'observer'> {
  readonly reader: Pick<Reader, 'read'>;
  readonly spaces: readonly Space[];
  readonly followed: readonly FollowedSpace[];
  /** Has the logs of `followed`, in their order. */
  readonly mode: ReadMode;
  readonly deadlineAt: number;
}

/** A log is behind its leader by milliseconds. */
const logTimeoutMs = 1_000;
/** A read is long if it needs more replies of one shard. */
const maxShortReplies = 4;

function keyOf(read: Read): string {
  if (read.kind === 'row')
    return `${read.space.name} ${keyOfId(read.space, read.id)} ${JSON.stringify(read.rule)}`;
  return textOf(read.kind === 'page' ? pageRequestOf(read) : countRequestOf(read));
}

export class Run {
  /** Of the reads that the execution has used. */
  readonly errors: unknown[] = [];
  /** Known after `finish`. */
  isLong = false;
  readonly #scope: RunScope;
  readonly #previous: Questions;
  readonly #groupBudget = new GroupBudget();
  readonly #sent = new Map<string, Answer>();
  readonly #used = new Map<string, Answer>();
  /** The first stamp, while all say that the logs have stayed there. Undefined before it, and null afterwards. */
  #only: readonly [shard: string, stamp: Stamp] | null | undefined;
  /** Where it began among the recent changes of each followed space. */
  readonly #places: readonly number[];

  /** `close` must be called. */
  constructor(scope: RunScope, previous: Questions) {
    this.#scope = scope;
    this.#previous = previous;
    this.#places = scope.followed.map(({ recent }) => recent.open());
    for (const [key, question] of previous) this.#sent.set(key, this.#send(question));
  }

  close(): void {
    for (const { recent } of this.#scope.followed) recent.close();
  }

  /** Like `Reader.read`, but always from the leader. */
  read<Kind extends ReadKind>(read: Read<Kind>, operation: Operation): Promise<Results[Kind]>;
  async read(read: Read, operation: Operation): Promise<Results[ReadKind]> {
    if (read.mode.target.kind === 'node' || read.mode.assurance === 'linearizable')
      throw new BadInputError(
        'read',
        'must have neither node nor LINEARIZABLE in a live query, which follows the leader',
      );
    if (read.kind === 'groups') beginGroups(operation);
    const key = keyOf(read);
    const known = this.#used.get(key);
    if (known !== undefined) return known.result;
    const answer =
      this.#sent.get(key) ??
      this.#send({ read: { ...read, mode: this.#scope.mode }, watches: watchesOf(read, this.#scope.spaces) });
    this.#used.set(key, answer);
    try {
      const result = await answer.result;
      const tooMuch = countBytes(operation, answer.operation.bytes ?? 0);
      if (tooMuch !== null) throw tooMuch;
      return result;
    } catch (error) {
      this.errors.push(error);
      throw error;
    }
  }

  /** After the execution: what it has read, which can be the previous object. The watches then describe these results. */
  finish(): Questions {
    let isSame = this.#used.size === this.#previous.size;
    for (const [key, { question, rows, usedFields, stamps }] of this.#used) {
      question.watches[0].narrow(rows, usedFields);
      isSame &&= this.#sent.has(key);
      this.isLong ||=
        stamps.length > maxShortReplies && stamps.length > maxShortReplies * new Map(stamps).size;
    }
    return isSame
      ? this.#previous
      : new Map(Array.from(this.#used, ([key, { question }]) => [key, question]));
  }

  /** True if a change since its beginning concerns one of these, or is unknown. */
  hasMissed(watches: readonly Watch[]): boolean {
    return (
      !this.#knowsAll() ||
      (watches.length > 0 && this.#changes().some((change) => isAffected(watches, change)))
    );
  }

  #knowsAll(): boolean {
    return this.#scope.followed.every(({ recent }, at) => recent.reaches(this.#places[at] ?? 0));
  }

  /** Those that were handled since its beginning. */
  #changes(): readonly LoggedChange[] {
    return concat(this.#scope.followed.map(({ recent }, at) => recent.since(this.#places[at] ?? 0)));
  }

  /** Resolves to true if each shard had all results at one moment. */
  async isSnapshot(): Promise<boolean> {
    if (this.#only !== null) return true;
    const gaps = this.#gaps();
    if (gaps.some(({ from }) => from === unknownEnd)) return false;
    const open = gaps.filter(({ log, shard, to }) => !log.hasReached(shard, to));
    if (open.length > 0) {
      const done = new AbortController();
      const signal = timeoutSignal(logTimeoutMs, done.signal);
      try {
        for (const { log, shard, to } of open) await log.reach(shard, to, signal);
      } catch {
        return false;
      } finally {
        done.abort();
      }
    }
    if (gaps.length === 0 || !this.#knowsAll()) return gaps.length === 0;
    const changes = this.#changes();
    return gaps.every(({ answer, log, shard, from, to }) =>
      changes.every(
        (change) =>
          change.space !== log.space ||
          change.shard !== shard ||
          change.number <= from ||
          change.number > to ||
          !isAffected(answer.question.watches, change),
      ),
    );
  }

  /** For each answer, the parts of its logs that were written after the first reply of their shard. */
  #gaps() {
    const answers = [...this.#used.values()];
    const stamps = answers.flatMap((answer) => answer.stamps);
    const starts = boundsOf(stamps, 'first');
    return answers.flatMap((answer) =>
      [...boundsOf(answer.stamps, 'last')].flatMap(([shard, last]) =>
        this.#scope.followed.flatMap((log, at) => {
          const [from = 0, to = 0] = [starts.get(shard)?.[at], last[at]];
          const hasMoved = from === unknownEnd ? log.hasReached(shard, 0) : to > from;
          const isRead = hasMoved && answer.question.watches.some(({ space }) => space === log.space);
          return isRead ? { answer, log, shard, from, to } : [];
        }),
      ),
    );
  }

  #send(question: Question): Answer {
    const { read } = question;
    const { reader, deadlineAt, mode, observer } = this.#scope;
    const stamps: Answer['stamps'][number][] = [];
    const usedFields = new Set<number>();
    const onStamp = (shard: string, stamp: Stamp): void => {
      stamps.push([shard, stamp]);
      if (this.#only === undefined) this.#only = [shard, stamp];
      if (this.#only?.[0] !== shard || !isAt(stamp, this.#only[1].first)) this.#only = null;
    };
    const operation: Operation = { deadlineAt, onStamp, observer, groupBudget: this.#groupBudget };
    const observe = (row: Row) => Row.observed(read.space, row, usedFields);
    const result = reader
      .read(read.mode === mode ? read : { ...read, mode }, operation)
      .then((found): Results[ReadKind] => {
        if (found instanceof Row) return observe(found);
        if (found === null || typeof found === 'number' || !('rows' in found)) return found;
        answer.rows = found.rows;
        return { rows: found.rows.map(observe), answeredBy: found.answeredBy, position: found.position };
      });
    // The execution may not need it.
    result.catch(() => {});
    const answer: Answer = { question, result, operation, stamps, usedFields, rows: [] };
    return answer;
  }
}

const isAt = ({ first, last }: Stamp, ends: readonly number[]): boolean =>
  ends.every((end, at) => end !== unknownEnd && first[at] === end && last[at] === end);

const isAffected = (watches: readonly Watch[], change: LoggedChange): boolean =>
  watches.some((watch) => watch.space === change.space && watch.isAffectedBy(change));

/** By shard: the earliest `first`, or the latest `last`. Replies need not arrive in the order in which they were read. */
function boundsOf(stamps: Answer['stamps'], end: keyof Stamp): ReadonlyMap<string, readonly number[]> {
  const [bounds, outerOf] = [new Map<string, readonly number[]>(), end === 'first' ? Math.min : Math.max];
  for (const [shard, { [end]: numbers }] of stamps)
    bounds.set(shard, bounds.get(shard)?.map((bound, at) => outerOf(bound, numbers[at] ?? bound)) ?? numbers);
  return bounds;
}

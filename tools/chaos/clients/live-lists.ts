import { randomUUID } from 'node:crypto';
import { setTimeout as delay } from 'node:timers/promises';
import { ChangeSubscriber, type Selection, loadList } from '../../testkit/change-subscriber.js';
import type { List, SelectedRow } from '../../testkit/check-changes.js';
import type { EmployeesApi } from '../../testkit/employees-api.js';
import { repeatUntilAborted } from '../../testkit/repeat-until-aborted.js';
import { waitFor } from '../../testkit/wait-for.js';
import type { FeedHistory, LiveList } from '../checks/check-feed.js';
import { retryUntilKnown } from './client-context.js';

const employees: Selection = { one: 'employee', fields: 'id name position salary departmentId' };
/** The clients of departments move their employees into this filter and out of it. */
const withoutDepartment = {
  filter: '{departmentId: {isNull: true}}',
  matches: (row: SelectedRow) => row['departmentId'] === null,
};

const reconnectIntervalMs = 300;
/** The list has several pages by then. */
const joinAfterMs = 2_000;
const timeoutMs = 30_000;

/** Clients that load the employees and follow their changes. */
export class LiveLists {
  readonly #url: string;
  readonly #lists: (LiveList & { readonly subscriber: ChangeSubscriber })[] = [];
  readonly #problems: string[] = [];
  readonly #ending = new AbortController();
  #running: Promise<unknown> = Promise.resolve();

  private constructor(url: string) {
    this.#url = url;
  }

  /** Must resolve before the first write. Rejects if the list cannot be loaded. */
  static async start(url: string): Promise<LiveLists> {
    const lists = new LiveLists(url);
    const list = await lists.#load();
    lists.#follow('unfiltered subscriber', list);
    lists.#follow('filtered subscriber', list, withoutDepartment);
    const reconnecting = lists.#follow('reconnecting subscriber', list);
    lists.#running = Promise.all([
      repeatUntilAborted(lists.#ending.signal, reconnectIntervalMs, async () => reconnecting.reconnect()),
      lists.#joinLate().catch((error: unknown) => lists.#problems.push(String(error))),
    ]);
    return lists;
  }

  /** For when no other write can be applied any more. Never rejects. */
  async finish(api: EmployeesApi): Promise<FeedHistory> {
    this.#ending.abort();
    await this.#running;
    const report = (error: unknown) => void this.#problems.push(String(error));
    await this.#drain(api).catch(report);
    await this.stop();
    const final = await this.#load().catch(report);
    return { prefix: api.prefix, lists: this.#lists, finalRows: final?.rows ?? [], problems: this.#problems };
  }

  async stop(): Promise<void> {
    this.#ending.abort();
    await this.#running;
    await Promise.all(this.#lists.map(({ subscriber }) => subscriber.stop()));
  }

  /** Adds a row that every subscriber receives last. The last write of the other clients may have no event. */
  async #drain(api: EmployeesApi): Promise<void> {
    const key = randomUUID();
    const outcome = await retryUntilKnown(() => api.add({ name: 'last', position: 'Last', salary: 1 }, key));
    if (outcome.kind !== 'ok') throw new Error(`The last write got ${outcome.code}`);
    const hasEnded = ({ subscriber: { changes, failure } }: LiveList) =>
      failure !== null || changes.at(-1)?.id === String(outcome.value);
    await waitFor('all subscribers have the last change', () => this.#lists.every(hasEnded), { timeoutMs });
  }

  async #joinLate(): Promise<void> {
    await delay(joinAfterMs, undefined, { signal: this.#ending.signal }).catch(() => undefined);
    const list = await this.#load();
    // Under writes, even one page can be newer than its cursor: a busy node stops a list early, and a later call continues it.
    this.#follow('late subscriber', { ...list, isSnapshot: false });
  }

  #load(): Promise<List> {
    return waitFor('the list is loaded', () => loadList(this.#url, employees), { timeoutMs });
  }

  #follow(name: string, list: List, only?: typeof withoutDepartment): ChangeSubscriber {
    const subscriber = ChangeSubscriber.start([this.#url], { ...employees, ...only }, list.cursor);
    this.#lists.push({ name, list, subscriber, matches: only?.matches ?? (() => true) });
    return subscriber;
  }
}

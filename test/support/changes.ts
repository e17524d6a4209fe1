import { expect, onTestFinished } from 'vitest';
import { ChangeSubscriber, loadList, type Selection } from '../../tools/testkit/change-subscriber.js';
import {
  type Change,
  type ChangeHistory,
  checkChanges,
  type List,
} from '../../tools/testkit/check-changes.js';
import type { Adjust } from '../../tools/testkit/private-config.js';
import { waitFor } from '../../tools/testkit/wait-for.js';
import type { TestCluster } from './cluster.js';
import type { Writers } from './load/writers.js';

export const employees: Selection = { one: 'employee', fields: 'id name position salary' };

/** Of a space of `withTextSpaces`. */
export const textsOf = (one: string): Selection => ({ one, fields: 'id text' });

/** Declares spaces whose rows are `{id, text}`, and the setting `changes`. */
export const withTextSpaces =
  (names: readonly string[], changes: object | boolean = true): Adjust =>
  (config) => {
    const settings = Object(config['roles_cfg'])['roles.records'];
    settings.changes = changes;
    for (const name of names) {
      settings.spaces[name] = {
        fields: [
          { name: 'id', type: 'unsigned' },
          { name: 'text', type: 'string' },
        ],
      };
    }
  };

/** Runs Lua on the leader, as another program would. */
export const onLeader = async (cluster: TestCluster, chunk: string, ...args: readonly unknown[]) =>
  cluster.evaluate(await cluster.waitForLeader(), chunk, ...args);

/** A new leader has no cursor until it has prepared the log. */
export const waitForList = (url: string, selection: Selection): Promise<List> =>
  waitFor('the list has a cursor', () => loadList(url, selection));

export function writesOf({ adds }: Writers): NonNullable<ChangeHistory['writes']> {
  const namesOf = (...kinds: string[]) =>
    adds.filter(({ outcome }) => kinds.includes(outcome.kind)).map(({ name }) => name);
  return { field: 'name', acknowledged: namesOf('ok'), rejected: namesOf('failed', 'refused') };
}

export interface LiveList {
  readonly list: List;
  readonly subscriber: ChangeSubscriber;
  /** Waits for the event of the last write, which must have one, and checks all events. */
  expectComplete(known?: Pick<ChangeHistory, 'writes' | 'matches'>): Promise<readonly Change[]>;
  expectFailure(code: string): Promise<void>;
}

/** Follows a list until the end of the test. Loads it first, unless it is given. */
export async function follow(
  gateways: readonly { readonly url: string }[],
  selection: Selection,
  given?: List,
): Promise<LiveList> {
  const urls = gateways.map(({ url }) => url);
  const load = () => waitForList(urls[0] ?? '', selection);
  const list = given ?? (await load());
  const subscriber = ChangeSubscriber.start(urls, selection, list.cursor);
  onTestFinished(() => subscriber.stop());
  return {
    list,
    subscriber,
    expectComplete: async (known) => {
      const { rows: finalRows, cursor } = await load();
      const { changes } = subscriber;
      const hasEnded = () => subscriber.failure !== null || (changes.at(-1) ?? list).cursor === cursor;
      await waitFor('the last change has arrived', hasEnded, { timeoutMs: 30_000 });
      expect(subscriber.failure).toBeNull();
      expect(checkChanges({ list, changes, finalRows, ...known })).toEqual([]);
      return changes;
    },
    expectFailure: async (code) => {
      expect(await waitFor('the subscription ends', () => subscriber.failure)).toBe(code);
    },
  };
}

/** Such as `UPDATED 1`. */
export const summaryOf = (changes: readonly Change[]): string =>
  changes.map(({ kind, id }) => `${kind} ${id}`).join(', ');

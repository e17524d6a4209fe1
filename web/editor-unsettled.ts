/*
 * The mutations of the GraphQL editors that may have been applied without their result being shown. Each is stored from its start, until
 * the browser tab is closed, so that a run after a reload is still a retry with the same idempotency key.
 */

import { asObject, parseJson } from '../src/base/json.js';
import { MutationAttempts } from '../src/client/mutation-attempts.js';
import { clearNotice, showDismissibleNotice } from './editor-status.js';
import { readStorage, writeStorage } from './tab-storage.js';

interface StoredMutation {
  /** Equal for runs of the same request. */
  readonly requestHash: number;
  readonly key: string;
  /** The time of the first attempt, by the wall clock. */
  readonly startedAt: number;
  /** What the status line says while the mutation does not run. Null if the user has dismissed it. */
  notice: string | null;
}

export interface UnsettledMutation extends StoredMutation {
  readonly attempts: MutationAttempts;
  isRunning: boolean;
}

const unsettled = new Set<UnsettledMutation>();

/** Takes over the mutations of the previous page of this browser tab, and shows their notices. Must be called before the first run. */
export function restoreUnsettled(): void {
  const stored = parseJson(readStorage('mutations') ?? '');
  if (!Array.isArray(stored)) return;

  for (const mutation of stored.filter(isStoredMutation)) {
    const attempts = MutationAttempts.resume(mutation.key, Date.now() - mutation.startedAt);
    const restored = { ...mutation, attempts, isRunning: false };
    unsettled.add(restored);
    showNoticeOf(restored);
  }
}

function isStoredMutation(value: unknown): value is StoredMutation {
  const { requestHash, key, startedAt, notice } = asObject(value);
  const hasNumbers = typeof requestHash === 'number' && typeof startedAt === 'number';
  return hasNumbers && typeof key === 'string' && (notice === null || typeof notice === 'string');
}

/**
 * Returns the unsettled mutation that a run retries, or else a new mutation with the given key. The notice is shown only if the page is
 * left during the run.
 */
export function beginRun({ requestHash, key, notice }: Omit<StoredMutation, 'startedAt'>): UnsettledMutation {
  const retried = [...unsettled].find((other) => other.requestHash === requestHash && !other.isRunning);
  const mutation = retried ?? {
    requestHash,
    key,
    startedAt: Date.now(),
    notice,
    attempts: new MutationAttempts(key),
    isRunning: true,
  };
  mutation.isRunning = true;
  mutation.notice = notice;
  unsettled.add(mutation);
  clearNotice(getTopic(mutation));
  store();
  return mutation;
}

/** Ends a run whose outcome is unknown. */
export function keepUnsettled(mutation: UnsettledMutation, notice: string): void {
  mutation.isRunning = false;
  mutation.notice = notice;
  showNoticeOf(mutation);
  store();
}

/** Ends a run whose result is shown. The next run of its request is a new action. */
export function settle(mutation: UnsettledMutation): void {
  unsettled.delete(mutation);
  store();
}

const getTopic = ({ key }: StoredMutation): string => `mutation ${key}`;

function showNoticeOf(mutation: UnsettledMutation): void {
  if (mutation.notice === null) return;
  showDismissibleNotice(getTopic(mutation), mutation.notice, () => {
    mutation.notice = null;
    store();
  });
}

function store(): void {
  const stored = [...unsettled].map(({ requestHash, key, startedAt, notice }): StoredMutation => ({
    requestHash,
    key,
    startedAt,
    notice,
  }));
  writeStorage('mutations', stored.length === 0 ? null : JSON.stringify(stored));
}

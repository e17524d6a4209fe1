/* Tells the console and the editors whether writes can happen now. Needs no permission. */

import { sleep } from '../src/client/time.js';
import { toGatewayUrl } from './gateway-url.js';
import type { WriteOutage } from './write-outage.js';

/** An idle gateway polls its nodes at the same rate. */
const pollIntervalMs = 1_000;
/** A shorter outage is an ordinary failover, which only delays requests. */
const outagePollIntervalMs = 500;
/** The route reads memory only, so a gateway that needs longer serves no write either. */
const timeoutMs = 5_000;

/** A poll that takes longer was held up, for example by the browser's limit of connections, and its result is out of date. */
const slowPollMs = 1_000;

const waitingAdvice = 'Requests wait, and can fail. This page recovers by itself.';

/** What a page says during an outage. */
export const writeOutageTexts: Readonly<Record<WriteOutage, { headline: string; details: string }>> = {
  database: {
    headline: 'Writes cannot happen now.',
    details: `The database is unavailable. ${waitingAdvice}`,
  },
  partial: {
    headline: 'Some writes cannot happen now.',
    details: `A part of the database is unavailable. ${waitingAdvice}`,
  },
  gateway: {
    headline: 'Writes cannot happen now.',
    details: 'The gateway does not respond. This page recovers by itself.',
  },
};

interface WatchOptions {
  readonly signal?: AbortSignal;
  /** Says whether a subscription of the page shows writable leaders now. That counts more than a slow poll. */
  readonly seesLeaders?: () => boolean;
}

/**
 * Polls while the tab is visible, until the signal aborts. Calls `onChange` when two polls in a row have found an outage, when its
 * kind changes, and with null when it is over.
 */
export async function watchWriteOutage(
  onChange: (outage: WriteOutage | null) => void,
  { signal, seesLeaders = () => false }: WatchOptions = {},
): Promise<void> {
  let lastFound: WriteOutage | null = null;
  let reported: WriteOutage | null = null;

  function record(found: WriteOutage | null): void {
    if (signal?.aborted === true) return;
    const confirmed = lastFound === null ? null : found;
    if (confirmed !== reported) onChange(confirmed);
    reported = confirmed;
    lastFound = found;
  }

  async function poll(): Promise<void> {
    let isSlow = false;
    const timer = setInterval(() => {
      isSlow = true;
      if (seesLeaders()) record(null);
    }, slowPollMs);
    const found = await pollWriteOutage();
    clearInterval(timer);
    record(isSlow && seesLeaders() ? null : found);
  }

  for (;;) {
    if (!document.hidden) await poll();
    if (signal?.aborted === true) return;
    await sleep(lastFound === null ? pollIntervalMs : outagePollIntervalMs);
  }
}

/** Resolves to null if writes can happen, and also if a proxy refuses the path, which says nothing about writes. */
async function pollWriteOutage(): Promise<WriteOutage | null> {
  try {
    const response = await fetch(toGatewayUrl('write-status.json'), {
      signal: AbortSignal.timeout(timeoutMs),
    });
    if (!response.ok) return response.status >= 500 ? 'gateway' : null;

    const { writable }: { writable: 'all' | 'some' | 'none' } = await response.json();
    if (writable === 'all') return null;
    return writable === 'some' ? 'partial' : 'database';
  } catch {
    return 'gateway';
  }
}

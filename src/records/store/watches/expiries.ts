import type { Row } from '../../model/row.js';
import type { SpaceField } from '../../model/space.js';
import { buildExpiringFilter, type Period } from '../../query/expiry.js';
import { createExpiringRowsRead, type Read } from '../../query/read.js';
import { ruleTickMs, type RuleClock } from '../rule-clock.js';
import { isTemporaryOutage, type FollowedSpace } from './followed-space.js';

interface ExpiryPollOptions {
  readonly followedSpace: FollowedSpace;
  readonly expires: SpaceField;
  readonly ruleClock: Pick<RuleClock, 'read'>;
  readonly readRows: (read: Read<'page'>) => Promise<readonly Row[]>;
  /** Passes the rows to the watches that they match. Never rejects. */
  readonly route: (rows: readonly Row[]) => Promise<void>;
}

/** If more rows of a space expire in one tick, all its listeners are invalidated instead. */
const maxRowsPerPoll = 1_000;

/**
 * Finds the rows of one space whose time has just passed, once for all listeners: query/expiry.ts. A poll reads only the period since the
 * previous poll, so its cost depends neither on the size of the space nor on the expired rows that have stayed.
 */
export class ExpiryPoll {
  readonly #options: ExpiryPollOptions;
  /** The start of the period of the next poll. */
  #from = Infinity;
  #timer: NodeJS.Timeout | undefined;
  #isClosed = false;

  constructor(options: ExpiryPollOptions) {
    this.#options = options;
  }

  /** Reports all rows that expire after a time, even those that an earlier poll has reported. The first call starts the polls. */
  reportSince(timeMs: number): void {
    this.#from = Math.min(this.#from, timeMs);
    if (this.#timer === undefined) this.#schedule();
  }

  close(): void {
    this.#isClosed = true;
    clearTimeout(this.#timer);
  }

  #schedule(): void {
    if (this.#isClosed) return;
    this.#timer = setTimeout(() => void this.#poll().finally(() => this.#schedule()), ruleTickMs).unref();
  }

  async #poll(): Promise<void> {
    const period = { from: this.#from, to: this.#options.ruleClock.read() };
    this.#from = period.to;
    if (period.from === period.to) return;
    // If the clock was set back, expired rows count again.
    if (period.from > period.to) return this.#invalidateListeners();

    try {
      await this.#reportPeriod(period);
    } catch (error) {
      if (isTemporaryOutage(error, { toleratesOutdatedNode: true })) this.reportSince(period.from);
      else this.#invalidateListeners();
    }
  }

  async #reportPeriod(period: Period): Promise<void> {
    const { followedSpace, expires, readRows, route } = this.#options;
    const filter = buildExpiringFilter(expires, period);
    const read = createExpiringRowsRead(followedSpace.space, { filter, limit: maxRowsPerPoll + 1 });
    const rows = await readRows(read);
    if (rows.length > maxRowsPerPoll) this.#invalidateListeners();
    // A slow probe must not delay the next poll.
    else if (rows.length > 0) void route(rows);
  }

  #invalidateListeners(): void {
    const { space, listeners } = this.#options.followedSpace;
    for (const listener of listeners) listener.invalidate(space);
  }
}

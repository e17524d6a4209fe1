/* Compares states that were restored from an archive with the transfers of the clients. Times are milliseconds of the wall clock. */

export interface Transfer {
  readonly number: number;
  readonly beganAt: number;
  /** Null if the transfer has failed, or its outcome is unknown. */
  readonly acknowledgedAt: number | null;
}

export interface StoredLedger {
  readonly withdrawn: number;
  readonly deposited: number;
  /** The numbers of the transfers that have a receipt. */
  readonly numbers: readonly number[];
}

/** What the clients and the original cluster know. */
export interface LedgerHistory {
  readonly transfers: readonly Transfer[];
  /** The numbers of the transfers that the cluster had after the faults. */
  readonly committed: ReadonlySet<number>;
}

/** Lists the transfers that were acknowledged until a time, but are not in the ledger. */
export function findMissing(
  transfers: readonly Transfer[],
  { numbers }: StoredLedger,
  untilMs: number,
): readonly Transfer[] {
  const stored = new Set(numbers);
  return transfers.filter(
    ({ number, acknowledgedAt }) =>
      acknowledgedAt !== null && acknowledgedAt <= untilMs && !stored.has(number),
  );
}

/** Each transfer is in the ledger once, with all of its three writes, or not at all. */
export function* checkWholeTransfers({ withdrawn, deposited, numbers }: StoredLedger): Iterable<string> {
  if (withdrawn !== numbers.length || deposited !== numbers.length)
    yield `${withdrawn} withdrawals, ${deposited} deposits and ${numbers.length} receipts are no whole transfers`;
  const repeatedCount = numbers.length - new Set(numbers).size;
  if (repeatedCount > 0) yield `${repeatedCount} receipts are duplicates`;
}

/** The state of a moment has all transfers that were acknowledged until then, none that began later, and none that was rolled back. */
export function* checkMoment(
  { transfers, committed }: LedgerHistory,
  ledger: StoredLedger,
  timeMs: number,
): Iterable<string> {
  for (const { number, acknowledgedAt } of findMissing(transfers, ledger, timeMs))
    yield `transfer ${number} is missing, but was acknowledged ${timeMs - (acknowledgedAt ?? 0)} ms earlier`;

  const stored = new Set(ledger.numbers);
  for (const { number, beganAt } of transfers) {
    if (!stored.has(number)) continue;
    if (beganAt > timeMs) yield `transfer ${number} is restored, but began ${beganAt - timeMs} ms later`;
    else if (!committed.has(number))
      yield `transfer ${number} is restored, but the cluster never committed it`;
  }
  yield* checkWholeTransfers(ledger);
}

import type { SeededRandom } from '../../testkit/random.js';
import {
  checkCount,
  checkGroups,
  checkSequence,
  checkSums,
  parseItem,
  selectedFields,
} from './check-scans.js';
import {
  type Family,
  type Item,
  colors,
  createItem,
  extraValue,
  families,
  isMemberOf,
  itemsPerOwner,
  rankCount,
  regionCount,
  slotCount,
} from './dataset.js';
import type { Disturbances } from './disturbances.js';
import { type Caller, type Site, ask, timeoutMs, toLiteral } from './site.js';

export const scanKinds = ['counts', 'sums', 'groups', 'pages', 'exports'] as const;
type ScanKind = (typeof scanKinds)[number];

/** `skipped`: a release has legitimately interfered, so nothing was checked. `empty`: no stable row matches, so the result proves little. */
export type Outcome = 'passed' | 'empty' | 'skipped';

interface Condition {
  readonly filter: object;
  readonly matches: (item: Item) => boolean;
}

interface Scan extends Condition {
  readonly family: Family;
  readonly caller: Caller;
  readonly consistency: string;
  /** Only for pages. */
  readonly order: { readonly field: 'rank' | 'label'; readonly direction: 'ASC' | 'DESC' };
}

/** The body of an export has ended early. */
class BrokenExportError extends Error {}

const pageSize = 200;
const sums = 'sum { weight amount }';
const onlyStable: Condition = { filter: { isStable: { eq: true } }, matches: ({ isStable }) => isStable };
const byExtraField: Condition = { filter: { extra: { eq: extraValue } }, matches: () => true };

/** Sends random scans, and compares their results with the stable items. */
export class Scanner {
  readonly #site: Site;
  readonly #random: SeededRandom;
  readonly #disturbances: Disturbances;
  readonly #stableItems: readonly Item[];

  constructor(
    site: Site,
    { random, disturbances }: { readonly random: SeededRandom; readonly disturbances: Disturbances },
  ) {
    const { ownerCount } = site;
    this.#site = site;
    this.#random = random;
    this.#disturbances = disturbances;
    this.#stableItems = Array.from({ length: (ownerCount * itemsPerOwner) / 2 }, (_, index) =>
      createItem(2 * index, { ownerCount }),
    );
  }

  /** Rejects with an error that describes the scan if it fails, or if its result is wrong. */
  async scan(kind: ScanKind): Promise<Outcome> {
    const { schemaVersion, hasExtraField } = this.#disturbances;
    const usesExtraField = hasExtraField && this.#random.next() < 0.25;
    const scan = this.#planScan(kind, usesExtraField ? [byExtraField] : []);
    const expected = this.#stableItems.filter(scan.matches);
    const problem = await this.#check(kind, scan, expected).catch((error: unknown) => error);
    if (problem === null) return expected.length === 0 ? 'empty' : 'passed';

    const hasMetRelease = schemaVersion === null || schemaVersion !== this.#disturbances.schemaVersion;
    if (problem instanceof BrokenExportError && hasMetRelease) return 'skipped';
    if (usesExtraField && !this.#disturbances.hasExtraField) return 'skipped';
    const { family, filter, consistency, order, caller } = scan;
    const details = {
      family,
      filter,
      consistency,
      ...(kind === 'pages' && { order }),
      hasRule: caller === this.#site.member,
      hasMetRelease,
    };
    throw new Error(toLiteral(details), { cause: problem });
  }

  #planScan(kind: ScanKind, required: readonly Condition[]): Scan {
    const random = this.#random;
    const conditions = [...required, ...random.sample(generateConditions(random), random.between(0, 2))];
    // An index appears or vanishes in one moment, at which a scan should be using it.
    if (this.#disturbances.isChangingRankIndex)
      conditions.push(byMinimumRank(random.between(0, Math.floor(rankCount / 2))));
    if (kind === 'counts') conditions.push(onlyStable);
    // With a rare substring, even a page in the order of an index examines many rows.
    if (kind === 'exports' || (kind === 'pages' && random.next() < 0.5))
      conditions.push(bySubstring(String(random.between(10, 300))));
    const hasRule = random.next() < 0.3;
    return {
      family: random.pick(families),
      caller: hasRule ? this.#site.member : this.#site.operator,
      consistency: kind === 'exports' ? 'LEADER' : random.pick(['LEADER', 'LEADER', 'REPLICA']),
      order: { field: random.pick(['rank', 'label']), direction: random.pick(['ASC', 'DESC']) },
      filter: { and: conditions.map(({ filter }) => filter) },
      matches: (item) =>
        (!hasRule || isMemberOf(item.ownerId)) && conditions.every(({ matches }) => matches(item)),
    };
  }

  async #check(kind: ScanKind, scan: Scan, expected: readonly Item[]): Promise<string | null> {
    if (kind === 'pages') return this.#checkPage(scan, expected);
    if (kind === 'exports') return this.#checkExport(scan, expected);
    if (kind === 'groups')
      return checkGroups(await read(scan, `groups(by: [COLOR]) { by { color } ${sums} }`), expected);
    const [result] = await read(scan, kind === 'counts' ? 'totalCount' : `groups { ${sums} }`);
    return kind === 'counts' ? checkCount(result, expected) : checkSums(result, expected);
  }

  async #checkPage(scan: Scan, expected: readonly Item[]): Promise<string | null> {
    const { field, direction } = scan.order;
    const args = `first: ${pageSize}, orderBy: { field: ${field.toUpperCase()}, direction: ${direction} }`;
    const rows = this.#parseRows(await read(scan, `nodes { ${selectedFields.join(' ')} }`, args), scan);
    const isBefore = (a: Item, b: Item) => (direction === 'ASC' ? a[field] < b[field] : a[field] > b[field]);
    const serials = new Set(rows.map(({ serial }) => serial));
    const last = rows[pageSize - 1];
    // A stable item that ties with the last row can be on either page.
    const onPage = expected.filter(
      (item) => last === undefined || isBefore(item, last) || serials.has(item.serial),
    );
    return checkSequence(
      rows,
      onPage.toSorted((a, b) => (isBefore(a, b) ? -1 : 1)),
    );
  }

  async #checkExport(scan: Scan, expected: readonly Item[]): Promise<string | null> {
    const { url, headers } = scan.caller;
    const search = new URLSearchParams({
      filter: JSON.stringify(scan.filter),
      columns: selectedFields.join(),
    });
    if (this.#random.next() < 0.5) search.set('order-by', JSON.stringify({ field: 'SLOT' }));
    const signal = AbortSignal.timeout(timeoutMs);
    const response = await fetch(`${url}/export/${scan.family}_items.jsonl?${search.toString()}`, {
      headers,
      signal,
    });
    const text = await response.text().catch((cause: unknown) => {
      signal.throwIfAborted();
      throw new BrokenExportError('the export has broken off', { cause });
    });
    if (!response.ok) return `status ${response.status}: ${text}`;
    const lines = text.split('\n').filter((line) => line !== '');
    const rows = this.#parseRows(
      lines.map((line): unknown => JSON.parse(line)),
      scan,
    );
    return checkSequence(
      rows.toSorted((a, b) => a.serial - b.serial),
      expected,
    );
  }

  /** @throws Error if any row, stable or not, is damaged or does not match */
  #parseRows(values: readonly unknown[], { matches }: Scan): readonly Item[] {
    const rows = values.map((value) => parseItem(value, this.#site.ownerCount));
    const stray = rows.find((row) => !matches(row));
    if (stray !== undefined) throw new Error(`the filter or the rule excludes ${JSON.stringify(stray)}`);
    return rows;
  }
}

/** Resolves to the selected rows or groups, or to the count alone. */
async function read(
  { caller, family, filter, consistency }: Scan,
  selection: string,
  args = '',
): Promise<readonly unknown[]> {
  const list = await ask(
    caller,
    `{ ${family}Items(filter: ${toLiteral(filter)}, read: { consistency: ${consistency} } ${args}) { ${selection} } }`,
  );
  return Object.values(list).flat();
}

const byMinimumRank = (gte: number): Condition => ({
  filter: { rank: { gte } },
  matches: ({ rank }) => rank >= gte,
});

const bySubstring = (contains: string): Condition => ({
  filter: { label: { contains } },
  matches: ({ label }) => label.includes(contains),
});

/** Conditions that many rows match: for the index that releases drop, for an index with equal keys, for both, and for no index. */
function generateConditions(random: SeededRandom): readonly Condition[] {
  const rank = random.between(0, Math.floor(0.9 * rankCount));
  const slot = random.between(0, slotCount - 1);
  const region = random.between(0, regionCount - 1);
  const color = random.pick(colors);
  const byRank = byMinimumRank(rank);
  const bySlot: Condition = { filter: { slot: { eq: slot } }, matches: (item) => item.slot === slot };
  return [
    byRank,
    bySlot,
    {
      filter: { or: [byRank.filter, bySlot.filter] },
      matches: (item) => byRank.matches(item) || bySlot.matches(item),
    },
    {
      filter: { owner: { region: { eq: region } } },
      matches: (item) => item.ownerId % regionCount === region,
    },
    { filter: { color: { ne: color } }, matches: (item) => item.color !== color },
    bySubstring(String(random.between(0, 9))),
  ];
}

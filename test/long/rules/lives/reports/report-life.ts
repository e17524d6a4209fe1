import { SeededRandom } from '../../../../../tools/testkit/random.js';
import { probeSource, TaskProbe } from '../../../../support/task-probe.js';
import { everything } from '../design.js';

/* The reports of tenants expire, and each of their changes has a task. This part of a life has its own random numbers. */

export interface Report {
  readonly id: number;
  readonly tenant: string;
  readonly title: string;
  /** The day of the life from which on the report is gone. */
  readonly endsOn: number | null;
}

export interface ReportChange {
  readonly id: number;
  readonly before: Report | null;
  readonly after: Report | null;
}

/** What a backup has. */
export interface ReportData {
  /** The newest change of each id, the oldest first. */
  readonly latest: Map<number, ReportChange>;
  /** The days by which the clock of the nodes is ahead. */
  day: number;
}

/** The task waits for the test, and then tells whose row it finds under the id of its change. */
export const reportOperations = `
import { task } from 'employee-gateway';
${probeSource}
export const onReport = task({ on: { space: 'reports' } }, async ({ before, after }, db, run) => {
  await probe('began', {}, run);
  const { id, tenant } = after ?? before;
  const found = await db.reports.get(id);
  await probe('ended', { id, before: before?.title, after: after?.title, tenant, reached: found?.tenant ?? tenant }, run);
});`;

/** Releases add the ranks: indexed fields with a default. */
export const declareReports = (rankCount: number): object => ({
  expires: 'ends_at',
  read: { or: [{ permission: everything }, { tenant: { claim: 'tenant' } }] },
  write: true,
  fields: [
    { name: 'id', type: 'unsigned' },
    { name: 'tenant', type: 'string', default: { claim: 'tenant' } },
    { name: 'title', type: 'string' },
    { name: 'ends_at', type: 'datetime', is_nullable: true },
    ...Array.from({ length: rankCount }, (_, rank) => ({
      name: `rank${rank}`,
      type: 'unsigned',
      default: rank,
      index: true,
    })),
  ],
});

const maxRanks = 3;

export class ReportLife {
  readonly random: SeededRandom;
  readonly probe = TaskProbe.install();
  data: ReportData = { latest: new Map(), day: 0 };
  rankCount = 0;
  /** The changes whose tasks have not been compared yet. */
  readonly pending: ReportChange[] = [];
  /** The kinds of undo that this life has had. Each undo costs a process. */
  readonly undone = new Set<string>();

  constructor(seed: number) {
    this.random = new SeededRandom(seed + 2_000_000);
  }

  get rows(): readonly Report[] {
    return [...this.data.latest.values()].flatMap(({ after }) => after ?? []);
  }

  chance(probability: number): boolean {
    return this.random.next() < probability;
  }

  /** Undefined for an empty list. */
  pick<T>(choices: readonly T[]): T | undefined {
    return choices[this.random.between(0, choices.length - 1)];
  }

  /** A life has few releases, so each of the first that finds rows adds a rank. */
  get nextRankCount(): number {
    return this.rows.length > 0 ? Math.min(this.rankCount + 1, maxRanks) : this.rankCount;
  }

  isDue(report: Report | null): boolean {
    return report?.endsOn != null && report.endsOn <= this.data.day;
  }

  /** Stores a row, or removes it with null. */
  put(id: number, after: Report | null): void {
    const { latest } = this.data;
    const change = { id, before: latest.get(id)?.after ?? null, after };
    latest.delete(id);
    latest.set(id, change);
    this.pending.push(change);
  }
}

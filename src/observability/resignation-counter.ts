import type { Clock } from '../base/clock.js';
import type { ObservedHealth, ReplicaSetSource } from './cluster-source.js';

type Resignation = NonNullable<ObservedHealth['resignation']>;

/** Each node reports one resignation, so only the last few can be reported again. */
const maxRemembered = 100;

/**
 * Counts the resignations that nodes report, each one once. Events of leadership are not used: they can come before the reason is
 * known.
 */
export function countResignations(source: Pick<ReplicaSetSource, 'view' | 'onView'>, clock: Clock) {
  const startedAt = clock.now();
  const counts = new Map<string, number>();
  let remembered: readonly Resignation[] = [];

  function add(resignation: Resignation): void {
    const { leader, term, reason, ageSeconds } = resignation;
    if (remembered.some((known) => known.leader === leader && known.term === term)) return;
    remembered = [...remembered, resignation].slice(-maxRemembered);
    // The restart of a gateway must not repeat an alert.
    const isBeforeStart = clock.now() - 1000 * ageSeconds < startedAt;
    if (!isBeforeStart) counts.set(`${leader} ${reason}`, count(leader, reason) + 1);
  }

  function count(leader: string, reason: Resignation['reason']): number {
    return counts.get(`${leader} ${reason}`) ?? 0;
  }

  const stop = source.onView(
    () => {
      for (const { status } of source.view.nodes) {
        const resignation = status?.health?.resignation;
        if (resignation != null) add(resignation);
      }
    },
    { isBackground: true },
  );
  return { count, stop };
}

export type ResignationCounter = ReturnType<typeof countResignations>;

import { formatId } from '../../records/model/ids.js';
import { Row } from '../../records/model/row.js';
import { findSpace, type SpaceField } from '../../records/model/space.js';
import { leaderMode } from '../../records/query/read-mode.js';
import type { UndoRejection } from '../steps/step-results.js';
import type { Reversal } from './reversals.js';
import { sendBatch, splitIntoBatches, type ClusterAccess, type Rejections } from './undo-batches.js';

/*
 * Checks the reversals of a transaction that is too large for one commit, before any of it is applied. The leader tries each batch, and rolls
 * it back. It then misses the effects of the other batches, so a rejection that these explain does not count.
 */

function readReference(row: Row | null, field: SpaceField): string | null {
  const id = row && Row.idPart(row, field);
  return id === null ? null : formatId(id);
}

/** What the reversals do as a whole. */
class GroupEffects {
  /** By `SPACE ID`. */
  readonly #reversals = new Map<string, Reversal>();
  /** By `SPACE ID`: how many references to that row the group takes away. */
  readonly #releasedCounts = new Map<string, number>();

  constructor(group: readonly Reversal[]) {
    for (const reversal of group) {
      const { space, last, current, wanted } = reversal;
      this.#reversals.set(`${space.name} ${last.id}`, reversal);
      for (const field of space.fields.filter(({ references }) => references !== null)) {
        const id = readReference(current, field);
        if (id === null || id === readReference(wanted, field)) continue;
        const target = `${field.references} ${id}`;
        this.#releasedCounts.set(target, (this.#releasedCounts.get(target) ?? 0) + 1);
      }
    }
  }

  async explains(reversal: Reversal, rejection: UndoRejection, cluster: ClusterAccess): Promise<boolean> {
    const { code, id, others } = rejection;
    if (code.endsWith('_IN_USE')) return this.#releasesAllReferrers(reversal, cluster);
    if (code.endsWith('_EXISTS')) return this.#reversals.has(`${reversal.space.name} ${formatId(id)}`);
    if (!code.endsWith('_NOT_FOUND')) return false;
    return [rejection, ...others].every(({ field: [name] }) => this.#bringsBackTarget(reversal, name));
  }

  #bringsBackTarget({ space, wanted }: Reversal, fieldName: string | undefined): boolean {
    const field = space.fields.find(({ name }) => name === fieldName);
    if (field === undefined) return false;
    const target = this.#reversals.get(`${field.references} ${readReference(wanted, field)}`);
    return target?.wanted != null;
  }

  async #releasesAllReferrers(
    { space, last, current }: Reversal,
    { source }: ClusterAccess,
  ): Promise<boolean> {
    const id = current && Row.idPart(current, space.key[0]);
    const store = await source.beginBatch();
    let referrerCount = 0;
    for (const { space: name, field } of space.referrers) {
      const referring = findSpace(name, source.context.spaces);
      // A renamed space is listed a second time, under its former name.
      if (referring.renamedTo !== null) continue;
      const filter = { [field.name]: { eq: id } };
      referrerCount += await store.read({ kind: 'count', space: referring, filter, mode: leaderMode });
    }
    return referrerCount <= (this.#releasedCounts.get(`${space.name} ${last.id}`) ?? 0);
  }
}

/** Resolves to the reversals that the leaders would refuse. Changes nothing. */
export async function tryLargeTransaction(
  group: readonly Reversal[],
  cluster: ClusterAccess,
): Promise<Rejections> {
  const effects = new GroupEffects(group);
  const refused = new Map<Reversal, UndoRejection>();
  for (const batch of splitIntoBatches(group)) {
    for (const [reversal, rejection] of await sendBatch(batch, cluster, { isTrial: true })) {
      if (!(await effects.explains(reversal, rejection, cluster))) refused.set(reversal, rejection);
    }
  }
  return refused;
}

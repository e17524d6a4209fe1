import { ConflictError } from '../records/model/errors.js';
import { NotAvailableError } from '../replicaset/errors.js';
import type { CustomCallContext } from './call.js';
import { isTransient } from './commit.js';

/** A further run is needed only if changed rows lead the code to reads that it has not made before. */
const maxRuns = 100;

/** Repeats `run` until its reads have seen one moment, and settles like that run. Also rejects like a read, or with ConflictError. */
export async function runSerializableQuery<T>(
  run: (context: CustomCallContext) => Promise<T>,
  { name, context }: { readonly name: string; readonly context: CustomCallContext },
): Promise<T> {
  const { store, clock, deadlineAt, tracker } = context;
  if (store.isSelectOnly)
    throw new NotAvailableError({
      message: `${name} is serializable, which needs roles.records on the nodes: remove its isolation`,
    });

  const { snapshot, openStore } = store.beginSnapshot();
  for (let runCount = 1; ; runCount++) {
    const startedAt = clock.now();
    const running = run({ ...context, store: openStore(runCount) });
    // An error of the code can come from rows that never existed together, so it is verified like a result.
    await running.catch((error: unknown) => {
      if (isTransient(error)) throw error;
    });
    const changedRead = await snapshot.verifyRun();
    if (changedRead === null) return running;

    const now = clock.now();
    const canRepeat = runCount < maxRuns && deadlineAt - now > now - startedAt;
    tracker.reportConflict({
      name,
      space: changedRead.space.name,
      outcome: canRepeat ? 'repeated' : 'failed',
    });
    if (!canRepeat) throw new ConflictError(name);
  }
}

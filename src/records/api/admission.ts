import { createGenerator, iteratorDone, type ClosableGenerator } from '../../base/closable-generator.js';
import type { ProgressListener } from '../query/position.js';

interface Admission {
  /** Resolves when the subscriber may get events and cursors. The signal aborts when the subscriber has left. */
  readonly admit: (signal: AbortSignal) => Promise<void>;
  readonly progress: ProgressListener | undefined;
}

/**
 * Opens a subscription at once, so that it starts at the current time, but holds back its events and its progress until it is admitted. If
 * `admit` rejects, the subscription ends with that error.
 */
export function followOnceAdmitted<T>(
  follow: (progress: ProgressListener | undefined) => ClosableGenerator<T>,
  { admit, progress }: Admission,
): ClosableGenerator<T> {
  let isAdmitted = false;
  let encodeHeldCursor: (() => string) | null = null;
  const events = follow(
    progress && {
      noteEvent: (cursor) => progress.noteEvent(cursor),
      notePosition(encodeCursor) {
        if (isAdmitted) progress.notePosition(encodeCursor);
        else encodeHeldCursor = encodeCursor;
      },
    },
  );
  const leaving = new AbortController();

  async function readFirst(): Promise<IteratorResult<T, undefined>> {
    try {
      await admit(leaving.signal);
    } catch (error) {
      if (leaving.signal.aborted) return iteratorDone;
      await events.return(undefined);
      throw error;
    }
    if (leaving.signal.aborted) return iteratorDone;
    isAdmitted = true;
    if (encodeHeldCursor !== null) progress?.notePosition(encodeHeldCursor);
    return events.next();
  }

  function close(): Promise<unknown> {
    leaving.abort();
    return events.return(undefined);
  }

  return createGenerator(() => (isAdmitted ? events.next() : readFirst()), close);
}

import { useEffect, useState } from 'preact/hooks';
import { isDefiniteRefusal } from '../api/refusals.js';
import { mutate, newIdempotencyKey } from '../api/mutate.js';
import type { MutationRequest } from '../graphql/records.js';
import { ApiError } from '../graphql/response.js';
import { readDraft, writeDraft } from './drafts.js';

/**
 * Returns the idempotency key for an input, and saves it in the dialog's draft, which survives a reload. If the same input was sent
 * before and its outcome is unknown, the key is reused, so that the cluster applies the input only once.
 */
function reserveIdempotencyKey(draftName: string, values: object): string {
  const input = JSON.stringify(values);
  const { sent } = readDraft(draftName);
  const idempotencyKey = sent?.input === input ? sent.idempotencyKey : newIdempotencyKey();
  writeDraft(draftName, { sent: { input, idempotencyKey } });
  return idempotencyKey;
}

/**
 * Sends the mutation of a dialog, and tracks its state. `draftName` names the dialog's unsaved work, which survives a reload.
 * After a success the draft is removed, and `isPending` stays true until the dialog closes.
 */
export function useMutation<Payload>(draftName: string) {
  const [state, setState] = useState<'idle' | 'pending' | ApiError>('idle');
  const [unmounted] = useState(() => new AbortController());
  useEffect(() => {
    return () => unmounted.abort();
  }, []);

  /** Sends the request that `prepare` resolves to. Resolves to null if that request is null, or if the mutation fails. */
  async function submit(prepare: () => Promise<MutationRequest<Payload> | null>): Promise<Payload | null> {
    setState('pending');
    try {
      const request = await prepare();
      if (request === null || unmounted.signal.aborted) {
        setState('idle');
        return null;
      }

      const idempotencyKey = reserveIdempotencyKey(draftName, { ...request.input, ...request.laterInputs });
      const input = { ...request.input, idempotencyKey };
      const written = await mutate({ ...request, input }, unmounted.signal);
      writeDraft(draftName, null);
      return written;
    } catch (error) {
      if (unmounted.signal.aborted) return null;
      if (!(error instanceof ApiError)) throw error;

      // After a refusal, the next attempt needs a new key: for the same key, the cluster would repeat the refusal.
      if (isDefiniteRefusal(error)) writeDraft(draftName, { sent: null });
      setState(error);
      return null;
    }
  }

  return { isPending: state === 'pending', error: state instanceof ApiError ? state : null, submit };
}

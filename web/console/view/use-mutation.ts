import { useEffect, useState } from 'preact/hooks';
import { isRefusal, mutate, newIdempotencyKey } from '../api/mutate.js';
import type { Mutation } from '../graphql/records.js';
import { ApiError } from '../graphql/response.js';
import { readDraft, writeDraft } from './drafts.js';

/**
 * The mutation of a dialog. `submit` resolves to null if it fails. While the outcome is unknown, the same input is sent
 * with the same idempotency key, also after a reload. A refusal ends the key: the cluster would repeat its stored result.
 */
export function useMutation<Payload>(operation: Mutation<Payload>, draftName: string) {
  const [state, setState] = useState<'idle' | 'pending' | ApiError>('idle');
  const [unmounted] = useState(() => new AbortController());
  useEffect(() => () => unmounted.abort(), []);

  /** `prepare` gives the input, or null to send nothing. */
  async function submit(prepare: () => Promise<object | null>): Promise<Payload | null> {
    setState('pending');
    try {
      const values = await prepare();
      if (values === null || unmounted.signal.aborted) {
        setState('idle');
        return null;
      }
      const input = JSON.stringify(values);
      const { sent } = readDraft(draftName);
      const idempotencyKey = sent?.input === input ? sent.idempotencyKey : newIdempotencyKey();
      writeDraft(draftName, { sent: { input, idempotencyKey } });
      const written = await mutate(operation, { ...values, idempotencyKey }, unmounted.signal);
      writeDraft(draftName, null);
      return written;
    } catch (error) {
      if (unmounted.signal.aborted) return null;
      if (!(error instanceof ApiError)) throw error;
      if (isRefusal(error)) writeDraft(draftName, { sent: null });
      setState(error);
      return null;
    }
  }

  return { isPending: state === 'pending', error: state instanceof ApiError ? state : null, submit };
}

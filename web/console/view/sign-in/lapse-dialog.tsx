import type { RefObject } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { SignInError } from '../../../sign-in-error.js';
import { type Lapse, onLapse } from '../../../token-renewal.js';
import { getTokenState, type ProviderSession } from '../../../token-store.js';
import { Button } from '../button.js';
import { signInAgain, signOutAtProvider } from './sign-in-flow.js';

/** Covers the console while its token cannot be renewed, and asks the user to sign in again. The console keeps its state meanwhile. */
export function LapseDialog() {
  const [lapse, setLapse] = useState<Lapse | null>(null);
  useLayoutEffect(() => onLapse(setLapse), []);

  const { session } = getTokenState();
  if (lapse === null || session === null) return null;
  return <OpenDialog lapse={lapse} session={session} />;
}

/** Shows a modal dialog above all others while the component is mounted. The dialog must reopen itself when it is closed. */
function useTopmostDialog(): RefObject<HTMLDialogElement | null> {
  const element = useRef<HTMLDialogElement>(null);
  useLayoutEffect(() => {
    const dialog = element.current;
    if (dialog === null) return undefined;
    dialog.showModal();

    // Only a dialog that opens later can take the focus, such as a form that was still loading. Reopening puts this dialog above it.
    const returnToTop = (): void => {
      if (!dialog.contains(document.activeElement)) dialog.close();
    };
    const unmounted = new AbortController();
    const options = { capture: true, signal: unmounted.signal };
    document.addEventListener('focusin', returnToTop, options);
    document.addEventListener('keydown', ignoreEscape, options);
    return () => {
      unmounted.abort();
      dialog.close();
      restoreCaret();
    };
  }, []);
  return element;
}

/** A closing dialog gives the focus back to an input, but in Chromium without a caret, so that typing has no effect. */
function restoreCaret(): void {
  const focused = document.activeElement;
  if (!(focused instanceof HTMLElement)) return;
  focused.blur();
  focused.focus();
}

/** Browsers let one Escape close several dialogs that have opened without a click, which would discard the form below. */
function ignoreEscape(event: KeyboardEvent): void {
  if (event.key === 'Escape') event.preventDefault();
}

function OpenDialog({ lapse, session }: { readonly lapse: Lapse; readonly session: ProviderSession }) {
  const [state, setState] = useState<'idle' | 'waiting' | SignInError>('idle');
  const attempt = useRef<AbortController | null>(null);
  const element = useTopmostDialog();
  useLayoutEffect(() => () => attempt.current?.abort(), []);

  // The page cannot notice that the user has closed the window, so the button stays enabled, and starts a new attempt.
  async function signIn(): Promise<void> {
    attempt.current?.abort();
    attempt.current = new AbortController();
    const { signal } = attempt.current;
    setState('waiting');
    try {
      await signInAgain(session.client, signal);
    } catch (error) {
      if (signal.aborted) return;
      if (!(error instanceof SignInError)) throw error;
      setState(error);
    }
  }

  const problem = state instanceof SignInError ? state.message : lapse.problem;
  return (
    <dialog
      ref={element}
      class="sign-in"
      aria-labelledby="lapse-title"
      onCancel={(event) => event.preventDefault()}
      onClose={() => element.current?.showModal()}
    >
      {/* The heading takes the focus, so that a user who is still typing presses no button. */}
      <h2 id="lapse-title" tabIndex={-1} autofocus>
        Your session has expired
      </h2>
      <p>
        Sign in as <strong>{session.userName}</strong> to continue where you were. Signing out, or in as
        another user, discards your unsaved changes.
      </p>
      {problem !== null && (
        <p class="problem" role="alert">
          {problem}
        </p>
      )}
      {state === 'waiting' && (
        <p class="muted" role="status">
          Continue in the window of the provider.
        </p>
      )}
      <Button kind="primary" onPress={() => void signIn()}>
        Sign in again
      </Button>{' '}
      <Button onPress={() => void signOutAtProvider()}>Sign out</Button>
    </dialog>
  );
}

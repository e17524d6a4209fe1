import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { SignInClient } from '../../../../src/auth/sign-in-client.js';
import { SignInError } from '../../../sign-in-error.js';
import { Button } from '../button.js';
import { signInByRedirect } from './sign-in-flow.js';

interface Props {
  readonly client: SignInClient;
  /** Why the last sign-in or sign-out has failed, if it has. */
  readonly initialProblem: string | null;
  /** The other ways into the console. */
  readonly children: ComponentChildren;
}

/** Offers to sign in at the provider. */
export function SignInPanel({ client, initialProblem, children }: Props) {
  const [problem, setProblem] = useState(initialProblem);
  const [isPending, setIsPending] = useState(false);
  const panel = useRef<HTMLElement>(null);
  useLayoutEffect(() => panel.current?.querySelector('button')?.focus(), []);

  async function signIn(): Promise<void> {
    setProblem(null);
    setIsPending(true);
    try {
      await signInByRedirect(client);
    } catch (error) {
      if (!(error instanceof SignInError)) throw error;
      setProblem(error.message);
    } finally {
      setIsPending(false);
    }
  }

  return (
    <section ref={panel} class="panel token sign-in" aria-labelledby="sign-in-title">
      <h2 id="sign-in-title">Sign in to the console</h2>
      <p class="muted">Use your account at {new URL(client.issuer).host}.</p>
      {problem !== null && (
        <p class="problem" role="alert">
          {problem}
        </p>
      )}
      <Button kind="primary" isDisabled={isPending} onPress={() => void signIn()}>
        Sign in
      </Button>{' '}
      {children}
    </section>
  );
}

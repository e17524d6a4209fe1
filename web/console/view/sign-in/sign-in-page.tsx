import { useState } from 'preact/hooks';
import type { PageAccess } from '../../../page-headers.js';
import type { TokenState } from '../../../token-store.js';
import { usePageAccess, ViewAs } from '../../../view-as.js';
import { Button } from '../button.js';
import { dropDrafts, signOut } from '../drafts.js';
import { ProjectHeading } from '../project-heading.js';
import { SignInPanel } from './sign-in-panel.js';
import { TokenForm } from './token-form.js';

/** Takes the place of the console until the user has signed in, or has pasted a token. */
export function SignInPage({ state }: { readonly state: TokenState }) {
  const access = usePageAccess();
  return (
    <>
      <header class="top">
        <div class="bar">
          <ProjectHeading status={access?.signInClient == null ? 'Access token' : 'Sign in'} />
          <ViewAs onChange={dropDrafts} />
        </div>
      </header>
      {access !== null && <SignInChoices state={state} access={access} />}
    </>
  );
}

function SignInChoices({ state, access }: { readonly state: TokenState; readonly access: PageAccess }) {
  const hadPastedToken = state.token !== null;
  const [isPasting, setIsPasting] = useState(hadPastedToken);
  const { signInClient } = access;
  const needsToken = access.withoutToken === 'refused';
  const skipButton = !needsToken && <Button onPress={signOut}>Continue without a token</Button>;

  if (signInClient !== null && !isPasting) {
    return (
      <SignInPanel client={signInClient} initialProblem={state.signInProblem}>
        <Button onPress={() => setIsPasting(true)}>Paste a token</Button> {skipButton}
      </SignInPanel>
    );
  }
  return (
    <TokenForm
      rejection={hadPastedToken ? state.rejection : null}
      isOptional={!needsToken || signInClient !== null}
    >
      {signInClient !== null && <Button onPress={() => setIsPasting(false)}>Sign in instead</Button>}{' '}
      {skipButton}
    </TokenForm>
  );
}

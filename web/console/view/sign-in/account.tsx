import { Button } from '../button.js';
import { LapseDialog } from './lapse-dialog.js';
import { signOutAtProvider } from './sign-in-flow.js';

/** The name of a user who has signed in at the provider, with the controls to sign out, and to sign in again. */
export function Account({ userName }: { readonly userName: string }) {
  return (
    <div class="account">
      <span class="muted" title={userName}>
        {userName}
      </span>
      <Button kind="small" onPress={() => void signOutAtProvider()}>
        Sign out
      </Button>
      <LapseDialog />
    </div>
  );
}

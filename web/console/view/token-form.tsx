import { useEffect, useRef, useState } from 'preact/hooks';
import { saveToken } from '../../token-store.js';
import { usePageAccess, ViewAs } from '../../view-as.js';
import { checkToken } from '../api/query.js';
import { ApiError } from '../graphql/response.js';
import { describeError } from '../state/messages.js';
import { Button } from './button.js';
import { dropDrafts, setUser, signOut } from './drafts.js';
import { ProjectHeading } from './project-heading.js';

interface Props {
  /** Null if no token was sent. */
  readonly rejectedToken: string | null;
  /** The reason from the gateway. */
  readonly rejection: string;
}

/** Checks the token with the gateway before it is saved. */
export function TokenForm({ rejectedToken, rejection }: Props) {
  const [text, setText] = useState('');
  const [problem, setProblem] = useState(rejectedToken === null ? null : `${rejection}.`);
  const [isPending, setIsPending] = useState(false);
  const form = useRef<HTMLFormElement>(null);
  const focus = () => form.current?.querySelector('input')?.focus();
  useEffect(focus, []);
  const isOptional = (usePageAccess()?.withoutToken ?? 'refused') !== 'refused';

  async function submit(): Promise<void> {
    setIsPending(true);
    const token = parseToken(text);
    const invalid = token === null ? 'Invalid token.' : await findProblem(token);
    if (token !== null && invalid === null) {
      setUser(token);
      return saveToken(token);
    }
    setProblem(invalid);
    setIsPending(false);
    focus();
  }

  return (
    <>
      <header class="top">
        <div class="bar">
          <ProjectHeading status="Access token" />
          <ViewAs onChange={dropDrafts} />
        </div>
      </header>
      <form
        ref={form}
        class="panel token"
        noValidate
        aria-labelledby="token-title"
        onSubmit={(event) => {
          event.preventDefault();
          if (!isPending) void submit();
        }}
      >
        <h2 id="token-title">Access token{!isOptional && ' required'}</h2>
        <p class="muted">
          The console and GraphiQL keep the token until you close this browser tab.
          {rejectedToken !== null && ' With a token of the same user, you continue where you were.'}
        </p>
        <div class="field">
          <label for="token">Access token</label>
          <input
            id="token"
            type="password"
            value={text}
            autocomplete="off"
            required
            aria-invalid={problem !== null}
            aria-describedby={problem === null ? undefined : 'token-problem'}
            onInput={({ currentTarget }) => setText(currentTarget.value)}
          />
          {problem !== null && (
            <p class="field-problem" id="token-problem" role="alert">
              {problem}
            </p>
          )}
        </div>
        <button type="submit" class="primary" aria-disabled={isPending}>
          Use token
        </button>{' '}
        {isOptional && <Button onPress={signOut}>Continue without a token</Button>}
      </form>
    </>
  );
}

/** Accepts `Bearer <token>` too. Returns null if the text cannot be a token. */
function parseToken(text: string): string | null {
  const token = text.trim().replace(/^Bearer\s+/i, '');
  return /^[\w.~+/=-]+$/.test(token) ? token : null;
}

/** Resolves to null if the token is valid. */
async function findProblem(token: string): Promise<string | null> {
  try {
    const reason = await checkToken(token);
    return reason === null ? null : `${reason}.`;
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    return describeError(error);
  }
}

import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { saveToken } from '../../../token-store.js';
import { usePageAccess } from '../../../view-as.js';
import { checkToken } from '../../api/query.js';
import { ApiError } from '../../graphql/response.js';
import { describeError } from '../../state/messages.js';
import { switchUser } from '../drafts.js';

interface Props {
  /** Why the gateway has rejected the previous token. Null if no token was sent. */
  readonly rejection: string | null;
  /** True if the console can be used without a pasted token. */
  readonly isOptional: boolean;
  /** The other ways into the console. */
  readonly children: ComponentChildren;
}

/** Asks for an access token, and saves it once the gateway has accepted it. */
export function TokenForm({ rejection, isOptional, children }: Props) {
  const access = usePageAccess();
  const [text, setText] = useState('');
  const [problem, setProblem] = useState(rejection === null ? null : `${rejection}.`);
  const [isPending, setIsPending] = useState(false);

  const form = useRef<HTMLFormElement>(null);
  const focusInput = () => form.current?.querySelector('input')?.focus();
  useLayoutEffect(focusInput, []);

  function showProblem(message: string): void {
    setProblem(message);
    setIsPending(false);
    focusInput();
  }

  async function submit(): Promise<void> {
    setIsPending(true);
    const token = parseToken(text);
    if (token === null) return showProblem('Invalid token.');

    const tokenProblem = await findTokenProblem(token);
    if (tokenProblem !== null) return showProblem(tokenProblem);

    switchUser(token);
    saveToken(token);
  }

  return (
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
        {rejection !== null && ' With a token of the same user, you continue where you were.'}
      </p>
      {access?.hasViewAs === true && (
        <p class="muted">
          To get one, run <code>npx employee-gateway token --sub ann</code> in your project.
        </p>
      )}
      <TokenField text={text} problem={problem} onInput={setText} />
      <button type="submit" class="primary" aria-disabled={isPending}>
        Use token
      </button>{' '}
      {children}
    </form>
  );
}

interface TokenFieldProps {
  readonly text: string;
  readonly problem: string | null;
  readonly onInput: (text: string) => void;
}

function TokenField({ text, problem, onInput }: TokenFieldProps) {
  return (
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
        onInput={({ currentTarget }) => onInput(currentTarget.value)}
      />
      {problem !== null && (
        <p class="field-problem" id="token-problem" role="alert">
          {problem}
        </p>
      )}
    </div>
  );
}

/** The characters that a bearer token can contain. */
const tokenPattern = /^[\w.~+/=-]+$/;

/** Extracts the token from `<token>` or `Bearer <token>`. Returns null if the text cannot be a token. */
function parseToken(text: string): string | null {
  const token = text.trim().replace(/^Bearer\s+/i, '');
  return tokenPattern.test(token) ? token : null;
}

/** Asks the gateway to check a token. Resolves to a message for the user, or to null if the token is valid. */
async function findTokenProblem(token: string): Promise<string | null> {
  try {
    const reason = await checkToken(token);
    return reason === null ? null : `${reason}.`;
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    return describeError(error);
  }
}

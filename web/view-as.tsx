/** @jsxImportSource preact */
import { useEffect, useState } from 'preact/hooks';
import { type PageAccess, pageAccess } from './page-headers.js';
import { clearToken, saveToken, tokenState } from './token-store.js';
import {
  fetchChoices,
  fetchToken,
  LockedError,
  setUnrestrictedToken,
  type User,
  type Viewer,
  type ViewerChoices,
  viewerOf,
} from './viewer.js';

interface Props {
  /** Called when the token of the new viewer is stored. */
  readonly onChange: () => void;
}

/** Null until the gateway has responded. */
export function usePageAccess(): PageAccess | null {
  const [access, setAccess] = useState<PageAccess | null>(null);
  useEffect(() => void pageAccess().then(setAccess), []);
  return access;
}

/** The button that chooses the identity of this browser tab, and its dialog. Only under `start`. */
export function ViewAs({ onChange }: Props) {
  const access = usePageAccess();
  const [isOpen, setIsOpen] = useState(false);
  if (access?.hasViewAs !== true) return null;
  const { withoutToken } = access;
  const { token } = tokenState();
  const tokenless = withoutToken === 'refused' ? null : { kind: withoutToken };
  const viewer = token === null ? tokenless : viewerOf(token);

  async function choose(chosen: Viewer): Promise<void> {
    if (chosen.kind === withoutToken) clearToken();
    else saveToken(await fetchToken(chosen));
    setIsOpen(false);
    onChange();
  }

  return (
    <div class="view-as">
      <button type="button" class="small" onClick={() => setIsOpen(true)}>
        View as{viewer === null ? '…' : `: ${viewer.kind === 'user' ? viewer.sub : viewer.kind}`}
      </button>
      {isOpen && (
        <dialog ref={showModal} aria-labelledby="view-as-title" onClose={() => setIsOpen(false)}>
          <h2 id="view-as-title">View as</h2>
          <ViewerForm viewer={viewer} hasVisitors={withoutToken === 'visitor'} onChoose={choose} />
        </dialog>
      )}
    </div>
  );
}

const showModal = (dialog: HTMLDialogElement | null): void => dialog?.showModal();

interface FormProps {
  readonly viewer: Viewer | null;
  readonly hasVisitors: boolean;
  readonly onChoose: (viewer: Viewer) => Promise<void>;
}

function ViewerForm({ viewer, hasVisitors, onChoose }: FormProps) {
  const user = viewer?.kind === 'user' ? viewer : null;
  const [choices, setChoices] = useState<ViewerChoices>({ roles: [], permissions: [] });
  const [problem, setProblem] = useState<Error | null>(null);
  const load = () => void fetchChoices().then(setChoices, setProblem);
  useEffect(load, []);
  const choose = (chosen: Viewer) => void onChoose(chosen).catch(setProblem);

  function submitToken(token: string): void {
    setUnrestrictedToken(token.trim());
    setProblem(null);
    load();
  }

  if (problem instanceof LockedError) return <UnlockForm problem={problem} onSubmit={submitToken} />;
  return (
    <form
      onSubmit={(event) => {
        event.preventDefault();
        choose(userIn(new FormData(event.currentTarget)));
      }}
    >
      <label class="field">
        Subject
        <input name="sub" defaultValue={user?.sub ?? ''} placeholder="ann" autocomplete="off" required />
      </label>
      <Checkboxes name="roles" legend="Roles" values={choices.roles} user={user} />
      <Checkboxes name="permissions" legend="Permissions" values={choices.permissions} user={user} />
      <p class="hint">
        <code>default</code> reads and writes all spaces. It applies if nothing is checked.
      </p>
      <label class="field">
        Claims, one in each line
        <textarea
          name="claims"
          rows={3}
          defaultValue={user?.claims.join('\n') ?? ''}
          placeholder={claimExamples}
        />
      </label>
      {!hasVisitors && <p class="hint">A visitor has no permission until ANONYMOUS_PERMISSIONS is set.</p>}
      <Problem problem={problem} />
      <div class="buttons">
        <Cancel />
        <button type="button" onClick={() => choose({ kind: 'unrestricted' })}>
          Unrestricted
        </button>
        <button type="button" onClick={() => choose({ kind: 'visitor' })}>
          Visitor
        </button>
        <button type="submit" class="primary">
          This user
        </button>
      </div>
    </form>
  );
}

function UnlockForm({
  problem,
  onSubmit,
}: {
  readonly problem: Error;
  readonly onSubmit: (token: string) => void;
}) {
  const [token, setToken] = useState('');
  return (
    <form
      onSubmit={(event) => {
        event.preventDefault();
        onSubmit(token);
      }}
    >
      <p class="hint">
        Once for this tab, run <code>npx employee-gateway token --unrestricted</code> in your project.
      </p>
      <label class="field">
        Its output
        <input
          onInput={({ currentTarget }) => setToken(currentTarget.value)}
          pattern="\s*[\w.\-]+\s*"
          autocomplete="off"
          required
        />
      </label>
      <Problem problem={problem} />
      <div class="buttons">
        <Cancel />
        <button type="submit" class="primary">
          Continue
        </button>
      </div>
    </form>
  );
}

const Problem = ({ problem }: { readonly problem: Error | null }) =>
  problem?.message ? (
    <p class="problem" role="alert">
      {problem.message}.
    </p>
  ) : null;

const Cancel = () => (
  <button type="button" onClick={({ currentTarget }) => currentTarget.closest('dialog')?.close()}>
    Cancel
  </button>
);

const claimExamples = 'tenant=acme\nteams=[1, 2]';

function userIn(form: FormData): User {
  const all = (name: string) => form.getAll(name).filter((value) => typeof value === 'string');
  const claims = all('claims').flatMap((text) => text.split(/\r?\n/).filter((line) => line.trim() !== ''));
  return {
    kind: 'user',
    sub: all('sub').join().trim(),
    roles: all('roles'),
    permissions: all('permissions'),
    claims,
  };
}

interface CheckboxesProps {
  readonly name: 'roles' | 'permissions';
  readonly legend: string;
  readonly values: readonly string[];
  readonly user: User | null;
}

function Checkboxes({ name, legend, values, user }: CheckboxesProps) {
  if (values.length === 0) return null;
  return (
    <fieldset>
      <legend>{legend}</legend>
      {values.map((value) => (
        <label key={value}>
          <input type="checkbox" name={name} value={value} defaultChecked={user?.[name].includes(value)} />{' '}
          {value}
        </label>
      ))}
    </fieldset>
  );
}

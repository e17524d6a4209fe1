/** @jsxImportSource preact */
import { useEffect, useState } from 'preact/hooks';
import {
  fetchChoices,
  LockedError,
  setUnrestrictedToken,
  type User,
  type Viewer,
  type ViewerChoices,
} from './viewer.js';
import './viewer-form.css';

interface ViewerFormProps {
  /** The current viewer; null if no viewer has been chosen. */
  readonly viewer: Viewer | null;
  /** True if the gateway grants permissions to anonymous visitors. */
  readonly hasVisitors: boolean;
  readonly onChoose: (viewer: Viewer) => Promise<void>;
}

/** The form in the dialog "View as". */
export function ViewerForm({ viewer, hasVisitors, onChoose }: ViewerFormProps) {
  const user = viewer?.kind === 'user' ? viewer : null;
  const [choices, setChoices] = useState<ViewerChoices>({ roles: [], permissions: [] });
  const [problem, setProblem] = useState<Error | null>(null);

  const loadChoices = () => void fetchChoices().then(setChoices, setProblem);
  useEffect(loadChoices, []);

  const choose = (chosen: Viewer) => void onChoose(chosen).catch(setProblem);

  function unlock(token: string): void {
    setUnrestrictedToken(token.trim());
    setProblem(null);
    loadChoices();
  }

  if (problem instanceof LockedError) return <UnlockForm problem={problem} onSubmit={unlock} />;
  return (
    <form
      onSubmit={(event) => {
        event.preventDefault();
        choose(parseUser(new FormData(event.currentTarget)));
      }}
    >
      <SampleUsers choices={choices} onChoose={choose} />
      {choices.hasMoreSubjects === true && (
        <p class="hint">These are only the first users. For another user, enter the subject.</p>
      )}
      <label class="field">
        Subject
        <input name="sub" defaultValue={user?.sub ?? ''} placeholder="ann" autocomplete="off" required />
      </label>
      <Checkboxes name="roles" legend="Roles" values={choices.roles} user={user} />
      <Checkboxes name="permissions" legend="Permissions" values={choices.permissions} user={user} />
      <p class="hint">
        <code>default</code> reads and writes all spaces. It applies if nothing is checked, unless config.yaml
        has <code>access</code>.
      </p>
      <label class="field">
        Claims, one per line
        <textarea
          name="claims"
          rows={2}
          defaultValue={user?.claims.join('\n') ?? ''}
          placeholder={claimExamples}
        />
      </label>
      {!hasVisitors && <p class="hint">A visitor has no permission until config.yaml has access.visitors.</p>}
      <ProblemAlert problem={problem} />
      <div class="buttons">
        <CancelButton />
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

interface SampleUsersProps {
  readonly choices: ViewerChoices;
  readonly onChoose: (user: User) => void;
}

/** A button for each user that the rows name, and for a user of each role. */
function SampleUsers({ choices: { subjects = [], roles }, onChoose }: SampleUsersProps) {
  const samples = [
    ...subjects.map((sub) => ({ label: sub, sub, roles: [] })),
    ...roles.map((role) => ({ label: `Role ${role}`, sub: role, roles: [role] })),
  ];
  if (samples.length === 0) return null;
  return (
    <div class="sample-users" role="group" aria-label="Users to try">
      {samples.map(({ label, ...user }) => (
        <button
          key={label}
          type="button"
          onClick={() => onChoose({ kind: 'user', ...user, permissions: [], claims: [] })}
        >
          {label}
        </button>
      ))}
    </div>
  );
}

interface UnlockFormProps {
  readonly problem: Error;
  readonly onSubmit: (token: string) => void;
}

/** The characters of a JWT, with optional white space around them. */
const tokenPattern = String.raw`\s*[\w.\-]+\s*`;

/** Asks for an unrestricted token, which the gateway can demand before it signs tokens for other viewers. */
function UnlockForm({ problem, onSubmit }: UnlockFormProps) {
  const [token, setToken] = useState('');
  return (
    <form
      onSubmit={(event) => {
        event.preventDefault();
        onSubmit(token);
      }}
    >
      <p class="hint">
        Open the private link that <code>start</code> has printed. Or run{' '}
        <code>npx employee-gateway token --unrestricted</code> in your project.
      </p>
      <label class="field">
        Its output
        <input
          onInput={({ currentTarget }) => setToken(currentTarget.value)}
          pattern={tokenPattern}
          autocomplete="off"
          required
        />
      </label>
      <ProblemAlert problem={problem} />
      <div class="buttons">
        <CancelButton />
        <button type="submit" class="primary">
          Continue
        </button>
      </div>
    </form>
  );
}

/** Renders nothing for an empty message, which a `LockedError` has until the user has tried a token. */
const ProblemAlert = ({ problem }: { readonly problem: Error | null }) =>
  problem?.message ? (
    <p class="problem" role="alert">
      {problem.message}.
    </p>
  ) : null;

const CancelButton = () => (
  <button type="button" onClick={({ currentTarget }) => currentTarget.closest('dialog')?.close()}>
    Cancel
  </button>
);

const claimExamples = 'tenant=acme\nteams=[1, 2]';

function parseUser(form: FormData): User {
  const getStrings = (name: string) => form.getAll(name).filter((value) => typeof value === 'string');
  const [subject = ''] = getStrings('sub');
  const [claimsText = ''] = getStrings('claims');
  const claimLines = claimsText.split(/\r?\n/);

  return {
    kind: 'user',
    sub: subject.trim(),
    roles: getStrings('roles'),
    permissions: getStrings('permissions'),
    claims: claimLines.filter((line) => line.trim() !== ''),
  };
}

interface CheckboxesProps {
  readonly name: 'roles' | 'permissions';
  readonly legend: string;
  readonly values: readonly string[];
  /** The user whose values are checked at first; null to check nothing. */
  readonly user: User | null;
}

/** A longer list scrolls, so that the buttons of the dialog stay within reach. */
const maxUnscrolledValues = 24;

function Checkboxes({ name, legend, values, user }: CheckboxesProps) {
  if (values.length === 0) return null;
  const isLong = values.length > maxUnscrolledValues;
  return (
    <fieldset class={isLong ? 'long' : undefined}>
      <legend>
        {legend}
        {isLong && ` (scroll to see all ${values.length})`}
      </legend>
      {values.map((value) => (
        <label key={value}>
          <input type="checkbox" name={name} value={value} defaultChecked={user?.[name].includes(value)} />{' '}
          {value}
        </label>
      ))}
    </fieldset>
  );
}

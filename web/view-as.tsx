/** @jsxImportSource preact */
import { useEffect, useState } from 'preact/hooks';
import { type PageAccess, loadPageAccess } from './page-headers.js';
import { clearToken, saveToken, getTokenState } from './token-store.js';
import { fetchToken, type Viewer, decodeViewer } from './viewer.js';

/*
 * "View as" lets a developer try a local gateway under another identity, called the viewer: a user with chosen roles and claims, an
 * anonymous visitor, or unrestricted access. The gateway signs a token for the viewer, which this browser tab then uses.
 */

interface ViewAsProps {
  /** Makes the button a primary action with this text, which replaces the name of the current viewer. */
  readonly invitation?: string;
  /** Called when the token of the new viewer is stored. */
  readonly onChange: () => void;
}

/** True from the opening of a link until its dialog closes. The console can replace its header in between. */
let isRequestedByLink = false;

/** Lets the dialog open when its button is first rendered. */
export function requestViewAsDialog(): void {
  isRequestedByLink = true;
}

/** Returns how the gateway treats requests without a token, and whether it offers "View as". Null until the gateway has responded. */
export function usePageAccess(): PageAccess | null {
  const [access, setAccess] = useState<PageAccess | null>(null);
  useEffect(() => void loadPageAccess().then(setAccess), []);
  return access;
}

/** The button that chooses the viewer, and its dialog. Renders nothing unless the gateway offers "View as". */
export function ViewAs({ invitation, onChange }: ViewAsProps) {
  const access = usePageAccess();
  const [isOpen, setIsOpen] = useState(isRequestedByLink && invitation === undefined);
  // Only a gateway under `start` needs the code of the form.
  const [form, setForm] = useState<typeof import('./viewer-form.js') | null>(null);
  useEffect(() => {
    if (access?.hasViewAs === true) void import('./viewer-form.js').then(setForm);
  }, [access]);
  if (access?.hasViewAs !== true) return null;

  const { withoutToken } = access;
  const { token } = getTokenState();
  const viewerWithoutToken = withoutToken === 'refused' ? null : { kind: withoutToken };
  const viewer = token === null ? viewerWithoutToken : decodeViewer(token);

  function close(): void {
    isRequestedByLink = false;
    setIsOpen(false);
  }

  async function switchViewer(chosen: Viewer): Promise<void> {
    // No token is needed for the viewer that the gateway assumes by default.
    if (chosen.kind === withoutToken) clearToken();
    else saveToken(await fetchToken(chosen));
    close();
    onChange();
  }

  return (
    <div class="view-as">
      <button
        type="button"
        class={invitation === undefined ? 'small' : 'primary'}
        onClick={() => setIsOpen(true)}
      >
        {invitation ?? formatButtonLabel(viewer)}
      </button>
      {isOpen && form !== null && (
        <dialog ref={showModal} aria-labelledby="view-as-title" onClose={close}>
          <h2 id="view-as-title">View as</h2>
          <form.ViewerForm viewer={viewer} hasVisitors={withoutToken === 'visitor'} onChoose={switchViewer} />
        </dialog>
      )}
    </div>
  );
}

function formatButtonLabel(viewer: Viewer | null): string {
  if (viewer === null) return 'View as…';
  const name = viewer.kind === 'user' ? viewer.sub : viewer.kind;
  return `View as: ${name}`;
}

const showModal = (dialog: HTMLDialogElement | null): void => dialog?.showModal();

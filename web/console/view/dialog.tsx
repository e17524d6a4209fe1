import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import type { SpaceDescription } from '../../spaces.js';
import type { WritePayload } from '../graphql/records.js';
import type { LiveState } from '../state/live-state.js';

/** The props that the dialogs for adding, editing and removing a row have in common. */
export interface RowDialogProps {
  readonly space: SpaceDescription;
  readonly live: LiveState;
  /** Closes the dialog after a mutation was sent. */
  readonly onFinish: (message: string, written?: WritePayload) => void;
}

interface Props {
  readonly title: string;
  readonly isWide?: boolean;
  /** Called when the user presses Escape. The dialog stays open until its parent unmounts it. */
  readonly onClose: () => void;
  readonly children: ComponentChildren;
}

/** A native modal dialog: it traps the focus, closes with Escape and then restores the focus. */
export function Dialog({ title, isWide = false, onClose, children }: Props) {
  const element = useRef<HTMLDialogElement>(null);
  useLayoutEffect(() => {
    const dialog = element.current;
    dialog?.showModal();
    return () => dialog?.close();
  }, []);

  return (
    <dialog
      ref={element}
      class={isWide ? 'wide' : undefined}
      aria-labelledby="dialog-title"
      // Browsers ignore `preventDefault` for a second Escape and close the dialog, so it must be reopened.
      onClose={() => element.current?.showModal()}
      onCancel={(event) => {
        event.preventDefault();
        onClose();
      }}
    >
      <h2 id="dialog-title">{title}</h2>
      {children}
    </dialog>
  );
}

import { useState } from 'preact/hooks';
import type { SpaceDescription } from '../../spaces.js';
import type { Row } from '../api/records.js';
import type { LiveState } from '../state/live-state.js';
import { RecordDialog } from './record-dialog.js';
import { RemoveDialog } from './remove-dialog.js';
import type { ListState } from './use-record-list.js';

/** The open dialog. */
type DialogState = { readonly kind: 'add' } | { readonly kind: 'edit' | 'remove'; readonly row: Row } | null;

export type Editing = ReturnType<typeof useEditing>;

/** The open dialog, and the message about the last one. */
export function useEditing({ reload, setBookmark }: ListState) {
  const [dialog, setDialog] = useState<DialogState>(null);
  const [notice, setNotice] = useState<string | null>(null);
  const [success, setSuccess] = useState('');

  function done(message: string, written: { readonly bookmark: string }): void {
    setDialog(null);
    setNotice(null);
    setBookmark(written.bookmark);
    reload();
    setSuccess(message);
  }

  function openDialog(next: DialogState): void {
    setDialog(next);
    setSuccess('');
  }

  /** A mutation that was sent can still be applied. */
  function close(sent: 'nothing-sent' | 'still-pending'): void {
    setDialog(null);
    setNotice(sent === 'still-pending' ? 'Stopped waiting. The change may still be saved.' : null);
    if (sent === 'still-pending') reload();
  }

  return { dialog, notice, success, openDialog, done, close, clearSuccess: () => setSuccess('') };
}

export function EditingDialog(props: { editing: Editing; space: SpaceDescription; live: LiveState }) {
  const { dialog, done, close } = props.editing;
  if (dialog === null) return null;
  const shared = { space: props.space, live: props.live, onDone: done, onClose: close };
  if (dialog.kind === 'remove') return <RemoveDialog {...shared} row={dialog.row} />;
  return <RecordDialog {...shared} row={dialog.kind === 'edit' ? dialog.row : null} />;
}

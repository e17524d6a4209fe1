import { useLayoutEffect, useState } from 'preact/hooks';
import { consoleCopyType } from '../../state/copied-text.js';
import type { ConsoleListRequest } from '../../state/list-request.js';
import { Button } from '../button.js';
import { lazy } from '../lazy.js';
import { type PasteCorner, findPasteCorner } from '../table/grid-focus.js';
import { recordDialogWrite } from '../table/undo-steps.js';

const ExportDialog = lazy(async () => (await import('./export-dialog.js')).ExportDialog);
const ImportDialog = lazy(async () => (await import('./import-dialog.js')).ImportDialog);

type OpenDialog =
  | { readonly kind: 'export' }
  | {
      readonly kind: 'import';
      /** The initial text of the dialog. Null lets the user choose a file instead. */
      readonly pastedText: string | null;
      /** The table cell that had the focus during the paste, if any. */
      readonly targetCell: PasteCorner | null;
    };

/** Matches the elements that handle a paste themselves: an open dialog, or a focused text input. */
const pasteReceiverSelector = 'dialog[open], textarea:focus, input:not([type=checkbox], [type=radio]):focus';

/**
 * Returns the menu items Export, Import and Paste, and their open dialog, which must be rendered outside of the menu. `onFinish` gets the
 * outcome of a dialog.
 */
export function useFileActions(list: ConsoleListRequest, onFinish: (message: string) => void) {
  const [dialog, setDialog] = useState<OpenDialog | null>(null);
  // The last pasted text if it was copied from this console, and otherwise empty. The import knows the number format of such a text.
  const [textFromConsole, setTextFromConsole] = useState('');
  const canImport = list.space.can.add;

  /** Opens the import dialog when the user pastes text outside of inputs and dialogs. */
  function handlePaste(event: ClipboardEvent): void {
    const consoleText = event.clipboardData?.getData(consoleCopyType) ?? '';
    const plainText = event.clipboardData?.getData('text/plain') ?? '';
    const pastedText = consoleText || plainText;
    // This is recorded for every paste, because the user can also paste into the open import dialog.
    setTextFromConsole(consoleText);

    const hasOtherReceiver = document.querySelector(pasteReceiverSelector) !== null;
    if (hasOtherReceiver || pastedText.trim() === '') return;

    event.preventDefault();
    setDialog({ kind: 'import', pastedText, targetCell: findPasteCorner() });
  }

  useLayoutEffect(() => {
    if (!canImport) return undefined;
    document.addEventListener('paste', handlePaste);
    return () => document.removeEventListener('paste', handlePaste);
  }, [canImport]);

  const openFileImport = () => setDialog({ kind: 'import', pastedText: null, targetCell: null });
  const openTextImport = () => setDialog({ kind: 'import', pastedText: '', targetCell: null });

  function closeDialog(message?: string): void {
    setDialog(null);
    if (message !== undefined && dialog?.kind === 'import') recordDialogWrite(list.space);
    if (message !== undefined) onFinish(message);
  }

  const menuItems = (
    <>
      <Button kind="menu-item" onPress={() => setDialog({ kind: 'export' })}>
        Export
      </Button>
      {canImport && (
        <Button kind="menu-item" onPress={openFileImport}>
          Import
        </Button>
      )}
      {canImport && (
        <Button kind="menu-item" onPress={openTextImport}>
          Paste
        </Button>
      )}
    </>
  );
  const openDialog = (
    <>
      {dialog?.kind === 'export' && <ExportDialog {...list} onClose={closeDialog} />}
      {dialog?.kind === 'import' && (
        <ImportDialog
          {...list}
          pastedText={dialog.pastedText}
          targetCell={dialog.targetCell}
          textFromConsole={textFromConsole}
          onClose={closeDialog}
        />
      )}
    </>
  );
  return { menuItems, dialog: openDialog };
}

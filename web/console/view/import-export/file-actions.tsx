import { useLayoutEffect, useState } from 'preact/hooks';
import { ownCopyType } from '../../state/copied-text.js';
import type { ListRequest } from '../../state/list-request.js';
import { Button } from '../button.js';
import { lazy } from '../lazy.js';
import { type Corner, focusedCorner } from '../table/grid-focus.js';

const ExportDialog = lazy(async () => (await import('./export-dialog.js')).ExportDialog);
const ImportDialog = lazy(async () => (await import('./import-dialog.js')).ImportDialog);

interface Props extends ListRequest {
  /** Shows a status, and reads the list again. */
  readonly onFinish: (message: string) => void;
}

/** Export, import and paste, for the list that the user looks at. */
export const FileActions = (props: Props) =>
  props.address.row === '' ? <Actions key={props.space.many} {...props} /> : null;

function Actions({ onFinish, ...list }: Props) {
  const [open, setOpen] = useState<'export' | { pasted: string | null; corner?: Corner | null } | null>(null);
  const [ownCopy, setOwnCopy] = useState('');
  const canImport = list.space.can.add;
  useLayoutEffect(() => {
    if (!canImport) return undefined;
    function paste(event: ClipboardEvent): void {
      const own = event.clipboardData?.getData(ownCopyType) ?? '';
      const pasted = own || (event.clipboardData?.getData('text/plain') ?? '');
      setOwnCopy(own);
      const isTaken = document.querySelector(
        'dialog[open], textarea:focus, input:not([type=checkbox], [type=radio]):focus',
      );
      if (isTaken !== null || pasted.trim() === '') return;
      event.preventDefault();
      setOpen({ pasted, corner: focusedCorner() });
    }
    document.addEventListener('paste', paste);
    return () => document.removeEventListener('paste', paste);
  }, [canImport]);
  function onClose(message?: string): void {
    setOpen(null);
    if (message !== undefined) onFinish(message);
  }
  return (
    <>
      <Button onPress={() => setOpen('export')}>Export</Button>
      {canImport && <Button onPress={() => setOpen({ pasted: null })}>Import</Button>}
      {canImport && <Button onPress={() => setOpen({ pasted: '' })}>Paste</Button>}
      {open === 'export' && <ExportDialog {...list} onClose={onClose} />}
      {open !== null && open !== 'export' && (
        <ImportDialog {...list} {...open} ownCopy={ownCopy} onClose={onClose} />
      )}
    </>
  );
}

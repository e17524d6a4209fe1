import { useState } from 'preact/hooks';
import type { LiveState } from '../../state/live-state.js';
import { Button } from '../button.js';
import { lazy } from '../lazy.js';
import type { Grid } from './grid.js';
import { recordDialogWrite } from './undo-steps.js';

const SetFieldDialog = lazy(async () => (await import('./set-field-dialog.js')).SetFieldDialog);

interface Props extends Pick<Grid, 'space' | 'selection'> {
  readonly live: LiveState;
  /** Shows the outcome of an action. */
  readonly setStatus: (message: string) => void;
  readonly onReload: () => void;
}

/** The buttons that act on all checked rows of the table: set a field, or remove the rows. */
export function SelectionActions({ space, selection, live, setStatus, onReload }: Props) {
  const { rows } = selection;
  const [isDialogOpen, setIsDialogOpen] = useState(false);

  // The first field is split off because the dialog takes a non-empty list.
  const [firstField, ...otherFields] = space.fields.filter((field) => field.can.update);
  const canUpdate = firstField !== undefined;

  function openDialog(): void {
    setStatus('');
    setIsDialogOpen(true);
  }

  function finishDialog(message: string): void {
    setIsDialogOpen(false);
    recordDialogWrite(space);
    setStatus(message);
    onReload();
  }

  return (
    <>
      {rows.length > 0 && canUpdate && (
        <Button kind="small" onPress={openDialog}>
          Set a field for {rows.length}
        </Button>
      )}
      {rows.length > 0 && space.can.removeMany && (
        <Button kind="small danger" onPress={() => selection.setRowsToRemove(rows)}>
          Remove {rows.length} selected
        </Button>
      )}
      {isDialogOpen && canUpdate && (
        <SetFieldDialog
          space={space}
          selectedRows={rows}
          fields={[firstField, ...otherFields]}
          live={live}
          onCancel={() => setIsDialogOpen(false)}
          onFinish={finishDialog}
        />
      )}
    </>
  );
}

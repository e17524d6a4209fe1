import { useState } from 'preact/hooks';
import type { LiveState } from '../../state/live-state.js';
import { Button } from '../button.js';
import { lazy } from '../lazy.js';
import type { Grid } from './grid.js';

const SetFieldDialog = lazy(async () => (await import('./set-field-dialog.js')).SetFieldDialog);

interface Props extends Pick<Grid, 'space' | 'selection'> {
  readonly live: LiveState;
  readonly onReload: () => void;
}

/** What can be done with the checked rows. */
export function SelectionActions({ space, selection, live, onReload }: Props) {
  const { rows } = selection;
  const [isSetting, setIsSetting] = useState(false);
  const [status, setStatus] = useState('');
  const [first, ...others] = space.fields.filter(({ can }) => can.update);
  function open(): void {
    setStatus('');
    setIsSetting(true);
  }
  return (
    <>
      {rows.length > 0 && first !== undefined && (
        <Button kind="small" onPress={open}>
          Set a field for {rows.length}
        </Button>
      )}
      {rows.length > 0 && space.can.removeMany && (
        <Button kind="small danger" onPress={() => selection.setRemoving(rows)}>
          Remove {rows.length} selected
        </Button>
      )}
      <span role="status">{status}</span>
      {isSetting && first !== undefined && (
        <SetFieldDialog
          space={space}
          selected={rows}
          fields={[first, ...others]}
          live={live}
          onCancel={() => setIsSetting(false)}
          onFinish={(message) => {
            setIsSetting(false);
            setStatus(message);
            onReload();
          }}
        />
      )}
    </>
  );
}

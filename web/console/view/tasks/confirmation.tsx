import type { TaskCommand } from '../../../../src/tasks/admin/model.js';
import { Button } from '../button.js';
import { Dialog } from '../dialog.js';

/** A command that waits for the user's consent. */
export interface TaskQuestion {
  readonly command: TaskCommand;
  /** What the command concerns, such as `3 failed tasks`. */
  readonly subject: string;
}

interface Props extends TaskQuestion {
  readonly onConfirm: () => void;
  readonly onClose: () => void;
}

const wordings = {
  resume: {
    verb: 'Resume',
    effect:
      'Due tasks run at once, and expired rows are removed. If this is a copy of the data, its tasks can reach real customers.',
  },
  retry: { verb: 'Retry', effect: 'They run at once, and can repeat their effects on other services.' },
  cancel: {
    verb: 'Cancel',
    effect:
      'A canceled task is deleted, and never runs. A running task cannot write its rows, but can still reach other services.',
  },
};

export function TaskConfirmation({ command, subject, onConfirm, onClose }: Props) {
  const { verb, effect } = wordings[command.action];
  return (
    <Dialog title={`${verb} ${subject}?`} onClose={onClose}>
      <p>{effect}</p>
      <div class="buttons">
        <Button onPress={onClose}>Back</Button>
        <Button kind={command.action === 'cancel' ? 'primary danger' : 'primary'} onPress={onConfirm}>
          Yes, {verb.toLowerCase()}
        </Button>
      </div>
    </Dialog>
  );
}

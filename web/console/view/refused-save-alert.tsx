import { render } from 'preact';
import { watchRefusedSave } from '../../refused-save.js';
import '../style/refused-save.css';

/** Shows above each view of the console why `start` has refused a saved file. */
export function showRefusedSaves(): void {
  const container = document.createElement('div');
  document.body.prepend(container);
  void watchRefusedSave((text) => {
    const alert = (
      <p class="problem refused-save" role="alert" tabIndex={0}>
        {text}
      </p>
    );
    render(text === null ? null : alert, container);
  });
}

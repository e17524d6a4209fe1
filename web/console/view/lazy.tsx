import type { ComponentType } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';
import { Button } from './button.js';

/** A component whose code is loaded when it is first shown. */
export function lazy<Props extends object>(load: () => Promise<ComponentType<Props>>): ComponentType<Props> {
  let Loaded: ComponentType<Props> | null = null;
  async function loadComponent(): Promise<void> {
    Loaded = await load();
  }
  return (props) => {
    const [state, setState] = useState<'failed' | 'loaded' | 'loading'>('loading');
    // A later effect could find the code loaded by another instance, and would leave this one empty.
    useLayoutEffect(() => {
      if (Loaded === null)
        loadComponent().then(
          () => setState('loaded'),
          () => setState('failed'),
        );
    }, []);
    if (Loaded !== null) return <Loaded {...props} />;
    // A browser does not ask again for a module that has failed.
    return state === 'failed' ? (
      <p class="problem" role="alert">
        This part of the console could not be loaded.{' '}
        <Button onPress={() => location.reload()}>Reload</Button>
      </p>
    ) : null;
  };
}

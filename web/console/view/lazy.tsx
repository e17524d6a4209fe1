import type { ComponentType } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';
import { Button } from './button.js';

/** Returns a component that loads its code when it is first shown, and renders nothing until then. */
export function lazy<Props extends object>(load: () => Promise<ComponentType<Props>>): ComponentType<Props> {
  /** The real component, shared by all instances. Null until its code has arrived. */
  let LoadedComponent: ComponentType<Props> | null = null;

  async function loadComponent(): Promise<void> {
    LoadedComponent = await load();
  }

  return function LazyComponent(props) {
    const [state, setState] = useState<'failed' | 'loaded' | 'loading'>('loading');

    // With `useEffect`, another instance could finish the load between the render and the effect.
    // The effect would then set no state, and this instance would stay empty.
    useLayoutEffect(() => {
      if (LoadedComponent !== null) return;
      loadComponent().then(
        () => setState('loaded'),
        () => setState('failed'),
      );
    }, []);

    if (LoadedComponent !== null) return <LoadedComponent {...props} />;
    return state === 'failed' ? <LoadFailure /> : null;
  };
}

/** Offers a reload and not a retry, because browsers remember that the import of a module has failed. */
function LoadFailure() {
  return (
    <p class="problem" role="alert">
      This part of the console could not be loaded. <Button onPress={() => location.reload()}>Reload</Button>
    </p>
  );
}

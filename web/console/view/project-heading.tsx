import { useEffect, useState } from 'preact/hooks';
import { loadProjectName } from '../../page-headers.js';

/** Shows the name of the project as the main heading. Also sets the title of the browser tab to `status` and that name. */
export function ProjectHeading({ status }: { readonly status: string | null }) {
  const [name, setName] = useState('Console');
  useEffect(() => void loadProjectName().then(setName), []);
  useEffect(() => {
    document.title = status === null ? name : `${status} · ${name}`;
  }, [status, name]);
  return <h1>{name}</h1>;
}

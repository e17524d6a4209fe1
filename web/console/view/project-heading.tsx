import { useEffect, useState } from 'preact/hooks';
import { projectName } from '../../page-headers.js';

/** The name of the project, as the heading of the page and, after `status`, as its title. */
export function ProjectHeading({ status }: { readonly status: string }) {
  const [name, setName] = useState('Console');
  useEffect(() => void projectName().then(setName), []);
  useEffect(() => {
    document.title = `${status} · ${name}`;
  }, [status, name]);
  return <h1>{name}</h1>;
}

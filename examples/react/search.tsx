import { type ComponentType, useEffect, useState } from 'react';

export const filterFor = (text: string) =>
  text === '' ? {} : { or: [{ name: { contains: text } }, { position: { contains: text } }] };

/** The filter follows the text after a pause. That suits a list, but a button must use the present text. */
export function Search({ results: Results }: { results: ComponentType<{ filter: object }> }) {
  const [text, setText] = useState('');
  const [filter, setFilter] = useState({});
  useEffect(() => {
    const timer = setTimeout(() => setFilter(filterFor(text.trim())), 200); // One request per pause.
    return () => clearTimeout(timer);
  }, [text]);

  return (
    <>
      <label>
        Search <input type="search" value={text} onChange={(event) => setText(event.target.value)} />
      </label>
      <Results filter={filter} />
    </>
  );
}

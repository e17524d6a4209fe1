type Change = { cursor: string; id: string; employee: { name: string } | null };

const query = `subscription ($after: String) {
  change: employeeChanged(after: $after) { cursor id employee { name } } }`;

/** Reports each change after a cursor once, until the returned function is called or the subscription fails. */
export function followChanges(
  url: string,
  after: string,
  { onChange, onErrors }: { onChange: (change: Change) => void; onErrors: (errors: unknown[]) => void },
): () => void {
  let source: EventSource;
  let timer: ReturnType<typeof setTimeout> | undefined;
  function stop(): void {
    source.close();
    clearTimeout(timer);
  }
  function open(): void {
    const parameters = new URLSearchParams({ query, variables: JSON.stringify({ after }) });
    source = new EventSource(`${url}/stream?${parameters.toString()}`);
    source.addEventListener('next', (event) => {
      const { data, errors } = JSON.parse(Object(event).data);
      if (data == null) return onErrors(errors); // After CURSOR_EXPIRED, load the list again.
      after = data.change.cursor;
      onChange(data.change);
    });
    source.addEventListener('complete', stop);
    source.addEventListener('error', () => {
      stop(); // The browser would reconnect with the first cursor.
      timer = setTimeout(open, 1_000 + 1_000 * Math.random());
    });
  }
  open();
  return stop;
}

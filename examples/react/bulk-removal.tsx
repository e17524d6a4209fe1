// The gateway needs examples/operations/remove-selection.ts.
import { gql, type TypedDocumentNode } from '@apollo/client';
import { useApolloClient, useMutation, useQuery } from '@apollo/client/react';
import { useState } from 'react';
import { filterFor } from './search.js';

type State = 'WAITING' | 'RUNNING' | 'FINISHED' | 'CANCELED' | 'FAILED' | 'EXPIRED';
type Task = { state: State; total: number | null; done: number; failed: number };

const countMatches: TypedDocumentNode<{ matches: { totalCount: number } }> =
  gql(`query ($filter: EmployeeFilter) {
  matches: employees(filter: $filter) { totalCount } }`);
const start: TypedDocumentNode<{ id: string | null }> = gql(`mutation ($filter: EmployeeFilter!) {
  id: removeSelection(filter: $filter) }`);
const follow: TypedDocumentNode<{ task: Task | null }> = gql(`query ($id: ID!) @live {
  task: backgroundTask(id: $id) { state total done failed } }`);
const stop = gql('mutation ($id: ID!) { cancelBackgroundTask(input: { id: $id }) { __typename } }');

const headings: Record<State, string> = {
  WAITING: 'Waiting',
  RUNNING: 'Removing',
  FINISHED: 'Finished',
  CANCELED: 'Canceled',
  FAILED: 'Stopped by an error',
  EXPIRED: 'Not finished in time',
};
const format = (count: number) => count.toLocaleString('en');

function describe({ state, total, done, failed }: Task): string {
  if (total === null) return headings[state];
  const parts = [`${headings[state]}: ${format(done)} of ${format(total)} removed`];
  if (failed > 0) parts.push(`${format(failed)} kept, because you may not remove them or an error occurred`);
  if (state === 'FINISHED' && done + failed < total)
    parts.push('the others were gone, or no longer accessible');
  return parts.join('; ');
}

function Progress({ id }: { id: string }) {
  const { data, error } = useQuery(follow, { variables: { id } });
  const [cancel, canceling] = useMutation(stop, { variables: { id }, errorPolicy: 'all' });
  const task = data?.task;
  if (!task) return <p role="alert">{error?.message}</p>;

  const isActive = task.state === 'WAITING' || task.state === 'RUNNING';
  const share = task.total ? (task.done + task.failed) / task.total : undefined; // Undefined is indeterminate.
  return (
    <>
      {isActive && (
        <p>
          <progress aria-label="Removal" value={share} />{' '}
          <button onClick={() => void cancel()}>Cancel</button>
        </p>
      )}
      <p role="status">{describe(task)}</p>
      <p role="alert">{canceling.error?.message}</p>
    </>
  );
}

function formatQuestion(count: number, text: string): string {
  if (count === 1)
    return text === '' ? 'Remove the only employee?' : `Remove 1 employee that matches "${text}"?`;
  return text === ''
    ? `Remove all ${format(count)} employees?`
    : `Remove ${format(count)} employees that match "${text}"?`;
}

export function BulkRemoval() {
  const client = useApolloClient();
  const [text, setText] = useState('');
  const [isBusy, setIsBusy] = useState(false);
  const [problem, setProblem] = useState('');
  const [taskId, setTaskId] = useState<string | null>(null);

  // The count, the question and the removal have one filter: that of the text at the click.
  async function removeMatches(search: string) {
    const variables = { filter: filterFor(search) };
    const counted = await client.query({ query: countMatches, variables, fetchPolicy: 'no-cache' });
    const count = counted.data?.matches.totalCount ?? 0;
    if (count === 0)
      return setProblem(search === '' ? 'There are no employees' : `No employee matches "${search}"`);
    if (!confirm(formatQuestion(count, search))) return;
    const started = await client.mutate({ mutation: start, variables });
    setTaskId(started.data?.id ?? null);
  }

  function handleClick() {
    if (isBusy) return; // `disabled` would take the focus away from the button.
    setIsBusy(true);
    setProblem('');
    void removeMatches(text.trim())
      .catch((error: Error) => setProblem(error.message))
      .finally(() => setIsBusy(false));
  }

  return (
    <>
      <label>
        Search <input type="search" value={text} onChange={(event) => setText(event.target.value)} />
      </label>
      <button aria-disabled={isBusy} onClick={handleClick}>
        Remove all matches
      </button>
      <p role="alert">{problem}</p>
      {taskId !== null && <Progress key={taskId} id={taskId} />}
    </>
  );
}

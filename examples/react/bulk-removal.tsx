// The gateway needs examples/operations/remove-selection.ts.
import { gql, type TypedDocumentNode } from '@apollo/client';
import { useMutation, useQuery } from '@apollo/client/react';

type State = 'WAITING' | 'RUNNING' | 'FINISHED' | 'CANCELED' | 'FAILED' | 'EXPIRED';
type Task = { state: State; total: number | null; done: number; failed: number };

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

export function BulkRemoval({ filter }: { filter: object }) {
  const [remove, { data, error, loading }] = useMutation(start, {
    variables: { filter },
    errorPolicy: 'all',
  });
  return (
    <>
      <button disabled={loading} onClick={() => confirm('Remove all matching employees?') && void remove()}>
        Remove all matches
      </button>
      <p role="alert">{error?.message}</p>
      {data?.id && <Progress key={data.id} id={data.id} />}
    </>
  );
}

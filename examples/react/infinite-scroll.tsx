import { gql, NetworkStatus, type TypedDocumentNode } from '@apollo/client';
import { useQuery } from '@apollo/client/react';
import { useState } from 'react';

export type Row = { __typename: 'Employee'; id: string; name: string };
type Page = { edges: { node: Row }[]; pageInfo: { hasNextPage: boolean; endCursor: string | null } };

export const newest: TypedDocumentNode<{ page: Page }> =
  gql(`query ($filter: EmployeeFilter, $after: String) {
  page: employees(first: 50, after: $after, filter: $filter, orderBy: { field: ID, direction: DESC }) {
    edges { node { id name } } pageInfo { hasNextPage endCursor } } }`);

export function InfiniteList({ filter }: { filter: object }) {
  const result = useQuery(newest, { variables: { filter }, fetchPolicy: 'cache-and-network' });
  // The old rows stay while a new filter loads, but not after a change of user.
  const isNewFilter = result.networkStatus === NetworkStatus.setVariables;
  const page = (result.data ?? (isNewFilter ? result.previousData : null))?.page;
  const [failure, setFailure] = useState<Error>(); // `fetchMore` does not set `result.error`.

  function loadWhenVisible(end: HTMLDivElement) {
    const variables = { after: page?.pageInfo.endCursor };
    const observer = new IntersectionObserver((entries) => {
      if (entries.some((entry) => entry.isIntersecting)) result.fetchMore({ variables }).catch(setFailure);
    });
    observer.observe(end);
    return () => observer.disconnect();
  }

  if (result.error) return <p role="alert">{result.error.message}</p>;
  return (
    <>
      <ul aria-busy={result.loading}>
        {page?.edges.map(({ node }) => (
          <li key={node.id}>{node.name}</li>
        ))}
      </ul>
      {failure && <button onClick={() => setFailure(undefined)}>Retry: {failure.message}</button>}
      {page?.pageInfo.hasNextPage && !result.loading && !failure && <div ref={loadWhenVisible}>Loading…</div>}
    </>
  );
}

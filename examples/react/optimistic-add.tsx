import { type ApolloCache, gql, type TypedDocumentNode } from '@apollo/client';
import { useMutation } from '@apollo/client/react';
import { createIdempotencyKey } from 'employee-gateway/client';
import { useState } from 'react';
import { newest, type Row } from './infinite-scroll.js';

const mutation: TypedDocumentNode<{ added: { employee: Row } | null }> = gql(`mutation ($name: String!) {
  added: addEmployee(input: { name: $name, position: "Intern", salary: 0 }) { employee { id name } } }`);

function prepend(cache: ApolloCache, node: Row) {
  cache.updateQuery({ query: newest, variables: { filter: {} } }, (old) => {
    if (old === null || old.page.edges.some((edge) => edge.node.id === node.id)) return undefined;
    return { page: { ...old.page, edges: [{ node }, ...old.page.edges] } };
  });
}

export function QuickAdd() {
  const [name, setName] = useState('');
  const [add, { error }] = useMutation(mutation, {
    variables: { name },
    errorPolicy: 'all',
    optimisticResponse: (): { added: { employee: Row } } => ({
      added: { employee: { __typename: 'Employee', id: createIdempotencyKey(), name } },
    }),
    // Runs with the temporary row, then with the stored one. Apollo undoes the first, also after an error.
    update: (cache, { data }) => data?.added && prepend(cache, data.added.employee),
  });

  return (
    <form action={() => void add()}>
      <input aria-label="Name" value={name} onChange={(event) => setName(event.target.value)} />
      <button>Add intern</button>
      <p role="alert">{error?.message}</p>
    </form>
  );
}

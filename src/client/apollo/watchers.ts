import type { ObservableQuery } from '@apollo/client';
import { canonicalStringify, print } from '@apollo/client/utilities';
import { type DocumentNode, visit } from 'graphql';

/** Fetches a watched query again. The watcher itself reports a failure. */
export const refetch = (watcher: ObservableQuery): void => void watcher.refetch().catch(() => {});

/** Equal for a watched query and for its operation, from which Apollo has removed its own directives. */
export function identify(query: DocumentNode, variables: object): string {
  const sent = visit(query, {
    Field: ({ directives }) => (directives?.some(({ name }) => name.value === 'client') ? null : undefined),
    Directive: ({ name }) => (['skip', 'include', 'live'].includes(name.value) ? undefined : null),
  });
  return print(sent) + canonicalStringify(variables);
}

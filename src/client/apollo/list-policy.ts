import type { FieldPolicy } from '@apollo/client';
import { relayStylePagination } from '@apollo/client/utilities';
import { Kind } from 'graphql';

const cursorArguments = new Set(['first', 'after', 'last', 'before']);

/** The field policy of a list. `fetchMore` joins the pages that select `edges`; any other page has a cache entry of its own. */
export const listPolicy: FieldPolicy = relayStylePagination((args, { field }) => {
  const selections = field?.selectionSet?.selections ?? [];
  const hasEdges = selections.some((each) => each.kind === Kind.FIELD && each.name.value === 'edges');
  const isJoined = hasEdges && args?.['offset'] == null;
  const names = Object.keys(args ?? {}).toSorted();
  return isJoined ? names.filter((name) => !cursorArguments.has(name)) : names;
});

import { defaultDataIdFromObject, DocumentTransform, type InMemoryCacheConfig } from '@apollo/client';
import { isSubscriptionOperation } from '@apollo/client/utilities';
import { type FieldNode, Kind, visit } from 'graphql';

/*
 * `previous` of a change has the type and the id of the current row, so the cache would overwrite the new values with the old
 * ones. `documentTransform` marks it, and `dataIdFromObject` keeps marked rows apart.
 */

const marker: FieldNode = {
  kind: Kind.FIELD,
  alias: { kind: Kind.NAME, value: 'isPrevious' },
  name: { kind: Kind.NAME, value: '__typename' },
};

/** For `ApolloClient`. */
export const documentTransform = new DocumentTransform((document) => {
  if (!isSubscriptionOperation(document)) return document;
  return visit(document, {
    Field: ({ selectionSet, ...field }) =>
      field.name.value === 'previous' && selectionSet !== undefined
        ? { ...field, selectionSet: { ...selectionSet, selections: [...selectionSet.selections, marker] } }
        : undefined,
  });
});

/** For `InMemoryCache`. */
export const dataIdFromObject: NonNullable<InMemoryCacheConfig['dataIdFromObject']> = (object, context) =>
  'isPrevious' in object ? false : defaultDataIdFromObject(object, context);

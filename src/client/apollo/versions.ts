import {
  defaultDataIdFromObject,
  DocumentTransform,
  type InMemoryCacheConfig,
  type TypePolicies,
  type TypePolicy,
} from '@apollo/client';
import { isSubscriptionOperation } from '@apollo/client/utilities';
import { type DocumentNode, type FieldNode, Kind, type SelectionSetNode, visit } from 'graphql';

/*
 * A former version of a row has the type and the id of the current row, and all history entries of a row have one id. A normalized
 * cache would store them as one object. So they get no id in the cache, and are stored inside their parents.
 *
 * Names alone do not identify them, because a space or a relation can have any name. Their place in the document does.
 */

type IdentifyObject = NonNullable<InMemoryCacheConfig['dataIdFromObject']>;

/** The gateway appends `_` to a generated name that is taken. */
const historyQuery = /History_*$/;
const historyEntryType = /HistoryEntry_*$/;
const liveSubscription = /^live_*$/;

const notedDocuments = new WeakSet<DocumentNode>();
const selectionsOfEntries = new WeakSet<SelectionSetNode>();
const selectionsOfVersions = new WeakSet<SelectionSetNode>();

/** Finds the versions and the history entries that a document selects. Must be called before the cache writes its result. */
export function noteVersions(document: DocumentNode): void {
  if (notedDocuments.has(document)) return;
  notedDocuments.add(document);

  const operations = document.definitions.filter((each) => each.kind === Kind.OPERATION_DEFINITION);
  const select = (parents: readonly SelectionSetNode[], isWanted: (name: string) => boolean) =>
    parents
      .flatMap((parent) => listFields(parent, document))
      .filter(({ name }) => isWanted(name.value))
      .flatMap(({ selectionSet }) => selectionSet ?? []);

  const roots = operations.map(({ selectionSet }) => selectionSet);
  const histories = select(roots, (name) => historyQuery.test(name));
  const entries = select(histories, (name) => name === 'nodes');
  const changes = isSubscriptionOperation(document)
    ? select(roots, (name) => !liveSubscription.test(name))
    : [];
  const versions = [
    ...select(entries, (name) => name === 'before' || name === 'after'),
    ...select(changes, (name) => name === 'previous'),
  ];
  for (const selection of entries) selectionsOfEntries.add(selection);
  for (const selection of versions) selectionsOfVersions.add(selection);
}

/** Lists the fields of a selection set, with those of its fragments. */
function listFields({ selections }: SelectionSetNode, document: DocumentNode): FieldNode[] {
  return selections.flatMap((selection) => {
    if (selection.kind === Kind.FIELD) return [selection];
    if (selection.kind === Kind.INLINE_FRAGMENT) return listFields(selection.selectionSet, document);

    const fragments = document.definitions.filter((each) => each.kind === Kind.FRAGMENT_DEFINITION);
    const fragment = fragments.find(({ name }) => name.value === selection.name.value);
    return fragment === undefined ? [] : listFields(fragment.selectionSet, document);
  });
}

function isVersionOrEntry({ selectionSet, typename = '' }: Parameters<IdentifyObject>[1]): boolean {
  if (selectionSet === undefined) return false;
  // A custom query with a name like `orderHistory` can have current rows as its `nodes`.
  const isEntry = selectionsOfEntries.has(selectionSet) && historyEntryType.test(typename);
  return isEntry || selectionsOfVersions.has(selectionSet);
}

/** For `InMemoryCache`. */
export const dataIdFromObject: IdentifyObject = (object, context) =>
  isVersionOrEntry(context) ? false : defaultDataIdFromObject(object, context);

/** Returns type policies whose `keyFields`, which take precedence over `dataIdFromObject`, give no id to a version either. */
export function exemptVersions(typePolicies: TypePolicies): TypePolicies {
  const entries = Object.entries(typePolicies).map(
    ([type, policy]) => [type, exemptFromKeyFields(policy)] as const,
  );
  return Object.fromEntries(entries);
}

function exemptFromKeyFields(policy: TypePolicy): TypePolicy {
  const { keyFields } = policy;
  if (keyFields === undefined || keyFields === false) return policy;
  const identify: IdentifyObject = (object, context) => {
    if (isVersionOrEntry(context)) return false;
    return typeof keyFields === 'function' ? keyFields(object, context) : keyFields;
  };
  return { ...policy, keyFields: identify };
}

const marker: FieldNode = {
  kind: Kind.FIELD,
  alias: { kind: Kind.NAME, value: 'isPrevious' },
  name: { kind: Kind.NAME, value: '__typename' },
};

/** For `ApolloClient`. The cache does not need the marker, but applications have it in their lists of trusted documents. */
export const documentTransform = new DocumentTransform((document) => {
  if (!isSubscriptionOperation(document)) return document;
  return visit(document, {
    Field: ({ selectionSet, ...field }) =>
      field.name.value === 'previous' && selectionSet !== undefined
        ? { ...field, selectionSet: { ...selectionSet, selections: [...selectionSet.selections, marker] } }
        : undefined,
  });
});

import {
  defaultDataIdFromObject,
  DocumentTransform,
  type InMemoryCacheConfig,
  type TypePolicies,
  type TypePolicy,
} from '@apollo/client';
import { isSubscriptionOperation } from '@apollo/client/utilities';
import { type DocumentNode, type FieldNode, Kind, type SelectionSetNode, visit } from 'graphql';
import { isObject } from '../json.js';

/*
 * All versions and history entries of a row have its id, and `previous` in a change also has its type. A normalized
 * cache would store them as one object. So they get no id in the cache, and are stored inside their parents.
 *
 * Names alone do not identify them, because a space or a relation can have any name. Their place in the document does,
 * together with the types of the result.
 */

type IdentifyObject = NonNullable<InMemoryCacheConfig['dataIdFromObject']>;

/** The gateway appends `_` to a generated name that is taken. */
const historyQueryOrType = /History_*$/;
const historyEntryType = /HistoryEntry_*$/;
const liveSubscription = /^live_*$/;

const selectionsOfEntries = new WeakSet<SelectionSetNode>();
const selectionsOfVersions = new WeakSet<SelectionSetNode>();

/** Finds the versions and the history entries that a document selects. Must be called before the cache writes the result. */
export function noteVersions(document: DocumentNode, result: unknown): void {
  const select = (parents: readonly FieldNode[], names: readonly string[]) =>
    listSelectionSets(parents)
      .flatMap((parent) => listFields(parent, document))
      .filter(({ name }) => names.includes(name.value));

  const roots = document.definitions
    .filter((each) => each.kind === Kind.OPERATION_DEFINITION)
    .flatMap(({ selectionSet }) => listFields(selectionSet, document));
  const entries = roots
    .filter(({ name }) => historyQueryOrType.test(name.value))
    .flatMap((root) =>
      select([root], ['nodes']).filter((nodes) => hasEntries(readField(result, root), nodes)),
    );
  const changes = isSubscriptionOperation(document)
    ? roots.filter(({ name }) => !liveSubscription.test(name.value))
    : [];
  const versions = [...select(entries, ['before', 'after']), ...select(changes, ['previous'])];

  for (const selection of listSelectionSets(entries)) selectionsOfEntries.add(selection);
  for (const selection of listSelectionSets(versions)) selectionsOfVersions.add(selection);
}

/** False for the list of a space with a name like `price_history`, and for a custom query that has current rows as its `nodes`. */
function hasEntries(page: unknown, nodesField: FieldNode): boolean {
  const nodes = readField(page, nodesField);
  return hasType(page, historyQueryOrType) && Array.isArray(nodes) && hasType(nodes[0], historyEntryType);
}

function readField(parent: unknown, { alias, name }: FieldNode): unknown {
  return isObject(parent) ? parent[(alias ?? name).value] : undefined;
}

function hasType(value: unknown, pattern: RegExp): boolean {
  return isObject(value) && pattern.test(String(value['__typename']));
}

function listSelectionSets(fields: readonly FieldNode[]): SelectionSetNode[] {
  return fields.flatMap(({ selectionSet }) => selectionSet ?? []);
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

function isVersion({ selectionSet }: Parameters<IdentifyObject>[1]): boolean {
  return selectionSet !== undefined && selectionsOfVersions.has(selectionSet);
}

function isEntry({ selectionSet }: Parameters<IdentifyObject>[1]): boolean {
  return selectionSet !== undefined && selectionsOfEntries.has(selectionSet);
}

/** For `InMemoryCache`. */
export const dataIdFromObject: IdentifyObject = (object, context) =>
  isVersion(context) || isEntry(context) ? false : defaultDataIdFromObject(object, context);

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
  if (Array.isArray(keyFields) && tellsVersionsApart(keyFields)) return policy;
  const identify: IdentifyObject = (object, context) => {
    if (isVersion(context)) return false;
    return typeof keyFields === 'function' ? keyFields(object, context) : keyFields;
  };
  return { ...policy, keyFields: identify };
}

const isIdentity = (field: unknown): boolean => field === 'id' || field === 'nodeId';

/** The id alone identifies a row, so a further field beside it, as in `['id', 'version']`, is there for the versions. */
function tellsVersionsApart(keyFields: readonly unknown[]): boolean {
  const fields = keyFields.filter((field) => field !== '__typename');
  return fields.some(isIdentity) && !fields.every(isIdentity);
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

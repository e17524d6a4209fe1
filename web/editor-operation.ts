import { type DocumentNode, Kind, type OperationDefinitionNode, OperationTypeNode, parse } from 'graphql';

export interface EditorRequest {
  readonly endpoint: string;
  /** The names are in lower case. */
  readonly headers: Readonly<Record<string, string>>;
  readonly body: {
    readonly query: string;
    readonly variables: Readonly<Record<string, unknown>>;
    readonly operationName: string | null;
    readonly extensions?: unknown;
  };
}

/** How an operation responds: with one result, with a series of events, or with results that replace each other. */
export type Delivery = 'once' | 'events' | 'live';

/** Returns null for a syntax error, which the gateway then reports. */
export function parseOrNull(text: string): DocumentNode | null {
  try {
    return parse(text);
  } catch {
    return null;
  }
}

export const listOperations = ({ definitions }: DocumentNode): readonly OperationDefinitionNode[] =>
  definitions.filter((definition) => definition.kind === Kind.OPERATION_DEFINITION);

/** Returns `once` without an operation, because the gateway then responds with an error. */
export function decideDelivery(operation: OperationDefinitionNode | null | undefined): Delivery {
  if (operation?.operation === OperationTypeNode.SUBSCRIPTION) return 'events';
  if (operation?.operation !== OperationTypeNode.QUERY) return 'once';
  const isLive = operation.directives?.some(({ name }) => name.value === 'live') === true;
  return isLive ? 'live' : 'once';
}

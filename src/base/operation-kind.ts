import { OperationTypeNode, type OperationDefinitionNode } from 'graphql';

export const liveDirective = 'live';

/** Returns how an operation is served, limited and counted: by its own type, except that `query @live` is a subscription. */
export function getOperationKind({ operation, directives }: OperationDefinitionNode): OperationTypeNode {
  const isLive = directives?.some(({ name }) => name.value === liveDirective);
  return isLive ? OperationTypeNode.SUBSCRIPTION : operation;
}

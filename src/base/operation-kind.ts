import { OperationTypeNode, type OperationDefinitionNode } from 'graphql';

export const liveDirective = 'live';

/** `query @live` is served, limited and counted as a subscription. */
export const kindOf = ({ operation, directives }: OperationDefinitionNode): OperationTypeNode =>
  directives?.some(({ name }) => name.value === liveDirective) ? OperationTypeNode.SUBSCRIPTION : operation;

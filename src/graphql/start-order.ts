import { OperationTypeNode } from 'graphql';
import type { OperationTracker } from './operation-tracker.js';

/** The place of one operation in a `StartOrder`. */
export interface Turn {
  /** Resolves when the operation may start. */
  readonly wait: () => Promise<unknown>;
  /** Call it when the operation has started, or will never start. Further calls do nothing. */
  readonly leave: () => void;
}

interface WaitingOperation {
  readonly tracker: Pick<OperationTracker, 'definition'>;
  readonly left: Promise<void>;
}

const isMutation = ({ tracker }: WaitingOperation): boolean =>
  tracker.definition?.operation === OperationTypeNode.MUTATION;

/**
 * Starts the operations of one WebSocket in the order of their arrival, however long the hooks of plugins take for each.
 * Two operations keep their order only if at least one is a mutation, so a slow hook of a query delays no other query.
 */
export class StartOrder {
  readonly #waiting = new Set<WaitingOperation>();

  /** Adds an operation that has just arrived. */
  enter(tracker: WaitingOperation['tracker']): Turn {
    const earlierOperations = [...this.#waiting];
    const { promise: left, resolve } = Promise.withResolvers<void>();
    const operation = { tracker, left };
    this.#waiting.add(operation);

    return {
      wait: () => {
        const blocking = isMutation(operation) ? earlierOperations : earlierOperations.filter(isMutation);
        return Promise.all(blocking.map((earlier) => earlier.left));
      },
      leave: () => {
        this.#waiting.delete(operation);
        resolve();
      },
    };
  }
}

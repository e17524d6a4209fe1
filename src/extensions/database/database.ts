import { randomInt, randomUUID } from 'node:crypto';
import { BadInputError } from '../../base/errors.js';
import { callCost } from '../../records/api/feature.js';
import { countCost } from '../../records/api/lists.js';
import { isNameOfSpace, listSpaceNames } from '../../records/model/former-names.js';
import { findSpace, hasSerialIds, type Space } from '../../records/model/space.js';
import type { Input } from '../../records/query/inputs.js';
import type { NewTask } from '../../records/query/tasks.js';
import { linkToParent, maxSteps, type InputPathResolver, type WriteStep } from '../../records/query/write.js';
import type { DatabaseUser } from '../declaration.js';
import { EnqueuedTasks, enqueueKey } from './enqueued-tasks.js';
import { refuseExtraArguments } from './extra-arguments.js';
import { InputPaths, type PassedRow } from './input-paths.js';
import { createReadLimitError, createReadMethods, type DatabaseContext } from './reads.js';
import { createWriteMethods, type ParentStep } from './writes.js';

/** What a function has asked for, to be applied in one transaction. */
export interface QueuedWork {
  readonly steps: readonly WriteStep[];
  readonly enqueued: readonly NewTask[];
}

/**
 * Provides the `db` object for one call of a custom operation. Reads run at once, up to the cost that the operation declares. Writes are
 * only queued, as steps that each change one row. The resolver takes the steps from `finish`, and applies them in one transaction.
 */
export class UnitOfWork {
  /** The methods of each space by its name. Projects know this object as `Database` of api.ts. */
  readonly db: object;
  readonly #operation: DatabaseUser;
  readonly #inputPaths: InputPaths;
  readonly #steps: WriteStep[] = [];
  /** The values that the operation has passed to `db` for each step, at the index of that step. */
  readonly #passedRows: PassedRow[] = [];
  readonly #enqueuedTasks: EnqueuedTasks;
  #spentCost = 0;
  #readsInFlight = 0;

  constructor(operation: DatabaseUser, args: Input, context: DatabaseContext) {
    this.#operation = operation;
    this.#inputPaths = new InputPaths(operation.args, args);
    this.#enqueuedTasks = new EnqueuedTasks(operation);
    this.db = this.#createDatabase(context);
  }

  /**
   * Returns how an error names the input that has made a step fail. For an invalid field, that is the path of the client's
   * argument, such as `input.email`. For an error about a whole row (`field` is null), it is the name of the operation.
   */
  readonly findInputPath: InputPathResolver = (stepIndex, field) => {
    const { name, writes: writableSpaces } = this.#operation;
    if (field === null) return name;

    const row = this.#passedRows[stepIndex];
    if (row !== undefined) return this.#inputPaths.findPath(row, field);

    // This call has no such step. It is a retry, which gets the stored error of a first attempt that had more steps.
    // The space of that step is unknown, so the first writable space is assumed.
    const [firstSpace] = writableSpaces;
    if (firstSpace === undefined) return name;
    return this.#inputPaths.findPath({ space: firstSpace, values: {} }, field);
  };

  /**
   * Returns the queued steps and tasks.
   * @throws TypeError if a read is in flight, as after `forEach(async …)`, because writes after that read would be lost
   */
  finish(): QueuedWork {
    const { place, name } = this.#operation;
    if (this.#readsInFlight > 0) throw new TypeError(`${place}: ${name} must await all of its reads`);
    return { steps: this.#steps, enqueued: this.#enqueuedTasks.finish() };
  }

  #createDatabase(context: DatabaseContext): object {
    const { spaces, store } = context;
    const operation = this.#operation;
    const readScope = { operation, runRead: this.#runRead.bind(this), inputPaths: this.#inputPaths };
    const queue = { spaces, addStep: this.#addStep.bind(this) };
    // With sharding, `drawId` chooses a random id that keeps the new row on the shard of the other steps.
    const drawId = store.createIdDrawer({ spaces: operation.writes, steps: this.#steps });

    const spaceNames = new Set(spaces.flatMap(listSpaceNames));
    const entries = [...spaceNames].map((name) => {
      // A renamed space can be in `spaces` under both of its names. If `writes` lists it under one name, both names use that entry.
      const writableSpace = operation.writes.find((candidate) => isNameOfSpace(name, candidate));
      const space = writableSpace ?? findSpace(name, spaces);

      const readMethods = createReadMethods(space, context, readScope);
      const writeMethods = createWriteMethods(space, queue);
      const newId = () => drawId(space, () => generateRandomId(space));
      const methods = Object.assign(readMethods, writeMethods, { newId });
      return [name, refuseExtraArguments(space, methods)];
    });
    const enqueue = this.#enqueuedTasks.add.bind(this.#enqueuedTasks);
    return Object.fromEntries([...entries, [enqueueKey, enqueue]]);
  }

  /** Charges the cost of a read, starts the read, and counts it as in flight until it settles. */
  #runRead<T>(cost: number, start: () => Promise<T>): Promise<T> {
    const { name, cost: maxCost } = this.#operation;
    this.#spentCost += cost;
    if (this.#spentCost > maxCost) {
      const fix = `read less, or declare a higher cost; get costs 1, find ${callCost}, count and groups ${countCost}`;
      throw createReadLimitError(
        `The reads of ${name} cost more than ${maxCost}: ${fix}`,
        'readCost',
        maxCost,
      );
    }

    const result = start();
    this.#readsInFlight += 1;
    const onSettled = () => {
      this.#readsInFlight -= 1;
    };
    result.then(onSettled, onSettled);
    return result;
  }

  /** Parses and queues a step, and returns its index. `parent` is the earlier step whose row this row refers to, if any. */
  #addStep(row: PassedRow, parseStep: () => WriteStep, parent: ParentStep | undefined): number {
    const step = this.#inputPaths.rewriteErrorPaths(row, parseStep);
    const { name, writes: writableSpaces } = this.#operation;
    const isWritable = writableSpaces.some((space) => space.name === step.space.name);
    if (!isWritable) {
      const { root } = this.#operation;
      if (root === 'GetRoute') throw new TypeError(`${name} cannot write in a GET or HEAD request: use POST`);
      if (root === 'Task' || root === 'Route')
        throw new TypeError(`${name} must have ${step.space.name} in writes`);
      throw new TypeError(
        `${name} must be a mutation that has ${step.space.name} in writes, and must write in its run function, not in its result function`,
      );
    }
    if (this.#steps.length === maxSteps)
      throw new BadInputError(name, `would change more than ${maxSteps} rows`);

    const linkedStep = parent ? linkToParent(step, parent, this.#steps) : step;
    this.#steps.push(linkedStep);
    this.#passedRows.push(row);
    return this.#steps.length - 1;
  }
}

function generateRandomId(space: Space): number | string {
  if (hasSerialIds(space)) return generateRandomSerialId();
  if (space.key.length === 1 && space.key[0].type === 'uuid') return randomUUID();
  // A numeric key whose ids our Lua code does not generate gets no random id either. Another program may fill that key from
  // a sequence, and a large random id would advance the sequence.
  throw new TypeError(`${space.name} has no random ids`);
}

/** Returns a random integer from 2^52 to 2^53 - 1. The database never generates ids in this range (write/ids.lua). */
function generateRandomSerialId(): number {
  // `randomInt` cannot draw 52 bits at once, so this draws two halves of 26 bits.
  const halfRange = 2 ** 26;
  const highBits = randomInt(halfRange);
  const lowBits = randomInt(halfRange);
  return 2 ** 52 + highBits * halfRange + lowBits;
}

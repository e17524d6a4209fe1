import { BadInputError, type InputError } from '../../base/errors.js';
import {
  BytesExceededError,
  NodeLimitError,
  RecordError,
  SeveralShardsError,
} from '../../records/model/errors.js';
import { RuleTooExpensiveError } from '../../records/model/rule-limit.js';
import type { SpaceField } from '../../records/model/space.js';
import { maxSteps, createSequenceWrite, type WriteStep, type Write } from '../../records/query/write.js';
import type { FileRow } from '../read/row-file.js';

/*
 * Sends a batch of imported rows to the nodes, which apply a transaction completely or not at all. A refused batch is split into smaller
 * parts, or sent again without the refused rows, until each row is either accepted or refused.
 */

/** A row of the file, with the step that writes it: an add, an update or an upsert. */
export interface RowStep {
  readonly row: FileRow;
  readonly step: WriteStep;
}

/** A row that the nodes have refused: for a mistake, or because this single row exceeds a limit. */
export interface RowRefusal extends RowStep {
  readonly code: InputError['code'] | 'LIMIT';
  readonly reason: string;
  /** The name of the violated constraint, if there is one. */
  readonly constraint?: string | undefined;
  /** Empty if the mistake concerns the whole row. */
  readonly fields: readonly SpaceField[];
}

/** Sends one part as a transaction, and rejects if the nodes refuse it. */
type SendPart = (write: Write, rowSteps: readonly RowStep[]) => Promise<void>;

/** How to go on after the nodes have refused a transaction. */
interface Recovery {
  /** The rows to give up. */
  readonly refusals: readonly RowRefusal[];
  /** The transactions to send in place of the refused one. */
  readonly parts: readonly (readonly RowStep[])[];
}

/**
 * Sends the rows, and resolves to the refused ones. It is deterministic: with equal replies, it sends equal parts in the same order.
 * Rejects if `send` fails for a reason that is not about the rows.
 */
export async function sendInParts(
  rowSteps: readonly RowStep[],
  send: SendPart,
): Promise<readonly RowRefusal[]> {
  if (rowSteps.length === 0) return [];

  const stepLists = splitIntoLists(rowSteps).map((list) => ({ steps: list.map(({ step }) => step) }));
  try {
    await send(createSequenceWrite(stepLists), rowSteps);
    return [];
  } catch (error) {
    const recovery = decideRecovery(error, rowSteps);
    const refusals = [...recovery.refusals];
    for (const part of recovery.parts) {
      const partRefusals = await sendInParts(part, send);
      refusals.push(...partRefusals);
    }
    return refusals;
  }
}

/** Throws the error again if neither splitting nor leaving out rows can help. */
function decideRecovery(error: unknown, rowSteps: readonly RowStep[]): Recovery {
  if (error instanceof SeveralShardsError && error.groups.length > 1) {
    // A transaction cannot span shards. Each group has the indexes of the steps for one shard.
    const parts = error.groups.map((indexes) => indexes.flatMap((index) => rowSteps[index] ?? []));
    return { refusals: [], parts };
  }
  if (
    error instanceof BytesExceededError ||
    error instanceof RuleTooExpensiveError ||
    error instanceof NodeLimitError
  )
    return recoverFromLimit(error, rowSteps);
  if (error instanceof RecordError || error instanceof BadInputError)
    return recoverFromInvalidRows(error, rowSteps);
  throw error;
}

/** Halves a transaction that is too large. A single row that is too large is given up. */
function recoverFromLimit(limitError: Error, rowSteps: readonly RowStep[]): Recovery {
  const mistake = { code: 'LIMIT', reason: `exceeds a limit: ${limitError.message}`, fields: [] } as const;
  if (rowSteps.length === 1)
    return { refusals: rowSteps.map((rowStep) => ({ ...rowStep, ...mistake })), parts: [] };

  const half = Math.ceil(rowSteps.length / 2);
  return { refusals: [], parts: [rowSteps.slice(0, half), rowSteps.slice(half)] };
}

/** Gives up the rows that the error names, and retries the other rows. */
function recoverFromInvalidRows(error: RecordError | BadInputError, rowSteps: readonly RowStep[]): Recovery {
  // A transaction consists of lists of steps (see `splitIntoLists`). A valid row can be refused merely because it needs a row from an
  // earlier list, which was refused and so not applied. Each list is therefore retried as its own transaction before a row is given up.
  const lists = splitIntoLists(rowSteps);
  if (lists.length > 1) return { refusals: [], parts: lists };

  const inputErrors = error instanceof RecordError ? error.details.errors : error.errors;
  const rowStepsByPath = new Map(rowSteps.map((rowStep) => [rowStep.step.path, rowStep]));
  const refusals = inputErrors.flatMap(({ field: path, code, reason, constraint }) => {
    // An error names the path of a step, such as `17`, or of a field: `17.email`.
    const [stepPath = '', fieldName] = path.split('.');
    const rowStep = rowStepsByPath.get(stepPath);
    if (rowStep === undefined) return [];
    const fields = rowStep.step.space.fields.filter(({ graphqlName }) => graphqlName === fieldName);
    return { ...rowStep, fields, code, reason, constraint };
  });
  if (refusals.length === 0) throw error;

  const refusedRows = new Set(refusals.map(({ row }) => row));
  const remainingSteps = rowSteps.filter(({ row }) => !refusedRows.has(row));
  return { refusals, parts: [remainingSteps] };
}

/** The nodes take a transaction as a sequence of lists. Each list has up to `maxSteps` consecutive steps of one kind. */
function splitIntoLists(rowSteps: readonly RowStep[]): readonly (readonly RowStep[])[] {
  const lists: RowStep[][] = [];
  for (const rowStep of rowSteps) {
    const lastList = lists.at(-1);
    const hasSameKind = lastList?.[0]?.step.kind === rowStep.step.kind;
    if (hasSameKind && lastList.length < maxSteps) lastList.push(rowStep);
    else lists.push([rowStep]);
  }
  return lists;
}

import { BadInputError, type InputError } from '../../base/errors.js';
import {
  BytesExceededError,
  RecordError,
  RuleTooExpensiveError,
  SeveralShardsError,
} from '../../records/model/errors.js';
import type { SpaceField } from '../../records/model/space.js';
import { maxSteps, sequenceOf, type Step, type Write } from '../../records/query/write.js';
import type { FileRow } from '../read/row-file.js';

/* Sends the rows of a batch to the nodes: in parts if they refuse it whole, and again without the rows that they refuse. */

export interface Item {
  readonly row: FileRow;
  readonly step: Step;
}

/** Why the nodes have refused a row: for a mistake in it, or for a limit that it exceeds by itself. */
export type Refusal = Item & ({ readonly mistake: Mistake } | { readonly limit: Error });

export interface Mistake extends Pick<InputError, 'code' | 'reason'> {
  /** Empty if the mistake concerns the whole row. */
  readonly fields: readonly SpaceField[];
}

/** Sends one part. Rejects like `Store.write`. */
type SendPart = (write: Write, items: readonly Item[]) => Promise<void>;

interface Remainder {
  readonly refusals: readonly Refusal[];
  /** What to send in place of the refused part. */
  readonly parts: readonly (readonly Item[])[];
}

/**
 * Sends the items, and resolves to the refused rows. A repetition that gets equal replies sends equal parts, in the same order.
 * Rejects with an error of `send` that is not about rows.
 */
export async function sendInParts(items: readonly Item[], send: SendPart): Promise<readonly Refusal[]> {
  if (items.length === 0) return [];
  const lists = splitIntoLists(items).map((list) => ({ steps: list.map(({ step }) => step) }));
  try {
    await send(sequenceOf(lists), items);
    return [];
  } catch (error) {
    const remainder = decideRemainder(error, items);
    const refusals = [...remainder.refusals];
    for (const part of remainder.parts) refusals.push(...(await sendInParts(part, send)));
    return refusals;
  }
}

function decideRemainder(error: unknown, items: readonly Item[]): Remainder {
  if (error instanceof SeveralShardsError && error.groups.length > 1) {
    const parts = error.groups.map((places) => places.flatMap((place) => items[place] ?? []));
    return { refusals: [], parts };
  }
  if (error instanceof BytesExceededError || error instanceof RuleTooExpensiveError) {
    const half = Math.ceil(items.length / 2);
    if (items.length > 1) return { refusals: [], parts: [items.slice(0, half), items.slice(half)] };
    return { refusals: items.map((item) => ({ ...item, limit: error })), parts: [] };
  }
  if (!(error instanceof RecordError || error instanceof BadInputError)) throw error;
  // The rows of a refused list are missing for the later lists, whose errors can follow from that.
  const lists = splitIntoLists(items);
  if (lists.length > 1) return { refusals: [], parts: lists };

  const errors = error instanceof RecordError ? error.details.errors : error.errors;
  const refusals = items.flatMap((item) => findRefusals(item, errors));
  if (refusals.length === 0) throw error;
  const refusedRows = new Set(refusals.map(({ row }) => row));
  return { refusals, parts: [items.filter(({ row }) => !refusedRows.has(row))] };
}

function findRefusals({ row, step }: Item, errors: readonly InputError[]): readonly Refusal[] {
  const own = errors.filter(({ field }) => field.split('.', 1)[0] === step.path);
  return own.map(({ field: path, code, reason }) => {
    const fields = step.space.fields.filter(({ graphqlName }) => path === `${step.path}.${graphqlName}`);
    return { row, step, mistake: { fields, code, reason } };
  });
}

/** A list of a sequence has steps of one kind. */
function splitIntoLists(items: readonly Item[]): readonly (readonly Item[])[] {
  const lists: Item[][] = [];
  for (const item of items) {
    const last = lists.at(-1);
    if (last?.[0]?.step.kind === item.step.kind && last.length < maxSteps) last.push(item);
    else lists.push([item]);
  }
  return lists;
}

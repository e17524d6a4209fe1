import { camelCaseToWords } from '../../spaces.js';
import { buildTransaction, type TransactionStep } from '../graphql/bulk-mutations.js';
import { buildRowMutation, type MutationRequest, type WritePayload } from '../graphql/records.js';
import type { ChildChange } from './child-changes.js';
import type { FamilyForm, MoveBatch, ParsedFamily } from './child-forms.js';
import { formatRowName } from './values.js';

/* The request that saves a family form (child-forms.ts), and the words for the rows that this request moves or deletes. */

const toStep = ({ space, input }: MoveBatch): TransactionStep => ({ mutation: space.updateMany, input });

export function buildFamilyRequest(
  { space, form }: FamilyForm,
  { input, moves }: ParsedFamily,
): MutationRequest<WritePayload> {
  if (input === null) return buildTransaction(moves.map(toStep));
  if (moves.length === 0)
    return { operation: buildRowMutation(form.row === null ? 'add' : 'update', space), input };

  // Under a unique key, rows must leave before the parent adds children, and can arrive only after it has removed children.
  const earlySteps = moves.filter(({ takesOut }) => takesOut).map(toStep);
  const lateSteps = moves.filter(({ takesOut }) => !takesOut).map(toStep);
  const mutation = { name: `update${space.type}`, input: space.supportTypes.updateInput };
  return buildTransaction([...earlySteps, { mutation, input }, ...lateSteps]);
}

/** More names would fill the screen of a phone. */
const maxNamedRows = 5;

/** Returns a phrase such as `2 players (Ann, Bob)`. Null if saving deletes no row. */
export const describeDeletedChildren = (family: FamilyForm): string | null =>
  describeChildren(family, ({ isRemoved }) => isRemoved);

/** Returns phrases such as `Taken out: 1 player (Ann)`. */
export function describeSavedChildren(family: FamilyForm): readonly string[] {
  const outcomes = [
    { title: 'Put in', rows: describeChildren(family, ({ move }) => move === 'in') },
    { title: 'Taken out', rows: describeChildren(family, ({ move }) => move === 'out') },
    { title: 'Deleted', rows: describeDeletedChildren(family) },
  ];
  return outcomes.flatMap(({ title, rows }) => (rows === null ? [] : `${title}: ${rows}`));
}

function describeChildren(
  { lists, changes }: FamilyForm,
  isIncluded: (change: ChildChange) => boolean,
): string | null {
  const phrases = lists.flatMap(({ name, space }) => {
    const included = (changes[name] ?? []).filter(isIncluded);
    if (included.length === 0) return [];

    const noun = camelCaseToWords(included.length === 1 ? space.one : space.many);
    const names = included.slice(0, maxNamedRows).map(({ row }) => formatRowName(space, row));
    if (included.length > maxNamedRows) names.push('…');
    return `${included.length} ${noun} (${names.join(', ')})`;
  });
  return phrases.length === 0 ? null : phrases.join(' and ');
}

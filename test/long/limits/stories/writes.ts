import type { Rows } from '../../../support/insert-rows.js';
import { pointCount, smallBoxPoints } from '../project.js';
import {
  badInput,
  exceeded,
  graphql,
  joined,
  mebibyte,
  times,
  type Change,
  type Request,
  type Story,
} from '../story.js';

/** While Lua's memory is scarce, only writes of 64 KiB take another path. Returns a text that makes this many rows as large. */
export const fillingText = (rowCount: number): string => 'x'.repeat(Math.ceil(70_000 / rowCount));
const body = fillingText(1);

const addNote = (input: object): Request =>
  graphql('mutation ($input: AddNoteInput!) { addNote(input: $input) { __typename } }', { input });
const addNotes = (notes: readonly object[]): Request =>
  graphql('mutation ($input: AddNotesInput!) { addNotes(input: $input) { __typename } }', {
    input: { notes },
  });
const removeNote = (_size: number, id: number): Request =>
  graphql(`mutation { removeNote(input: { id: ${id} }) { __typename } }`);

const succeeded = () => ({ status: 200 });
const addedNote = (values: Change['values'] = { body }): Change => ({
  operation: 'addNote',
  kind: 'ADDED',
  count: 1,
  values,
});

/** The note `first`, with children that each have a `body` of this length. */
const family = (first: number, childCount: number, characters = 0): readonly Rows[] => [
  { space: 'notes', first, last: first, row: `{id, 'seed'}` },
  {
    space: 'notes',
    first: first + 1,
    last: first + childCount,
    row: `{id, 'seed', box.NULL, ${first}, ('x'):rep(${characters})}`,
    rowBytes: characters,
  },
];

/** A tree of this many notes, in which no list has more than 100 children. */
function noteTree(count: number): object {
  const note = { body: fillingText(1_000) };
  const children = times(Math.ceil((count - 1) / 100), (number) => {
    const leaves = Math.min(100, count - 1 - 100 * (number - 1)) - 1;
    return leaves === 0 ? note : { ...note, children: times(leaves, () => note) };
  });
  return { ...note, children };
}

const nestedLists = (depth: number): unknown => JSON.parse('['.repeat(depth) + ']'.repeat(depth));
const largeText = 'x'.repeat(100_000);

export const writeStories: readonly Story[] = [
  {
    stated: 'rows of a batch, or of one list of children',
    variant: 'added',
    max: 100,
    farAbove: 5_000,
    request: (size) => addNotes(times(size, () => ({ body: fillingText(100) }))),
    outcome: succeeded,
    change: (count) => ({ operation: 'addNotes', kind: 'ADDED', count, values: { body: fillingText(100) } }),
    refusal: badInput('1 to 100 notes'),
  },
  {
    stated: 'rows of a batch, or of one list of children',
    variant: 'updated',
    max: 100,
    farAbove: 5_000,
    rows: (_size, first) => family(first, 100),
    request: (size, first) =>
      graphql('mutation ($input: UpdateNotesInput!) { updateNotes(input: $input) { __typename } }', {
        input: { notes: times(size, (number) => ({ id: first + number, body: fillingText(100) })) },
      }),
    outcome: succeeded,
    change: (count) => ({
      operation: 'updateNotes',
      kind: 'UPDATED',
      count,
      values: { body: fillingText(100) },
    }),
    refusal: badInput('1 to 100 notes'),
  },
  {
    stated: 'rows of a batch, or of one list of children',
    variant: 'children',
    max: 100,
    farAbove: 5_000,
    request: (size) =>
      addNote({ body: fillingText(100), children: times(size, () => ({ body: fillingText(100) })) }),
    outcome: succeeded,
    change: (size) => ({ ...addedNote({ body: fillingText(100) }), count: size + 1 }),
    refusal: badInput('100'),
  },
  {
    stated: 'rows of a mutation with its children',
    variant: 'children',
    max: 1_000,
    farAbove: 10_000,
    request: (size) => addNote(noteTree(size)),
    outcome: succeeded,
    change: (count) => ({ ...addedNote({ body: fillingText(1_000) }), count }),
    refusal: badInput('more than 1000 rows'),
  },
  {
    stated: 'rows of a mutation with its children',
    variant: 'a transaction',
    max: 1_000,
    below: 1_000,
    farAbove: 20_000,
    request: (size) =>
      graphql(
        `mutation ($input: AddNotesInput!) @transaction { ${joined(size / 100, (number) => `a${number}: addNotes(input: $input) { __typename }`)} }`,
        { input: { notes: times(100, () => ({ body: fillingText(1_000) })) } },
      ),
    outcome: succeeded,
    change: (count) => ({
      operation: '@transaction',
      kind: 'ADDED',
      count,
      values: { body: fillingText(1_000) },
    }),
    refusal: badInput('more than 1000 rows'),
  },
  {
    stated: 'one row',
    max: mebibyte,
    below: mebibyte - 200,
    farAbove: 4_000_000,
    request: (size) => addNote({ file: 'x'.repeat(size) }),
    outcome: succeeded,
    change: (size) => addedNote({ file: 'x'.repeat(size) }),
    refusal: exceeded('rowBytes', mebibyte),
  },
  {
    stated: 'characters of a `string` and of a `text`',
    variant: 'a string',
    max: 200,
    farAbove: 900_000,
    request: (size) => addNote({ body, title: '💼'.repeat(size) }),
    outcome: succeeded,
    change: (size) => addedNote({ title: '💼'.repeat(size) }),
    refusal: badInput('200 characters'),
  },
  {
    stated: 'characters of a `string` and of a `text`',
    variant: 'a text',
    max: 100_000,
    farAbove: 500_000,
    request: (size) => addNote({ body: '💼'.repeat(size) }),
    outcome: succeeded,
    change: (size) => addedNote({ body: '💼'.repeat(size) }),
    refusal: badInput('100000 characters'),
  },
  {
    stated: 'all rows of a mutation',
    variant: 'sent',
    max: 2 * mebibyte,
    below: 2 * mebibyte - 10_000,
    // A variable that is used for each row makes the write larger than a request can be.
    farAbove: 100 * mebibyte,
    request: (size) =>
      graphql(
        `mutation ($file: String) { addNotes(input: { notes: [${'{ file: $file } '.repeat(100)}] }) { __typename } }`,
        {
          file: 'x'.repeat(size / 100),
        },
      ),
    outcome: succeeded,
    change: (size) => ({
      operation: 'addNotes',
      kind: 'ADDED',
      count: 100,
      values: { file: 'x'.repeat(size / 100) },
    }),
    refusal: exceeded('mutationBytes', 2 * mebibyte),
  },
  {
    stated: 'all rows of a mutation',
    variant: 'stored',
    max: 2 * mebibyte,
    below: 20 * largeText.length,
    farAbove: 100 * largeText.length,
    // Only the node knows how large these rows are.
    rows: (size, first) => family(first, size / largeText.length, largeText.length),
    request: (size, first) =>
      graphql('mutation ($input: UpdateNotesInput!) { updateNotes(input: $input) { __typename } }', {
        input: {
          notes: times(size / largeText.length, (number) => ({ id: first + number, file: fillingText(20) })),
        },
      }),
    outcome: succeeded,
    change: () => ({
      operation: 'updateNotes',
      kind: 'UPDATED',
      count: 20,
      values: { body: largeText, file: fillingText(20) },
    }),
    refusal: exceeded('mutationBytes', 2 * mebibyte),
  },
  {
    stated: 'rows that `on_remove` removes or changes',
    variant: 'rows',
    max: 12_000,
    below: 12_000,
    farAbove: 50_000,
    rows: (size, first) => family(first, size),
    request: removeNote,
    outcome: succeeded,
    change: (size) => ({ operation: 'removeNote', kind: 'REMOVED', count: size + 1 }),
    refusal: exceeded('dependentRows', 12_000),
  },
  {
    stated: 'rows that `on_remove` removes or changes',
    variant: 'bytes',
    max: 4 * mebibyte,
    below: 41 * largeText.length,
    farAbove: 200 * largeText.length,
    rows: (size, first) => family(first, size / largeText.length, largeText.length),
    request: removeNote,
    outcome: succeeded,
    change: () => ({ operation: 'removeNote', kind: 'REMOVED', count: 42 }),
    refusal: exceeded('dependentBytes', 4 * mebibyte),
  },
  {
    stated: 'visible ASCII characters of an idempotency key',
    max: 128,
    farAbove: 4_000_000,
    request: (size, id) => addNote({ body, idempotencyKey: String(id).padEnd(size, 'k') }),
    outcome: succeeded,
    change: () => addedNote(),
    refusal: badInput('128'),
  },
  {
    stated: 'characters of the claim `sub`',
    max: 256,
    farAbove: 8_000,
    request: (size, id) => ({ ...addNote({ body }), claims: { sub: String(id).padStart(size, 's') } }),
    outcome: succeeded,
    change: () => addedNote(),
    refusal: { code: 'UNAUTHENTICATED', message: 'no valid subject' },
  },
  {
    stated: 'digits of a `Decimal`',
    max: 38,
    farAbove: 4_000_000,
    request: (size) => addNote({ body, price: '9'.repeat(size) }),
    outcome: succeeded,
    change: (size) => addedNote({ price: '9'.repeat(size) }),
    refusal: badInput('digits'),
  },
  {
    stated: 'nesting of a `JSON` value',
    max: 100,
    // A deeper value exceeds the nesting of a variable.
    farAbove: 127,
    request: (size) => addNote({ body, data: nestedLists(size) }),
    outcome: succeeded,
    change: (size) => addedNote({ data: nestedLists(size) }),
    refusal: badInput('100'),
  },
  {
    stated: 'related rows that the rules of a write examine',
    max: 20_000,
    below: smallBoxPoints,
    farAbove: pointCount - smallBoxPoints,
    request: (size) =>
      graphql(
        `mutation { addSeal(input: { boxId: ${size === smallBoxPoints ? 1 : 2} }) { seal { boxId } } }`,
      ),
    outcome: () => ({ data: { addSeal: { seal: { boxId: '1' } } } }),
    refusal: exceeded('examinedRows', 20_000),
    isLargeRead: true,
  },
];

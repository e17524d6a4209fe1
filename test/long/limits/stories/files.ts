import type { Request, Story } from '../story.js';
import { fillingText } from './writes.js';

const body = fillingText(1);

const importNote = (headers: Request['headers'] = {}, titles = ''): Request => ({
  path: '/import/notes.csv',
  headers: { 'content-type': 'text/csv', ...headers },
  body: `${titles}title,body\nImported,${body}\n`,
});

const importsOneNote: Pick<Story, 'outcome' | 'change'> = {
  outcome: () => ({ outcome: 'imported', added: 1 }),
  change: () => ({ operation: 'import', kind: 'ADDED', count: 1, values: { body } }),
};

export const fileStories: readonly Story[] = [
  {
    stated: 'position of the header',
    max: 20,
    farAbove: 1_000_000,
    request: (size) => importNote({}, 'Report\n'.repeat(size - 1)),
    ...importsOneNote,
    refusal: { outcome: { status: 422, outcome: 'refused' } },
  },
  {
    stated: "characters of an import's `Idempotency-Key`",
    max: 64,
    farAbove: 50_000,
    request: (size, id) => importNote({ 'idempotency-key': String(id).padEnd(size, 'k') }),
    ...importsOneNote,
    refusal: { code: 'BAD_REQUEST', message: '1 to 64' },
  },
  {
    stated: 'concurrent imports over HTTP',
    max: 4,
    farAbove: 100,
    request: (count) => ({
      ...importNote(),
      path: '/import/notes.csv?dry-run',
      manner: { kind: 'uploads', count, admitted: 4 },
    }),
    outcome: () => ({ outcome: 'checked' }),
    refusal: { code: 'OVERLOADED', message: '4 imports' },
  },
  {
    stated: 'an exported workbook',
    variant: 'a cell',
    max: 32_767,
    farAbove: 100_000,
    rows: (size, id) => [{ space: 'cells', first: id, last: id, row: `{id, ('x'):rep(${size})}` }],
    request: (_size, id) => ({ path: `/export/cells.xlsx?filter={"id":{"eq":${id}}}` }),
    outcome: () => ({ status: 200 }),
    refusal: { code: 'LIMIT_EXCEEDED', message: '32767 characters' },
  },
];

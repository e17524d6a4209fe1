import { FakeRecords } from './fakes/fake-records.js';
import { declare } from './spaces.js';

/** Spaces of another program: text and composite keys, JSON and bytes, one that is read-only, and one that has only a key. */
export const spaces = declare({
  book: {
    existing: true,
    is_sync: false,
    key: ['ISBN'],
    fields: [
      { name: 'title', type: 'string' },
      { name: 'ISBN', type: 'string' },
      { name: 'pages', type: 'unsigned', max: 9999 },
      { name: 'details', type: 'map' },
      { name: 'cover', type: 'varbinary', is_nullable: true },
    ],
  },
  copies: {
    key: ['bookId', 'id'],
    fields: [
      { name: 'bookId', type: 'string', references: 'book' },
      { name: 'id', type: 'unsigned' },
      { name: 'room', type: 'string' },
      { name: 'shelf', type: 'unsigned', permission: 'shelves:read' },
    ],
    unique: [['room', 'shelf']],
  },
  rules: {
    existing: true,
    read_only: true,
    fields: [
      { name: 'id', type: 'unsigned' },
      { name: 'value', type: 'any' },
    ],
  },
  tags: { fields: [{ name: 'id', type: 'string' }] },
});

/** The pages of Emma do not fit. */
export const createRecords = (): FakeRecords =>
  new FakeRecords(spaces, {
    book: [
      ['Dune', 'a:1', 412, '{"year":1965}', 'aGk='],
      ['Emma', 'new', 'many', '{}', null],
    ],
    copies: [
      ['a:1', 1, 'Hall', 9],
      ['a:1', 2, 'Hall', 3],
      ['new', 1, 'Attic', 5],
    ],
    rules: [[0, '[14,"days"]']],
  });

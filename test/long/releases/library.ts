import { fieldsOf } from '../../support/existing-spaces.js';

/* Two declarations. The release from the first to the second has a step of every kind. */

const authors = { fields: fieldsOf('id:unsigned name:string'), rows: [[1, 'Ann']] };

export const firstSpaces = {
  authors,
  books: {
    fields: fieldsOf('id:unsigned title:string pages:unsigned code:string fax:string note:string', {
      pages: { index: true },
      code: { unique: true },
    }),
    rows: [[1, 'A Novel', 100, 'A1', '555', 'Note']],
  },
  drafts: { fields: fieldsOf('id:unsigned text:string'), search: ['text'] },
};

export const secondSpaces = {
  writers: { ...authors, renamed_from: 'authors' },
  books: {
    removed: ['fax'],
    search: ['title'],
    fields: fieldsOf(
      'id:unsigned title:string pages:decimal code:string remark:string? shelf:string writer_id:unsigned?',
      {
        title: { unique: true },
        remark: { renamed_from: 'note' },
        shelf: { default: 'A', index: true },
        writer_id: { references: 'writers' },
      },
    ),
  },
  drafts: { fields: fieldsOf('id:string text:string') },
  loans: { fields: fieldsOf('id:unsigned reader:string'), rows: [[1, 'Bob']] },
};

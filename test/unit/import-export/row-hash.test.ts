import { expect, test } from 'vitest';
import { hashValues } from '../../../src/import-export/import/repeats/row-hash.js';
import { findSpace, type SpaceField } from '../../../src/records/model/space.js';
import { declare } from '../../support/spaces.js';

const id = { name: 'id', type: 'unsigned' };
const ends = ['from', 'to'].map((name) => ({ name, type: 'unsigned', is_nullable: true }));
const { fields } = findSpace('transfers', declare({ transfers: { fields: [id, ...ends] } }));

const hash = (row: Readonly<Record<string, number | null>>, order: readonly SpaceField[] = fields) =>
  hashValues(order, ({ name }) => row[name]);

test('a transfer from 1 to 2 is no repeat of one from 2 to 1, nor of any other', () => {
  const values = [null, 0, 1, 2, 11, 12, 21];
  const hashes = values.flatMap((from) => values.map((to) => hash({ from, to })));
  expect(new Set(hashes).size).toBe(hashes.length);
});

test('a row is a repeat with its columns in another order, or without an empty column', () => {
  expect(hash({ from: 1, to: 2 }, fields.toReversed())).toBe(hash({ from: 1, to: 2 }));
  expect(hash({ from: 1, to: null })).toBe(hash({ from: 1 }));
});

test('a string cannot pass for several fields, and other strings keep the hashes that journals have', () => {
  const texts = ['a', 'b'].map((name) => ({ name, type: 'string', is_nullable: true }));
  const notes = findSpace('notes', declare({ notes: { existing: true, fields: [id, ...texts] } }));
  const hashNote = (row: Readonly<Record<string, string>>) =>
    hashValues(notes.fields, ({ name }) => row[name]);

  expect(hashNote({ a: 'x\0b\0y' })).not.toBe(hashNote({ a: 'x', b: 'y' }));
  expect(hashNote({ a: 'x\0z', b: 'y' })).toBe(4344408033429971);
});

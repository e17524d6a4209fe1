import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { encoderFactories } from '../../../../src/import-export/export/encoders.js';
import { rewriteFlagsAsParameters } from '../../../../src/import-export/import/options.js';
import { spaceWith } from '../../spaces/declared.js';
import { read, type Options } from './reading.js';

const space = spaceWith(
  { name: 'name', type: 'string', multiline: true, trim: false },
  { name: 'note', type: 'string', is_nullable: true, multiline: true, trim: false, min: 0 },
  { name: 'extra', type: 'any', is_nullable: true },
  { name: 'count', type: 'unsigned', is_nullable: true },
);

async function readNotes(content: string, options?: Options) {
  const { values, messages } = await read(space, content, options);
  expect(messages).toEqual([]);
  return values.map(([, , note]) => note);
}

test.each([
  ['name\tnote\na\t\\N', '\\N'],
  ['name,note,count\na,NULL,NULL', 'NULL'],
  ['name,count,extra\na,NULL,NULL', 'NULL'],
  ['"name","note","count"\n"a","NULL","NULL"', 'NULL'],
  ['\uFEFFName,Note,Count\r\na,NULL,NULL', 'NULL'],
  ['name\tcount\n"a\tNULL', 'NULL'],
  ['name\tcount\na\\\\b\t\\N', '\\N'],
])('%j is a question that --null answers', async (content, marker) => {
  expect((await read(space, content)).problems).toMatchObject([
    {
      line: 2,
      message: expect.stringContaining('--null'),
      question: { option: 'null', choices: [marker, ''] },
    },
  ]);
  expect((await read(space, content, { null: marker })).messages).toEqual([]);
});

test('a marker is no question in a required string, in a number, or between quotes', async () => {
  const { values, messages } = await read(space, 'name,note,count\nNULL,"NULL",NULL');
  expect({ values, messages }).toEqual({
    values: [[undefined, 'NULL', 'NULL', undefined, null]],
    messages: [],
  });
});

test('the option names the only marker; an empty cell is then the empty string', async () => {
  const content = 'name,note\na,NULL\nb,"NULL"\nc,\nd,\\N';
  expect(await readNotes(content, { null: 'NULL' })).toEqual([null, 'NULL', '', '\\N']);
  expect(await readNotes(content, { null: '' })).toEqual(['NULL', 'NULL', null, '\\N']);
});

test('an export needs no option, and a warning says how its NULL was read', async () => {
  const content = '\uFEFFname\tnote\r\na\tNULL\r\nb\tC:\\new\r\n';
  expect(await readNotes(content)).toEqual(['NULL', 'C:\\new']);
  expect((await read(space, content)).warnings).toEqual([expect.stringContaining('name it with --null')]);
});

test('backslashes that can be escapes stay, unless an option makes the file a dump', async () => {
  const content = 'name\tnote\na\tC:\\new';
  expect(await readNotes(content, { escapes: 'none' })).toEqual(['C:\\new']);
  expect(await readNotes(content, { escapes: 'backslash' })).toEqual(['C:\new']);
  expect(await readNotes(`${content}\nb\tC:\\Users\nc\tNULL`, { null: 'NULL' })).toEqual([
    'C:\\new',
    'C:\\Users',
    null,
  ]);
});

test('a file with tabs and the quotes of CSV is no dump', async () => {
  const content = 'name\tnote\na\t"say ""hi"""\nb\t"x\ny"\nc\tNULL';
  expect(await readNotes(content, { null: 'NULL' })).toEqual(['say "hi"', 'x\ny', null]);
});

test('over HTTP, the advice has no quotes of a shell', () => {
  expect(rewriteFlagsAsParameters("use --null '\\N' if it does, or --null '' to")).toBe(
    'use the parameter null=\\N if it does, or the parameter null= to',
  );
});

const text = fc
  .string({
    unit: fc.constantFrom('a', 'N', 'n', '\\', '\t', '\n', '"b', "'=", ',', '#HIDDEN', 'é'),
    maxLength: 5,
  })
  .filter((each) => each === '' || each.trim() !== '');
const escape = (value: string) =>
  value.replaceAll('\\', '\\\\').replaceAll('\t', '\\t').replaceAll('\n', '\\n');

test.each(['NULL', '\\N'])('a dump with %s comes in right', async (marker) => {
  await fc.assert(
    fc.property(
      fc.array(fc.option(text), { minLength: 1, maxLength: 4 }),
      fc.integer({ min: 5, max: 50 }),
      async (notes, chunkSize) => {
        const lines = notes.map((note) => `x\t${note === null ? marker : escape(note)}\n`);
        const content = `name\tnote\n${lines.join('')}`;
        expect(await readNotes(content, { null: marker, chunkSize, escapes: 'backslash' })).toEqual(notes);
        expect(await readNotes(content, { null: marker, chunkSize })).toEqual(notes);
      },
    ),
    { numRuns: 50 },
  );
});

test.each([
  ['null', '--null'],
  ['NULL', '--null'],
  ['C:\\temp\\new', '--escapes backslash'],
])('without another sign of a dump or an export, %s stays as it is, with a warning', async (note, advice) => {
  const content = `name\tnote\na\t${note}`;
  expect(await readNotes(content)).toEqual([note]);
  expect((await read(space, content)).warnings).toEqual([expect.stringContaining(advice)]);
});

test.each(['comma', 'tab'])(
  'an export with the delimiter %s keeps its markers, also without its byte order mark',
  async (delimiter) => {
    const columns = space.fields.slice(1, 3).map((field) => ({ field, title: field.graphqlName }));
    const encoder = encoderFactories.csv(columns, new Map([['delimiter', delimiter]]));
    const notes = ['NULL', 'null', '\\N', null, 'C:\\new', "'-' is a dash"];
    const content = encoder.head + encoder.encodeRows(notes.map((note) => ['a', note]));
    expect(await readNotes(content)).toEqual(notes);
    expect(await readNotes(content.slice(1), { apostrophes: 'remove' })).toEqual(notes);
  },
);

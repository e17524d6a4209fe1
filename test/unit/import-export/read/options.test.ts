import { expect, test } from 'vitest';
import { parseReadOptions } from '../../../../src/import-export/read/options.js';
import { spaceWith } from '../../spaces/declared.js';
import { read, type Options } from './reading.js';

const space = spaceWith(
  { name: 'name', type: 'string', is_nullable: true, max: 10 },
  { name: 'price', type: 'decimal', is_nullable: true, renamed_from: 'cost' },
);
const mapped = (columns: string, options: Options = {}): Options => ({
  ...options,
  columns: columns.split(','),
});

test.each<[string, Options]>([
  ['1,Lamp,x,2.5', mapped('id,name,-,price')],
  ['Nr,Title,Note,EUR\n1,Lamp,x,2.5', mapped('id,name,-,cost')],
  ['List\nid;Title;Price, net\n1;Lamp;2,5', mapped('title=name,Price, net=price')],
  ['id,,2019\n1,Lamp,2.5', mapped('#2=name,#3=price')],
  ['id,price,name\n1,Lamp,2.5', mapped('price=name,name=price')],
  ['7,8,9\n1,Lamp,2.5', mapped('id,name,price', { header: 'yes' })],
  ['[{"id":1,"Title":"Lamp","EUR":2.5,"x":[]}]', mapped('Title=name,eur=price,x=-')],
  ['List,of,lamps\nid,name,EUR,x\n1,Lamp,2.5,y', mapped('#3=price,#4=-')],
  ['From,2025-01-01,7\nid,name,price,x\n1,Lamp,2.5,y', mapped('id,name,price,-')],
  ['From,2025-01-01,7\nid,name,price,x\n1,Lamp,2.5,y', mapped('id,name,price,-', { header: 'yes' })],
  ['{"id":1,"name":"Lamp","Price %":5,"Price":2.5}', mapped('Price %=-')],
  ['id,name,price\n1,Lamp,250 %', { percent: 'fraction' }],
  ['id;name;price\n1;Lamp;2,5%', { percent: 'number' }],
  ['id,name,price\n1,La\0mp,2.5\x1A', { controls: 'remove' }],
])('%j with %j is one lamp', async (content, options) => {
  expect(await read(space, content, options)).toMatchObject({
    values: [[1, 'Lamp', expect.stringMatching(/^2\.50?$/)]],
    messages: [],
  });
});

test.each<[string, Options, string, string]>([
  ['Lamp\nDesk', mapped('name'), 'header', '"Lamp" can be a header or a row'],
  ['Alice,price\nBob,x\nCy,y', mapped('name,-'), 'header', 'can be a header or a row'],
  ['Item,1,2\na,20,19\nb,3,4', mapped('name,price,-'), 'header', 'can be a header or a row'],
  ['Item,2024,2025\na,2000,1999', mapped('name,price,-'), 'header', 'can be a header or a row'],
  ['Item,2025-01-31,7\na,20,19', mapped('name,-,price'), 'header', 'can be a header or a row'],
  ['Article,Status\na,Status\nb,x', mapped('name,-'), 'header', 'can be a header or a row'],
  ['{"name":"a"}', mapped('Preis=price'), 'columns', 'The file has no column "Preis"'],
  ['a,b,c\n1,x,2', mapped('id,name'), 'columns', 'The file has 3 columns, but the list has 2'],
  ['1,x', mapped('#1=id'), 'ignore', 'name its field with --columns "#2=FIELD"'],
  ['1,x', mapped('id,title'), 'columns', '"title" is not a field of things'],
  ['id\n1', mapped('Title=name'), 'columns', 'The file has no column "Title"'],
  ['{"a":1}', mapped('id'), 'columns', 'The keys of JSON have no positions'],
  ['1,x\n2,y', mapped('#1=id,#2=id'), 'ignore', '"#2" is the same field as "#1"'],
  ['price\n52.88%', {}, 'percent', '--percent fraction for 0.5288, or --percent number for 52.88'],
  ["name\n'-5", {}, 'apostrophes', 'use --apostrophes remove'],
  ['price\n#N/A', {}, 'null', "use --null '#N/A'"],
  ['price\n-', { null: '#N/A' }, 'null', 'use --null -'],
  ['name\nLa\x07mp', {}, 'controls', 'U+0007. Use --controls remove'],
])('%j with %j asks for --%s', async (content, options, option, message) => {
  expect((await read(space, content, options)).problems).toMatchObject([
    { message: expect.stringContaining(message), question: { option } },
  ]);
});

test('a header that was recognized only by its look is named in a warning', async () => {
  expect((await read(space, 'Lamp,unknown\nDesk,5', mapped('name,price'))).warnings).toEqual([
    'Line 1 is skipped as the header: "Lamp,unknown". If it is a row, use --header no',
  ]);
});

test('the question about columns has what a form needs', async () => {
  expect((await read(space, 'id;Title\n1;Lamp\n2;\n3;Desk')).problems[0]?.layout).toEqual({
    names: 'header',
    columns: [
      { header: 'id', samples: ['1', '2', '3'], target: 'id' },
      { header: 'Title', samples: ['Lamp', 'Desk'], target: null },
    ],
    targets: ['id', 'name', 'price'],
  });
});

test('several markers can stand for null', async () => {
  const { values, warnings } = await read(space, 'name,price\n-, - \n#REF!,#N/A', { null: '-\n#N/A' });
  expect(values).toEqual([
    [undefined, null, null],
    [undefined, '#REF!', null],
  ]);
  expect(warnings).toEqual([
    '"-" is read as no value also among the strings of "name"',
    expect.stringContaining('"#REF!" in the column "name" is read as a string'),
  ]);
});

test('an import that skips invalid rows skips such cells without a question', async () => {
  const options = { skipsInvalid: true, format: 'csv' } as const;
  const { problems } = await read(space, 'name,price\na\x07,5%\nb,-', options);
  expect(problems.map(({ question }) => question)).toEqual([undefined, undefined, undefined]);
});

test('a string that is too long names max', async () => {
  expect((await read(space, 'name\nTable lamps')).messages).toEqual([
    expect.stringContaining('and has 11: shorten it, or raise max of the field name in config.yaml'),
  ]);
});

test('options that are not given leave the digest as version 0.5 computes it', () => {
  const options = parseReadOptions((name) => (name === 'null' ? 'NULL' : undefined));
  expect(JSON.stringify(options)).toBe('{"null":"NULL","ignore":[]}');
});

test.each([
  ['no', [1, 2, 3], 'a row'],
  ['yes', [2, 3], 'the header'],
] as const)('a sparse first line belongs to the table with --header %s', async (header, lines, role) => {
  expect(
    await read(space, 'Alice,,,\nBob,x,1,5\nCy,y,3,9', mapped('name,-,price,-', { header })),
  ).toMatchObject({
    lines,
    warnings: [`Line 1 is read as ${role}. If it is a title, remove it`],
  });
});

test('a header below a preamble that looks like a row is not imported', async () => {
  const content = 'List,,,\nfrom,2025-01-01,to,2025-02-01\nname,id,price,x\na,1,1,2';
  expect((await read(space, content, mapped('name,-,-,-'))).messages).toEqual([
    expect.stringContaining('This row is above the header in line 3'),
  ]);
});

test.each(['name,price\na,1', '{"name":"a","price":1}'])(
  'a typo in a column to skip is a warning in %j',
  async (content) => {
    expect((await read(space, content, mapped('prise=-'))).warnings).toEqual([
      expect.stringContaining('no column "prise"'),
    ]);
  },
);

test('with --null -, the other cells that could be null are named in warnings', async () => {
  const notes = spaceWith({ name: 'note', type: 'string', is_nullable: true, min: 0 });
  expect((await read(notes, 'id,note\n1,\n2,NULL\n3,-', { null: '-' })).warnings).toEqual([
    expect.stringContaining('"" in the column "note" is read as a string'),
    expect.stringContaining('"NULL" in the column "note" is read as a string'),
    expect.stringContaining('"-" is read as no value'),
  ]);
});

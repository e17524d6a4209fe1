import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { stringify } from 'csv-stringify/sync';
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { adoptFiles } from '../../../src/cli/adopt-files.js';
import { CommandArguments, type GivenOption } from '../../../src/cli/command-arguments.js';
import { openFile } from '../../../src/import-export/read/open-file.js';
import { parseDeclaration } from '../../../src/records/declaration/declaration.js';
import { chooseLabelFields } from '../../../src/records/model/label.js';
import { findSpace } from '../../../src/records/model/space.js';
import { read } from '../../unit/import-export/read/reading.js';

type Files = Readonly<Record<string, string>>;

async function adopt(files: Files, options: readonly GivenOption[] = []) {
  const folder = await mkdtemp(join(tmpdir(), 'adopt-'));
  try {
    for (const [name, text] of Object.entries(files)) await writeFile(join(folder, name), text);
    const adoption = await adoptFiles(
      folder,
      new CommandArguments([], options),
      new AbortController().signal,
    );
    const text = adoption.configText ?? '';
    const spaces = parse(text)?.roles_cfg['roles.records'].spaces;
    const hideFolder = (output: string) => output.replaceAll(folder, 'data');
    return { text, spaces, report: hideFolder(adoption.report), advice: hideFolder(adoption.importAdvice) };
  } finally {
    await rm(folder, { recursive: true });
  }
}

/** Resolves to the proposed field for a column beside a column of ids. */
async function adoptColumn(header: string, cells: readonly string[]) {
  const lines = cells.map((cell, index) => `${index + 1};${cell}`);
  const { spaces } = await adopt({ 'things.csv': [`id;${header}`, ...lines].join('\n') });
  const { name: _name, collation: _collation, ...options } = spaces.things.fields[1];
  return options;
}

const quoteCell = (cell: string) => stringify([[cell]], { delimiter: ';', eof: false });

describe('the CSV of PostgreSQL', () => {
  test.each([
    [['{}', '{a,"b c"}', '[0:0]={1}'], 'array'],
    [['{9007199254740993}'], 'array'],
    [['{}', '{}'], 'map'],
    [['{}', '{"a": 1}'], 'map'],
    [['{}', '[1]'], 'any'],
    [['[1]', '{}'], 'any'],
    [['{a}', '[1]'], 'string'],
    [['{a}', 'b'], 'string'],
    [['\\xdead', '\\x'], 'varbinary'],
    [['(1,2)', '(3,4)'], 'string'],
    [['(1,2)', '3,4'], 'decimal'],
    [['1e+300', '2'], 'number'],
    [['dead', 'Anna'], 'string'],
    [['\\xdead', 'Anna'], 'string'],
  ])('the cells %j get the type %s', async (cells, type) => {
    expect(await adoptColumn('value', cells.map(quoteCell))).toEqual({ type });
  });

  test('bytes can be a key and a reference', async () => {
    const { spaces } = await adopt({
      'blobs.csv': 'id,size\n\\x01,5\n\\x02ff,6\n',
      'links.csv': 'id,blob_id\n1,\\x01\n2,\\x01\n',
    });
    expect(spaces.blobs.fields[0]).toEqual({ name: 'id', type: 'varbinary' });
    expect(spaces.links.fields[1]).toEqual({ name: 'blob_id', type: 'varbinary', references: 'blobs' });
  });
});

describe('types', () => {
  test.each([
    ['count', ['1', '-20'], { type: 'integer' }],
    ['count', ['1', ''], { type: 'integer', is_nullable: true }],
    ['count', ['1', 'N/A'], { type: 'integer', is_nullable: true }],
    ['count', ['1', '#N/A', '-'], { type: 'integer', is_nullable: true }],
    ['count', ['2.0', '3.0'], { type: 'integer' }],
    ['count', ['1,234', '1,234,567'], { type: 'integer' }],
    ['bytes', ['1', '3000000000'], { type: 'integer', min: -(2 ** 53 - 1), max: 2 ** 53 - 1 }],
    ['price', ['14.00', '3'], { type: 'decimal' }],
    ['price', ['1.234,50 €', '3 €'], { type: 'decimal' }],
    ['price', ['$1.50', '€2.50'], { type: 'string' }],
    ['share', ['52.88%', '3%'], { type: 'decimal' }],
    ['latitude', ['52.520008', '-13.4'], { type: 'number' }],
    ['n', ['318.00000', '12.50000'], { type: 'decimal' }],
    ['n', ['318.00000', '12.34567'], { type: 'decimal' }],
    ['n', ['318,00000', '12,34567'], { type: 'decimal' }],
    ['n', ['0E-8', '1.25000000'], { type: 'decimal' }],
    ['UnitPrice', ['0.12345', '3'], { type: 'decimal' }],
    ['Betrag', ['0,00012345'], { type: 'decimal' }],
    ['lng', ['13.400000', '2.352222'], { type: 'number' }],
    ['pi', ['3.14159265358979323846'], { type: 'decimal' }],
    ['area', ['98122', '01581'], { type: 'string' }],
    ['PostalCode', ['98122', '12209'], { type: 'string' }],
    ['contact', ['+4930123456'], { type: 'string' }],
    ['Teléfono', ['612345678'], { type: 'string' }],
    ['contact', ['+34 612 345 678'], { type: 'string' }],
    ['contact', ['612 345 678', '699 000 111'], { type: 'string' }],
    ['home_phone', ['5550100'], { type: 'string' }],
    ['card', ['4006381333931000123'], { type: 'string' }],
    ['active', ['Yes', 'no'], { type: 'boolean' }],
    ['shape', ['x', 'f', 'y'], { type: 'string' }],
    ['country', ['NO', 'SI'], { type: 'string' }],
    ['version', ['1.1', '1.10'], { type: 'string' }],
    ['seat', ['12E4', '3'], { type: 'string' }],
    ['sex', ['F', 'F'], { type: 'string' }],
    ['born', ['24.03.1985', '01.02.1990'], { type: 'date' }],
    ['born', ['1948-12-08 00:00:00.000'], { type: 'date' }],
    ['at', ['2026-01-31T00:00:00+01:00'], { type: 'datetime' }],
    ['at', ['2026-01-31', '2026-01-31 13:05'], { type: 'datetime' }],
    ['token', [crypto.randomUUID()], { type: 'uuid' }],
    ['note', ['"a\nb"', 'x'.repeat(300)], { type: 'text' }],
    ['city', ['Edinburgh '], { type: 'string' }],
    ['city', ['"Edinburgh\n"'], { type: 'string' }],
    ['host', ['198.151.100.101', '198.151.100.102'], { type: 'string' }],
    ['revenue', ['1.151.100.101', '1.200.000.000'], { type: 'integer' }],
    ['version', ['1.2.10', '1.3.11'], { type: 'string' }],
    ['Телефон', ['79161234567'], { type: 'string' }],
    ['邮编', ['100080'], { type: 'string' }],
    ['city', ['""', '', 'Rome'], { type: 'string', is_nullable: true, min: 0 }],
    ['city', ['NULL', 'Rome'], { type: 'string', is_nullable: true }],
  ])('%s with %j is %j', async (header, cells, expected) => {
    expect(await adoptColumn(header, cells)).toEqual(expected);
  });

  test('JSON gives its objects and lists their types, and a key can appear late', async () => {
    const { spaces } = await adopt({
      'posts.json': '[{"id":1,"tags":["a"]},{"id":2,"tags":[],"meta":{"a":1}}]',
    });
    expect(spaces.posts.fields).toEqual([
      { name: 'id', type: 'unsigned' },
      { name: 'tags', type: 'array' },
      { name: 'meta', type: 'map', is_nullable: true },
    ]);
  });

  test('a comment says that a float has inexact sums', async () => {
    const { text } = await adopt({ 'samples.csv': 'id,n\n1,0.12345' });
    expect(text).toContain(
      '{ name: n, type: number } # Guess: a float, because values have 5 decimal places: for exact sums, use decimal',
    );
  });

  test('a comment names the cell that has made amounts strings, also in the first row', async () => {
    const { text } = await adopt({ 'sales.csv': 'id,amount\n1,NaN\n2,5.50' });
    expect(text).toContain('{ name: amount, type: string } # Guess: a string, because line 2 has "NaN"');
  });

  test.each([
    [['{"a": 1}', '{}'], { type: 'map' }],
    [['["a"]', ' [1, 2]', ''], { type: 'array', is_nullable: true }],
    [['{"a": 1}', 'NULL', 'N/A'], { type: 'map', is_nullable: true }],
    [['{"a": 1}', '[]'], { type: 'any' }],
    [['[draft] Plan', '{name}'], { type: 'string' }],
  ])('JSON in the CSV cells %j is %j', async (cells, expected) => {
    expect(await adoptColumn('details', cells.map(quoteCell))).toEqual(expected);
  });

  test.each([
    ['{"a": 1}', '{"a": '],
    ['{"a": 1}', 'unknown'],
    ['{"a": 1}', '{"a": 9007199254740993}'],
    ['{"a": 1}', '{"a": 0.12345678901234567891}'],
  ])('a comment says why the cells %s and %s get no JSON field', async (first, second) => {
    const { text } = await adopt({ 'logs.csv': `id;details\n1;${quoteCell(first)}\n2;${quoteCell(second)}` });
    expect(text).toMatch(/name: details, type: string } # Guess: a string, not JSON, because line 3 has "/);
  });

  test('JSON within the strings of a JSON file stays a string, as in the import, and gets a comment', async () => {
    const { text } = await adopt({ 'logs.json': JSON.stringify([{ id: 1, details: '{"a":1}' }]) });
    expect(text).toContain('type: string } # Guess: a string, not JSON, because the file has it in quotes');
  });

  test('a comment names the cell that has made a column of numbers a string', async () => {
    const { text } = await adopt({ 'sales.csv': 'day,amount\na,1\nb,2\nc,3\nd,4\ne,5\nf,about 6\n' });
    expect(text).toContain('{ name: amount, type: string } # Guess: a string, because line 7 has "about 6"');
  });
});

describe('keys', () => {
  test.each([
    [
      'name,CustomerID\nAnn,7\nBob,9',
      [
        { name: 'customer_id', type: 'unsigned' },
        { name: 'name', type: 'string', collation: 'unicode_ci' },
      ],
    ],
    [
      'id,n\n0,1\n1,5',
      [
        { name: 'id', type: 'unsigned', generated: false },
        { name: 'n', type: 'integer' },
      ],
    ],
    [
      'code,n\n01,1\n02,5',
      [
        { name: 'code', type: 'string' },
        { name: 'n', type: 'integer' },
      ],
    ],
    [
      'name,n\nAnn,1\nAnn,5',
      [
        { name: 'id', type: 'unsigned' },
        { name: 'name', type: 'string', collation: 'unicode_ci' },
        { name: 'n', type: 'integer' },
      ],
    ],
  ])('of %j', async (text, fields) => {
    const { spaces } = await adopt({ 'customers.csv': text });
    expect(spaces.customers.fields).toEqual(fields);
  });

  test.each([
    ['Name,EmpID,Salary\nAnn Lee,17,5\nBob Roy,23,6', 'emp_id'],
    ['NAME,EMPID\nANN,17\nBOB,23', 'empid'],
    ['Name,Badge,Salary\nAnn,E001,5\nBob,E007,6', 'badge'],
    ['ФИО;Табельный номер\nАнна;17\nИван;23', 'tabelnyy_nomer'],
    ['Part,Price\nA-17,5\nB-2,6', 'part'],
    ['Invoice #,Total\n1001,5\n1007,6', 'invoice'],
    ['OrderID,Line,Price\n1,1,5\n1,2,6', 'order_id with line'],
  ])('the key of %j is %s', async (content, key) => {
    const { text } = await adopt({ 'staff.csv': content });
    expect(text).toContain(`the key is ${key},`);
  });

  test.each([
    'Name,Paid\nAnn Lee,5\nBob Roy,6',
    'Name,DeptID,Phone number,Zip code\nAnn,1,5550100,98122\nBob,2,5550101,98123',
    'Date,Item,Amount\n2025-01-01,Pen,3\n2025-01-02,Ink,4',
    'Date,CustomerID,Amount\n2025-01-01,1,3\n2025-01-02,2,4',
    'Jahr,Summe\n2023,5\n2024,6\n2025,7',
    'Quartal,Summe\n2024-Q1,5\n2024-Q2,6',
    'Caller,Minutes\n0301234567,5\n0301234568,6',
  ])('a column of %j that is unique by chance is no key', async (content) => {
    const { report } = await adopt({ 'things.csv': content });
    expect(report).toContain('id (new)');
  });

  test('a name is a key if another file refers to it, but not if that file only lists the same names', async () => {
    const { spaces } = await adopt({
      'departments.csv': 'Name,Floor\nSales,1\nLegal,2',
      'employees.csv': 'Name,Department\nAnn,Sales\nBob,Legal',
      'guests.csv': 'Name,Age\nAnn,30\nBob,40',
    });
    expect(spaces.departments.fields[0]).toEqual({ name: 'name', type: 'string' });
    expect(spaces.employees.fields).toMatchObject([{ name: 'id' }, {}, { references: 'departments' }]);
  });

  test.each([
    ['customers', 'Name,CustID\nAnn,4\nBob,7', 'Item,CustID\nPen,4\nInk,7'],
    ['отделы', 'Название;Код отдела\nСбыт;4\nЦех;7', 'Товар;Код отдела\nСтол;4\nСтул;7'],
    ['products', 'SKU,Price\nA-1,4\nB-2,7', 'Buyer,SKU,Count\nAnn,A-1,1\nBob,B-2,1'],
  ])('a reference to %s that is unique by chance is no key', async (title, content, sales) => {
    const { spaces } = await adopt({ [`${title}.csv`]: content, 'sales.csv': sales });
    expect(spaces.sales.fields[0].name).toBe('id');
    expect(spaces.sales.fields[2]).toHaveProperty('references');
  });

  test('a column id that repeats gets another name, which the advised command maps', async () => {
    const { spaces, advice, text } = await adopt({ 'visits.csv': 'id,n\n1,5\n1,6\n' });
    expect(spaces.visits.fields.map(({ name }: { name: string }) => name)).toEqual(['id', 'source_key', 'n']);
    expect(text).toContain('id cannot be the key, because line 3 repeats a value');
    expect(advice).toBe('npx employee-gateway import data --columns visits.csv:id=source_key');
  });
});

describe('references', () => {
  const shop = {
    'staff.csv': 'staff_id,store_id,reports_to\n1,1,\n2,2,1\n',
    'store.csv': 'store_id,manager_staff_id\n1,1\n2,2\n',
    'shippers.csv': 'id,name\n1,Fast\n2,Slow\n',
    'orders.csv': 'id,store_id,ShipVia,SupportRepId,quantity,staff_id\n1,1,1,2,1,1\n2,1,2,2,2,7\n',
    'order_stores.csv': 'order_id,store_id\n1,1\n2,1\n',
  };

  test('names suggest them, and values confirm them', async () => {
    const { spaces, text } = await adopt(shop);
    expect(spaces.orders.fields.slice(1)).toEqual([
      { name: 'store_id', type: 'unsigned', references: 'store' },
      { name: 'ship_via_id', type: 'unsigned', references: 'shippers' },
      { name: 'support_rep_id', type: 'unsigned', references: 'staff' },
      { name: 'quantity', type: 'integer' },
      { name: 'staff_id', type: 'integer' },
    ]);
    expect(text).toContain('no reference, because line 3 has "7", which is no id of staff');
    expect(spaces.staff.fields[2]).toMatchObject({ name: 'reports_to_id', references: 'staff' });
    expect(spaces.order_stores.key).toEqual(['order_id', 'store_id']);
  });

  test('in a cycle, the reference with a role becomes nullable', async () => {
    const { spaces } = await adopt(shop);
    expect(spaces.store.fields[1]).toMatchObject({ references: 'staff', is_nullable: true });
    expect(spaces.staff.fields[1]).toEqual({ name: 'store_id', type: 'unsigned', references: 'store' });
  });

  test('a reference takes the type of the key, and a key can be a reference', async () => {
    const { spaces } = await adopt({
      'areas.csv': 'area_id,n\n01581,1\n98122,2\n',
      'users.csv': 'id,area_id\n1,98122\n',
      'profiles.csv': 'user_id,bio\n1,Hello\n',
    });
    expect(spaces.users.fields[1]).toEqual({ name: 'area_id', type: 'string', references: 'areas' });
    expect(spaces.profiles.fields[0]).toEqual({
      name: 'user_id',
      type: 'unsigned',
      generated: false,
      references: 'users',
    });
  });

  test('a column refers to a key of its name, also in German, and also to a broken row', async () => {
    const { spaces } = await adopt({
      'products.csv': 'sku,name,note\nA-1,Saw,NULL\nB-2,Nuts, bolts,NULL\n',
      'kunden.csv': 'Kundennr.;Name\n7;Ann\n',
      'orders.csv': 'id,sku,Kundennummer\n1,B-2,7\n',
    });
    expect(spaces.products.fields[1]).toEqual({ name: 'name', type: 'string', collation: 'unicode_ci' });
    expect(spaces.orders.fields.slice(1)).toEqual([
      { name: 'sku_id', type: 'string', references: 'products' },
      { name: 'kundennummer_id', type: 'unsigned', references: 'kunden' },
    ]);
  });

  test('an order is labeled by its number, not by its recipient', async () => {
    const { spaces } = await adopt({
      'customers.csv': 'id,name\n1,Ann\n',
      'orders.csv': 'OrderID,CustomerID,ShipName\n7,1,Bob\n',
      'notes.csv': 'id,customer_id,title\n1,1,Call\n',
    });
    expect([spaces.orders.label, spaces.notes.label]).toEqual([['order_id'], undefined]);
  });

  test.each([
    ['laps,date,year', '78,2019-05-26,2019', '77,2021-05-23,2021', 'year'],
    ['year,date', '2020,2020-07-05', '2020,2020-07-12', 'date'],
    ['password,country', 'a,Monaco', 'b,France', 'country'],
    ['laps,note', '78,wet', '77,', 'id'],
  ])('equal names with the columns %s get a longer label', async (header, first, second, added) => {
    const { spaces, text } = await adopt({
      'races.csv': `id,name,${header}\n1,Grand Prix,${first}\n2,Grand Prix,${second}\n`,
    });
    expect(spaces.races.label).toEqual(['name', added]);
    expect(text).toContain(`the label also has ${added}`);
  });

  test('a count is no reference, and a word for null makes a reference nullable', async () => {
    const { spaces } = await adopt({
      'users.csv': 'id,name\n1,Ann\n2,Bob\n',
      'cars.csv': 'id,owner_age,parent_count,user_id\n1,1,1,01\n2,2,1,NA\n',
    });
    expect(spaces.cars.fields.slice(1)).toEqual([
      { name: 'owner_age', type: 'integer' },
      { name: 'parent_count', type: 'integer' },
      { name: 'user_id', type: 'unsigned', is_nullable: true, references: 'users' },
    ]);
  });

  test('names that are taken in GraphQL are avoided', async () => {
    const { spaces, text } = await adopt({
      'users.csv': 'id,posts\n1,5\n',
      'user.csv': 'id,n\n7,5\n',
      'posts.csv': 'id,users_id\n1,1\n',
      'notes.csv': 'id,post,post_id\n1,Hello,1\n',
      'query.csv': 'id,n\n1,5\n',
    });
    expect(parseDeclaration(spaces).problems).toEqual([]);
    expect(spaces.posts.fields[1]).toMatchObject({ references: 'users', inverse: 'posts_by_users' });
    expect(spaces.notes.fields[2]).toMatchObject({ name: 'post_ref_id', references: 'posts' });
    expect(text).toContain('the name post is taken');
  });
});

test.each([
  ['Estado Civil,Nome Completo\nCasado,Álvaro Reis\nSolteiro,Zé Lima', ['nome_completo']],
  ['Stav,Kontakt,Pracovník\nženatý,a@example.com,Čeněk\nženatý,b@example.com,Adam', ['pracovnik']],
  ['Job Title,Worker\nCook,Ann\nCook,Bob\nPilot,Eve', ['worker']],
  ['Anrede,Nachname,Vorname\nFrau,Özer,Ada\nHerr,Zett,Udo', ['vorname', 'nachname']],
])('the rows of %j are labeled by %j, which sorts without accents', async (content, label) => {
  const { spaces } = await adopt({ 'staff.csv': content });
  expect(spaces.staff.label).toEqual(label);
  for (const name of label)
    expect(spaces.staff.fields).toContainEqual({ name, type: 'string', collation: 'unicode_ci' });
});

describe('a label tells rows apart', () => {
  const plans = ['Free', 'Pro', 'Team'];
  const countries = ['Germany', 'Peru', 'Japan', 'Kenya'];
  const columns: Readonly<Record<string, (row: number) => string | undefined>> = {
    Email: (row) => `user${row}@example.com`,
    Plan: (row) => plans[row % 3],
    Country: (row) => countries[row % 4],
    Result: (row) => ['OK', 'ERR'][row % 2],
    Password: (row) => `open sesame ${row}`,
    Account: (row) => `Shop ${row % 3}`,
    Station: (row) => `Station ${row % 1000}`,
    Year: (row) => String(2000 + Math.floor(row / 1000)),
  };

  test.each([
    ['Email,Plan,Country', 24, ['email']],
    ['Email,Plan,Country', 3, ['email']],
    ['Plan,Country,Email', 24, ['email']],
    ['Plan,Country', 24, ['id']],
    ['Result,Year', 24, ['id']],
    ['Password,Plan', 24, ['id']],
    ['Account,Year', 24, ['account', 'id']],
    ['Station,Year', 2000, ['station', 'year']],
  ])('%s with %i rows is labeled by %j', async (header, rowCount, expected) => {
    const buildLine = (row: number) => header.split(',').map((name) => columns[name]?.(row));
    const lines = Array.from({ length: rowCount }, (_, row) => buildLine(row).join(','));
    const { spaces } = await adopt({ 'accounts.csv': [header, ...lines].join('\n') });

    const space = findSpace('accounts', parseDeclaration(spaces).spaces);
    expect(chooseLabelFields(space, () => true).map(({ name }) => name)).toEqual(expected);
  });
});

test('a stray line break changes neither the label nor the trimming', async () => {
  const { spaces } = await adopt({ 'staff.csv': 'Estado Civil,Nome,n\nCasado,"Ana\nReis",1\nCasado,Zé ,2' });
  const declaration = parseDeclaration(spaces);
  expect(declaration.problems).toEqual([]);
  expect(findSpace('staff', declaration.spaces).label).toMatchObject([
    { name: 'nome', keepsEnds: false, collation: 'unicode_ci' },
  ]);
});

test('the report says what becomes of outer spaces', async () => {
  const { report } = await adopt({ 'staff.csv': 'code,team\nA1,Sales \nB2 ,Sales' });
  expect(report).toContain('The values of team are trimmed: line 2 has "Sales "');
  expect(report).toContain('The ids in code keep their outer spaces: line 3 has "B2 "');
});

test('files whose names have the same transliteration get a space each', async () => {
  const { spaces } = await adopt({ '公式.csv': 'id,n\n1,5', '公示.csv': 'id,n\n1,5' });
  expect(Object.keys(spaces)).toHaveLength(2);
});

test('the advised command has the options that the proposal has assumed', async () => {
  const files = { 'log.csv': 'id,at,note\n1,2026-01-31 13:05,\\N\n' };
  const { advice } = await adopt(files, [{ name: '--encoding', value: 'log.csv:utf-8' }]);
  expect(advice.split('\n')[0]).toBe(
    String.raw`npx employee-gateway import data --encoding log.csv:utf-8 --null 'log.csv:\N' --timezone UTC`,
  );
});

/** Resolves to what the advised command reads from a file, without the ids. */
async function importAsAdvised(name: string, lines: readonly string[]) {
  const content = lines.join('\n');
  const { spaces, advice } = await adopt({ [name]: content });
  const [command = ''] = advice.split('\n');
  const markers = Array.from(command.matchAll(/--null '?[\w.]+:([^' ]*)/g), (match) => match[1]);
  const space = findSpace('things', parseDeclaration(spaces).spaces);
  const { values, messages } = await read(
    space,
    content,
    markers.length > 0 ? { null: markers.join('\n') } : {},
  );
  expect(messages).toEqual([]);
  return values.map((row) => row.slice(1));
}

describe('the advised command keeps null apart from strings', () => {
  test.each([
    [
      'a JSON null',
      ['id,note,meta', '1,"",null', '2,,"{""a"": 1}"', '3,x,'],
      [
        ['', null],
        [null, '{"a":1}'],
        ['x', null],
      ],
    ],
    [
      'a JSON null among values that stay strings',
      ['id,note,meta', '1,"",null', '2,,[12345678901234.5678]', '3,null,"{""a"": 1}"'],
      [
        ['', 'null'],
        [null, '[12345678901234.5678]'],
        ['null', '{"a": 1}'],
      ],
    ],
    [
      'a JSON null, and the same word as a string',
      ['id,note,meta', '1,null,null', '2,,"{""a"": 1}"', '3,x,'],
      [
        ['null', null],
        [null, '{"a":1}'],
        ['x', null],
      ],
    ],
    [
      'no empty cell',
      ['id,note,meta', '1,"",null', '2,x,[1]'],
      [
        ['', null],
        ['x', '[1]'],
      ],
    ],
    ['quotes around all strings', ['id,note', '1,""', '2,"x"'], [[null], ['x']]],
    ['NULL as a string', ['id,note', '1,""', '2,', '3,NULL'], [[''], [null], ['NULL']]],
    [
      'a dash among numbers',
      ['id,note,n', '1,"",-', '2,,5', '3,x,6'],
      [
        ['', null],
        [null, 5],
        ['x', 6],
      ],
    ],
    [
      'NULL among numbers',
      ['id,note,n', '1,"",NULL', '2,,5', '3,NULL,6'],
      [
        ['', null],
        [null, 5],
        [null, 6],
      ],
    ],
    [
      'empty cells of all types',
      ['id,note,n', '1, ,NULL', '2,,5', '3,x,'],
      [
        [' ', null],
        [null, 5],
        ['x', null],
      ],
    ],
    [
      'NULL for null',
      ['id,note,n', '1,NULL,NULL', '2,,5', '3,x,6'],
      [
        [null, null],
        ['', 5],
        ['x', 6],
      ],
    ],
  ])('in CSV with %s', async (_name, lines, expected) => {
    expect(await importAsAdvised('things.csv', lines)).toEqual(expected);
  });

  test.each(['\\N', 'NULL'])('in a dump with %s', async (marker) => {
    const lines = ['id\tnote', `1\t${marker}`, '2\t', '3\tx'];
    expect(await importAsAdvised('things.tsv', lines)).toEqual([[null], [''], ['x']]);
  });
});

test('unreadable files and overlong rows are reported, and other files are passed over', async () => {
  const { spaces, report } = await adopt({
    'empty.csv': '',
    'README.txt': 'About the data',
    'people.csv': 'id,street,age\n1,Main St,30\n2,Rua do Paço, 67,41\n3,High St,25\n',
  });
  expect(Object.keys(spaces)).toEqual(['people']);
  expect(spaces.people.fields[2]).toEqual({ name: 'age', type: 'integer' });
  expect(report).toContain('data/empty.csv: The file is empty');
  expect(report).toContain(
    'data/people.csv: warning: The file has 1 row with more cells than the header, such as line 3',
  );
});

test('a marker for null applies only to its file, and only if no string has it', async () => {
  const { spaces, advice } = await adopt({
    'scores.csv': 'id,points\n1,5\n2,-\n',
    'genes.csv': 'id,strand,length\n1,+,-\n2,-,7\n',
  });
  expect(advice.split('\n')[0]).toBe('npx employee-gateway import data --null scores.csv:-');
  expect(spaces.genes.fields.slice(1)).toEqual([
    { name: 'strand', type: 'string' },
    { name: 'length', type: 'string' },
  ]);
});

test('an option for a file that does not exist is refused', async () => {
  const adoption = adopt({ 'orders.csv': 'id,n\n1,5\n' }, [{ name: '--null', value: 'order.csv:NA' }]);
  await expect(adoption).rejects.toThrow(
    '--null names "order.csv", which is not in the folder: use orders.csv',
  );
});

test('a file with a row of totals gets no space', async () => {
  const { spaces, report } = await adopt({
    'sales.csv': 'id,n\n1,5\n2,6\nTotal,11\n',
    'firms.csv': 'name,n\nShell,5\nEni,6\nTotal,7\n',
  });
  expect(Object.keys(spaces)).toEqual(['firms']);
  expect(report).toContain('data/sales.csv:4: The sums of other rows are in line 4: use --totals skip');
  expect(report).not.toContain('data/firms.csv');
});

test('files that differ only in their ending get a space each', async () => {
  const { spaces } = await adopt({ 'sales.csv': 'id,n\n1,5\n', 'sales.json': '[{"id":1}]' });
  expect(Object.keys(spaces)).toEqual(['sales_csv', 'sales_json']);
});

test('the import reads every row of any table into the proposed space', async () => {
  const cellKinds = [
    fc.integer().map(String),
    fc.integer().map((cents) => (cents / 100).toFixed(2)),
    fc.constantFrom('true', 'false'),
    fc.json({ maxDepth: 2 }).map((json) => `[${json}]`),
    fc.constantFrom('{"a": 1}', '{}', 'null'),
    fc.date({ min: new Date(0), max: new Date(2e12), noInvalidDate: true }).map((date) => date.toISOString()),
    fc.string({ unit: 'grapheme' }),
    fc.constantFrom('007', ' a', 'b\nc', 'N/A', '# x: {', '\u2028'),
  ];
  const column = fc.subarray(cellKinds, { minLength: 1, maxLength: 2 }).chain((kinds) =>
    fc.record({
      header: fc.oneof(fc.string({ unit: 'grapheme' }), fc.constantFrom('name', 'Name', '2019', 'valueOf')),
      cells: fc.array(fc.option(fc.oneof(...kinds)), { minLength: 4, maxLength: 4 }),
    }),
  );

  const property = fc.property(fc.array(column, { minLength: 2, maxLength: 5 }), async (columns) => {
    const rows = [0, 1, 2, 3].map((row) => [`row ${row}`, ...columns.map(({ cells }) => cells[row])]);
    const csv = stringify([['title', ...columns.map(({ header }) => header)], ...rows]);
    const declaration = parseDeclaration((await adopt({ 'things.csv': csv })).spaces);
    expect(declaration.problems).toEqual([]);

    const space = findSpace('things', declaration.spaces);
    const source = async function* readBytes() {
      yield Buffer.from(csv);
    };
    const file = await openFile(space, source, { format: 'csv' });
    for await (const chunk of file.rows()) {
      expect(chunk.flatMap(({ problems }) => problems).filter(({ question }) => !question)).toEqual([]);
      for (const { values, problems } of chunk) {
        const missing = space.fields.filter(
          (field) => !field.isKey && !field.isNullable && values[field.index] == null,
        );
        expect(missing.length).toBeLessThanOrEqual(problems.length);
      }
    }
  });
  await fc.assert(property, { numRuns: 20 });
});

test('commas beside decimal points are text, and a changed spelling has an example', async () => {
  const { text } = await adopt({
    'books.csv': 'id,pages,price,day\n1,"1,2",$1.50,24.03.2025\n2,3,$2,\n3,"2,10",$3,',
  });
  expect(text).toContain('{ name: pages, type: string }');
  expect(text).toContain('"$1.50" is stored as 1.50');
  expect(text).toContain('"24.03.2025" is stored as 2025-03-24');
});

test('values decide on keys and references', async () => {
  const { spaces } = await adopt({
    'airlines.csv': 'carrier,name\nAA,American\nUA,United',
    'airports.csv': 'faa,altitude\nJFK,13\nEWR,18',
    'flights.csv': 'year,day,carrier,origin\n2013,1,AA,JFK\n2013,2,AA,EWR\n2014,1,UA,JFK',
    'constructors.csv': 'constructorId,name\n1,Lotus',
    'results.csv': 'resultId,constructorId\n1,1\n2,1\n3,1',
    'sprint_results.csv': 'resultId,constructorId\n1,1\n2,1',
  });
  expect(spaces.flights).toMatchObject({
    fields: [{ name: 'id' }, {}, {}, { references: 'airlines' }, { references: 'airports' }],
  });
  expect(spaces.sprint_results).toEqual({
    fields: [
      { name: 'result_id', type: 'unsigned' },
      { name: 'constructor_ref_id', type: 'unsigned', references: 'constructors' },
    ],
  });
});

test('the report names documents, and a header that can be a row', async () => {
  const { spaces, report } = await adopt({
    'capitals.csv': 'France,Paris\nItaly,Rome\nSpain,Madrid',
    'readme2014.txt': 'Capitals\nof 2014',
    'sources.txt': 'Where the data is from\nAn atlas\nA globe',
  });
  expect(Object.keys(spaces)).toEqual(['capitals']);
  expect(report).toContain('Line 1 is skipped as the header: "France,Paris"');
  expect(report).toContain('readme2014.txt: warning: The file is left out');
  expect(report).toContain('sources.txt: The file looks like a document');
});

test('row numbers are no reference to a table that has the same column', async () => {
  const { spaces } = await adopt({
    'goals.csv': 'key_id,goal_id\n1,a\n2,b\n3,c',
    'squads.csv': 'key_id,n\n1,5\n2,5\n3,5\n4,5',
  });
  expect(spaces.goals.fields[1]).toEqual({ name: 'key_id', type: 'integer' });
});

test('a guessed plural is reported, with the way to choose another', async () => {
  const { report } = await adopt({ 'Mitglieder.csv': 'id,name\n1,Ann' });
  expect(report).toMatch(/the list is mitglieders\. .*singular: and plural:/);
});

test('--dates is announced only if no cell settles the order of day and month', async () => {
  const ambiguous = 'id,born\n1,03/04/1985';
  expect((await adopt({ 'users.csv': ambiguous })).advice).toContain('will ask for --dates');
  expect((await adopt({ 'users.csv': `${ambiguous}\n2,21/11/2009` })).advice).not.toContain('--dates');
});

import { expect, test, vi } from 'vitest';
import { buildGatewaySchema } from '../../../src/graphql/build-schema.js';
import { describeSpaces } from '../../../src/records/api/description.js';
import { findChildLists } from '../../../web/console/state/child-forms.js';
import { chooseFormLists, searchByName } from '../../../web/console/state/name-search.js';
import { findNeighborhood } from '../../../web/console/state/neighborhood.js';
import { layOutRelations } from '../../../web/console/state/relations-layout.js';
import { createManySpaces } from '../../support/many-spaces.js';

const declared = createManySpaces({ spaceCount: 45, fieldCount: 8 });
const schema = buildGatewaySchema(declared);
const describeAll = () => describeSpaces({ spaces: declared, schema }, { has: () => true });
const spaces = describeAll();

function getSpace(name: string) {
  const space = spaces.find(({ many }) => many === name);
  if (space === undefined) throw new Error(`There is no space ${name}`);
  return space;
}

function drawAround(name: string) {
  const center = getSpace(name);
  const { drawn, omitted } = findNeighborhood(center, spaces);
  return { ...layOutRelations(drawn, 4, center), omitted };
}

test('describing the spaces does not go through all mutations for each space', () => {
  const mutation = schema.getMutationType()?.getFields()['addOrganization'];
  if (mutation === undefined) throw new Error('The schema has no addOrganization');
  const { extensions } = mutation;
  const read = vi.fn<() => typeof extensions>(() => extensions);
  Object.defineProperty(mutation, 'extensions', { get: read });

  describeAll();
  expect(read.mock.calls.length).toBeLessThan(spaces.length / 4);
});

test.each([
  ['Invoice lines', ['invoiceLines']],
  ['invoice_lines', ['invoiceLines']],
  ['invoiceLines', ['invoiceLines']],
  ['lin inv', ['invoiceLines']],
  ['lines', ['lines', 'linesOfCredit', 'invoiceLines']],
  [' ', ['invoiceLines', 'linesOfCredit', 'lines']],
  ['(', []],
])('typing "%s" finds %j', (text, found) => {
  expect(searchByName(['invoiceLines', 'linesOfCredit', 'lines'], text, (name) => name)).toEqual(found);
});

test('the diagram of a hub fits on a screen, and each neighbor is drawn or listed', () => {
  const { boxes, omitted, height } = drawAround('organizations');
  expect(height).toBeLessThan(600);
  const names = [...boxes.map(({ space }) => space), ...omitted].map(({ many }) => many);
  expect(names.toSorted()).toEqual(spaces.map(({ many }) => many).toSorted());
});

test('the diagram of a link in a chain has only its own arrows, which all point to the right', () => {
  const { boxes, arrows } = drawAround('akRecords');
  const columns = Object.fromEntries(boxes.map(({ space, column }) => [space.many, column]));
  expect(columns).toEqual({ alRecords: 0, akRecords: 1, ajRecords: 2, organizations: 2 });
  expect(arrows.map(({ from, to }) => `${from} ${to}`).toSorted()).toEqual([
    'akRecords ajRecords',
    'akRecords organizations',
    'alRecords akRecords',
  ]);
});

function listShown(name: string, text: string): readonly string[] {
  const lists = findChildLists(getSpace(name), spaces, 'update');
  const family = { lists, children: { acRecords: [{}] }, changes: { adRecords: [] } };
  return chooseFormLists(family, text).map((list) => list.name);
}

test('the form of a hub shows the lists that are found or edited, and that of another space all', () => {
  expect(listShown('organizations', '')).toEqual(['acRecords', 'adRecords']);
  expect(listShown('organizations', 'bk')).toEqual(['bkRecords', 'acRecords', 'adRecords']);
  expect(listShown('akRecords', '')).toHaveLength(1);
});

import { EventEmitter, once } from 'node:events';
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { savePicture, useBrowser, type VisitOptions } from '../../../support/browser/browser.js';
import {
  badRequest,
  dropdownButton,
  showView,
  untilFeed,
  untilLeader,
} from '../../../support/browser/console-page.js';
import { useCluster } from '../../../support/cluster.js';
import { type TestGateway, startGateway } from '../../../support/gateway.js';

/* The search, the picker, the page of a row, and forms with children, in a shop. */

const id = { name: 'id', type: 'unsigned' };
const text = (name: string, more = {}) => ({ name, type: 'string', ...more });
const optional = (name: string) => text(name, { is_nullable: true });
const long = 'Wolfeschlegelsteinhausenbergerdorff & Daughters, Purveyors of Fine Recordings since 1897';
const shop = {
  customers: {
    fields: [
      id,
      ...['first_name', 'last_name', 'city'].map((name) => text(name)),
      optional('company'),
      text('note', { is_nullable: true, multiline: true, max: 2000 }),
      text('status', { values: ['new', 'in-progress'], default: 'in-progress' }),
      ...['street', 'state', 'country', 'postal_code', 'phone', 'fax', 'email'].map(optional),
      { name: 'born_on', type: 'date', is_nullable: true },
    ],
    rows: [
      [1, 'Maria', 'Example', 'Berlin', long, `${long}. ${long}.\nThe end`],
      [2, 'Maria', 'McDonald', 'Köln'],
      [3, 'Tom', 'Example', 'Paris'],
    ],
  },
  tracks: {
    label: ['title'],
    fields: [id, text('name', { unique: true }), text('title')],
    rows: [
      [1, 'a', '21'],
      [2, 'b', 'Hello'],
      [21, 'c', 'Rolling'],
    ],
  },
  invoices: {
    fields: [id, { name: 'customer_id', type: 'unsigned', references: 'customers' }, text('billing_street')],
    rows: [
      [7, 1, 'Main Street'],
      [8, 2, 'Side Street'],
    ],
  },
  lines: {
    fields: [
      id,
      { name: 'invoice_id', type: 'unsigned', references: 'invoices' },
      { name: 'track_id', type: 'unsigned', references: 'tracks' },
      { name: 'quantity', type: 'unsigned', min: 1 },
    ],
  },
  teams: {
    fields: [id, text('name'), optional('city')],
    rows: [
      [1, 'Red'],
      [2, 'Blue'],
      [3, 'Green'],
    ],
  },
  players: {
    fields: [id, text('name'), { name: 'team_id', type: 'unsigned', is_nullable: true, references: 'teams' }],
    rows: [
      [1, 'Ann', 1],
      [2, 'Bob', 1],
      [3, 'Cid', 2],
      [4, 'Dan', null],
    ],
  },
  albums: {
    fields: [id, text('title'), { name: 'price', type: 'decimal', is_nullable: true }],
  },
  album_tracks: {
    key: ['album_id', 'track_id'],
    fields: [
      { name: 'album_id', type: 'unsigned', references: 'albums', on_remove: 'cascade' },
      { name: 'track_id', type: 'unsigned', references: 'tracks' },
      { name: 'position', type: 'unsigned', min: 1 },
    ],
  },
};
const cluster = useCluster({
  names: ['instance001'],
  adjust: (config) => void Object.assign(Object(config).roles_cfg['roles.records'].spaces, shop),
});
let gateway: TestGateway;
beforeAll(async () => {
  gateway = await startGateway(cluster());
});
afterAll(() => gateway.stop());
const visit = useBrowser();

const open = async (address: string, options?: VisitOptions) =>
  (await visit(`${gateway.url}/#space=${address}`, options)).page;
const press = (page: Page, name: string) => page.getByRole('button', { name, exact: true }).click();
const eventually = <T>(read: () => Promise<T>) => expect.poll(read, { timeout: 30_000 });
const options = (page: Page) => eventually(() => page.locator('[role=option] > span').allTextContents());
const child = (page: Page, name: string) => page.getByRole('group', { name, exact: true });
const looks = [
  { width: 1280, colorScheme: 'light' },
  { width: 390, colorScheme: 'dark' },
] as const;

test('the search finds words in any field and any case, and ids', async () => {
  const page = await open('customers');
  for (const [words, names] of [
    ['maria example', ['Maria Example']],
    ['KOLN', ['Maria McDonald']],
    ['3', ['Tom Example']],
    ['example 1', ['Maria Example']],
  ] as const) {
    await page.getByLabel('Search').fill(words);
    await eventually(() => page.getByRole('button', { name: /^Edit / }).allTextContents()).toEqual(
      names.map((name) => `Edit ${name}`),
    );
  }
});

test('a row without a label is found by the row that it refers to', async () => {
  const page = await open('lines&edit=new');
  await page.locator('dialog').getByLabel('Invoice').pressSequentially('McDonald');
  await options(page).toEqual([expect.stringMatching(/^8/)]);
});

test('a text that is the id of one row and the label of another must be chosen', async () => {
  const page = await open('lines&invoiceId-eq=8&edit=new');
  const form = page.locator('dialog');
  await form.getByText('8 · invoice 8').waitFor();
  await form.getByLabel('Quantity').fill('1');
  await form.getByLabel('Track').fill('21');
  await options(page).toEqual(['21 · Rolling', '1 · 21']);
  await page.keyboard.press('Escape');
  await page.keyboard.press('Enter');
  await form.getByText('Several tracks have this id or name').waitFor();
  await options(page).toHaveLength(2);
  await savePicture(page, 'forms-choose');
  await page.getByRole('option', { name: '1 · 21' }).click();
  await form.getByText('Several tracks have this id or name').waitFor({ state: 'detached' });
  await press(page, 'Save');
  await form.waitFor({ state: 'detached' });
  expect(await gateway.ask('{ invoice(id: 8) { lines { nodes { trackId } } } }')).toMatchObject({
    invoice: { lines: { nodes: [{ trackId: '1' }] } },
  });
  await page.getByRole('link', { name: 'was added' }).click();
  expect(page.url()).toMatch(/&row=\d/);
});

test('a unique text stands for its row, and Tab takes the only suggestion', async () => {
  const page = await open('lines&edit=new');
  const track = page.locator('dialog [name=trackId]');
  await track.fill('c');
  await page.locator('.chosen-row', { hasText: '21 · Rolling' }).waitFor();
  await track.fill('hel');
  await options(page).toEqual(['2 · Hello']);
  await page.keyboard.press('Tab');
  expect(await track.inputValue()).toBe('2 · Hello');
});

test('a search that is too long for the labels of related rows offers to filter by them', async () => {
  const page = await open(`invoices&search=${'ab '.repeat(20)}`, { forgives: badRequest });
  await page.getByText('This search cannot look in customer.').waitFor();
  await page.getByText('not in related rows').waitFor();
  await savePicture(page, 'forms-related');
  await press(page, 'Customer › Last name');
  await page.getByLabel('Last name contains').fill('McDonald');
  await page.getByText('Side Street').waitFor();
});

test('an invalid choice in the address is reported, and is no option of a new row', async () => {
  const page = await open('customers&status-eq=IN_PROGRESS&edit=new');
  await page.getByText('Must be one of new, in-progress.').waitFor();
  await eventually(() => page.locator('dialog [name=status] option').allTextContents()).toEqual([
    '(default: in-progress)',
    'new',
    'in-progress',
  ]);
});

test.each(looks)('an invoice with three lines is saved once, by keyboard ($width px)', async (look) => {
  const page = await open('invoices&edit=new', { ...look, forgives: badRequest, intercepts: true });
  const { keyboard } = page;
  const keys = async (...all: readonly string[]) => {
    for (const key of all) await keyboard.press(key);
  };
  const street = `Street ${look.width}`;
  await page.locator('[name=customerId]:focus').waitFor();
  await keyboard.type('example');
  await options(page).toEqual(['1 · Maria Example', '3 · Tom Example']);
  await keys('ArrowDown', 'ArrowDown');
  await savePicture(page, `forms-picker-${look.width}`);
  await keys('Enter', 'Tab');
  await keyboard.type(street);
  await keys('Tab');
  for (const [at, line] of ['hello\t1', '2\t0', 'Rolling\tmany'].entries()) {
    await keys('Enter');
    await child(page, `Line ${at + 1}`)
      .locator('[role=combobox]:focus')
      .waitFor();
    for (const typed of line.split('\t')) {
      await keyboard.type(typed);
      await keys('Tab');
    }
    await keys('Tab');
  }
  await keys('Tab', 'Tab', 'Enter');
  await child(page, 'Line 2').locator('[name$=quantity][aria-invalid=true]:focus').waitFor();
  await child(page, 'Line 3').getByText('Must be an integer.').waitFor();
  await savePicture(page, `forms-children-${look.width}`);
  await child(page, 'Line 2').getByLabel('Quantity').fill('2');
  await child(page, 'Line 3').getByLabel('Quantity').fill('3');

  // The first response is lost.
  let isLost = false;
  await page.route('**/graphql', async (route) => {
    if (isLost || route.request().postDataJSON().operationName !== 'AddInvoice') return route.continue();
    isLost = true;
    await route.fetch();
    return route.fulfill({ body: '' });
  });
  await keys('Enter');
  await page.locator('dialog').waitFor({ state: 'detached' });
  const saved = `{ invoices(filter: { billingStreet: { eq: "${street}" } }) { nodes { customerId lines { nodes { trackId quantity } } } } }`;
  const nodes = ['2', '2', '21'].map((trackId, at) => ({ trackId, quantity: at + 1 }));
  expect(await gateway.ask(saved)).toMatchObject({
    invoices: { nodes: [{ customerId: '3', lines: { nodes } }] },
  });
});

test('the page of a row adds children to it, and follows their count', async () => {
  const page = await open('invoices&row=7');
  await page.getByRole('heading', { name: 'Lines 0' }).waitFor();
  await press(page, 'Edit');
  await press(page, 'Add line');
  await child(page, 'Line 1').getByLabel('Quantity').fill('4');
  await child(page, 'Line 1').getByLabel('Track').fill('999');
  await page.keyboard.press('Enter');
  await child(page, 'Line 1').locator('[role=combobox][aria-invalid=true]').fill('Hello');
  await page.keyboard.press('Enter');
  await page.getByRole('heading', { name: 'Lines 1' }).waitFor();
  await gateway.ask('mutation { addLine(input: { invoiceId: 7, trackId: 21, quantity: 5 }) { bookmark } }');
  await page.getByRole('heading', { name: 'Lines 2' }).getByRole('link').click();
  await page.getByTestId('count').getByText('2 lines').waitFor();
});

test('the page of a row follows its history, also beyond its removal', async () => {
  await gateway.ask('mutation { addTrack(input: { id: 30, name: "n", title: "Take 0" }) { bookmark } }');
  for (let take = 1; take <= 20; take += 1)
    await gateway.ask(`mutation { updateTrack(input: { id: 30, title: "Take ${take}" }) { bookmark } }`);
  const page = await open('tracks&row=30');
  const history = page.getByRole('region', { name: 'History' });
  await history.getByText('Title Take 19 → Take 20').waitFor();
  await gateway.ask('mutation { removeTrack(input: { id: 30 }) { bookmark } }');
  await history.getByText('Removed by 127.0.0.1 removeTrack').waitFor();
  await press(page, 'Show older changes');
  await history.getByText('Added by').waitFor();
  expect(await history.locator('ol > li').count()).toBe(22);
});

async function addAlbum(albumId: number): Promise<void> {
  const tracks = '[{ trackId: 1, position: 1 }, { trackId: 2, position: 2 }]';
  await gateway.ask(
    `mutation { addAlbum(input: { id: ${albumId}, title: "Blue", albumTracks: ${tracks} }) { bookmark } }`,
  );
}

const readAlbum = (albumId: number) =>
  gateway.ask(`{ album(id: ${albumId}) { title albumTracks { nodes { trackId position } } } }`);

async function save(page: Page): Promise<void> {
  await press(page, 'Save');
  await page.locator('dialog').waitFor({ state: 'detached' });
}

test('stored children are changed and removed with their parent, and a refusal loses nothing', async () => {
  await addAlbum(1);
  const page = await open('albums&row=1', { width: 390, forgives: badRequest });
  await press(page, 'Change album tracks');
  await page.locator('dialog [name=title]').fill('Red');
  await press(page, 'Remove stored album track 1:1');
  await child(page, 'Stored album track 1:2').getByLabel('Position').fill('0');
  await press(page, 'Add album track');
  await child(page, 'Album track 1').getByLabel('Position').fill('3');
  await child(page, 'Album track 1').getByLabel('Track').fill('Rolling');
  await page.keyboard.press('Enter');
  await child(page, 'Stored album track 1:2').locator('[aria-invalid=true]:focus').waitFor();
  expect(await readAlbum(1)).toMatchObject({ album: { title: 'Blue' } });

  await page.reload();
  await page.getByText('Not saved yet: Title, Album tracks.').waitFor();
  await child(page, 'Stored album track 1:2').getByLabel('Position').fill('7');
  await save(page);
  const nodes = [
    { trackId: '2', position: 7 },
    { trackId: '21', position: 3 },
  ];
  expect(await readAlbum(1)).toEqual({ album: { title: 'Red', albumTracks: { nodes } } });
});

test('a child that another user has changed or removed is written only after the user has seen that', async () => {
  await addAlbum(2);
  const page = await open('albums&edit=2');
  await press(page, 'Remove stored album track 2:1');
  await child(page, 'Stored album track 2:2').getByLabel('Position').fill('8');
  const changes = '{ update: [{ id: "2:1", position: 5 }], remove: [{ id: "2:2" }] }';
  await gateway.ask(`mutation { updateAlbum(input: { id: 2, albumTracks: ${changes} }) { bookmark } }`);

  await press(page, 'Save');
  await child(page, 'Stored album track 2:1').getByText('has changed in the meantime').waitFor();
  await savePicture(page, 'forms-child-conflict');
  await press(page, 'Show current values');
  await child(page, 'Stored album track 2:1').getByText('Changed in the meantime. Position: 5.').waitFor();
  await child(page, 'Album track 1').getByText('Saving adds it again.').waitFor();
  await savePicture(page, 'forms-child-rebased');
  await save(page);
  expect(await readAlbum(2)).toMatchObject({
    album: { albumTracks: { nodes: [{ trackId: '2', position: 8 }] } },
  });
});

async function putIn(page: Page, name: string): Promise<void> {
  await page.getByLabel('Put in an existing player').pressSequentially(name);
  await options(page).toHaveLength(1);
  await page.keyboard.press('Enter');
}

test('a player who is taken out of a team is not deleted, and the form names the player that is', async () => {
  const page = await open('teams&row=1');
  await press(page, 'Change players');
  await press(page, 'Take out stored player 1');
  await press(page, 'Delete stored player 2');
  await putIn(page, 'Cid');
  await page.getByText('Saving moves Cid here from Blue.').waitFor();
  await page.getByText('Saving deletes 1 player (Bob).').waitFor();
  await save(page);
  await page
    .getByText('Red was changed. Put in: 1 player (Cid). Taken out: 1 player (Ann). Deleted: 1 player (Bob)')
    .waitFor();
  expect(await gateway.ask('{ players(first: 2) { nodes { name teamId } } }')).toEqual({
    players: {
      nodes: [
        { name: 'Ann', teamId: null },
        { name: 'Cid', teamId: '1' },
      ],
    },
  });
});

test('a player whom another user has moved is put in only after the user has seen that', async () => {
  const read = () => gateway.ask('{ team(id: 3) { city } player(id: 4) { teamId } }');
  const page = await open('teams&row=3');
  await press(page, 'Change players');
  await page.getByLabel('City').pressSequentially('Bern');
  await putIn(page, 'Dan');
  await gateway.ask('mutation { updatePlayer(input: { id: 4, teamId: 2 }) { bookmark } }');
  await press(page, 'Save');
  await press(page, 'Show current values');
  await page.getByText('Changed in the meantime. Team: Blue.').waitFor();
  expect(await read()).toEqual({ team: { city: null }, player: { teamId: '2' } });
  await save(page);
  expect(await read()).toEqual({ team: { city: 'Bern' }, player: { teamId: '3' } });

  await press(page, 'Change players');
  await press(page, 'Take out stored player 4');
  await save(page);
  expect(await read()).toMatchObject({ player: { teamId: null } });
});

test('Enter before the suggestions have arrived puts in the row with this name, never guesses, and Save waits for it', async () => {
  await gateway.ask(`mutation {
    a: addPlayer(input: { name: "Eva" }) { bookmark }
    b: addPlayer(input: { name: "Evelyn" }) { bookmark }
    c: addPlayer(input: { name: "Flo" }) { bookmark }
  }`);
  const page = await open('teams&row=3', { intercepts: true });
  await press(page, 'Change players');
  const input = page.getByLabel('Put in an existing player');
  await input.pressSequentially('Zed\n');
  await page.getByText('“Zed” was not put in. No other player matches.').waitFor();
  await input.clear();
  await input.pressSequentially('Ev\n');
  await page.getByText('“Ev” was not put in. Choose one from the list.').waitFor();
  await options(page).toHaveLength(2);
  await savePicture(page, 'forms-put-in-ambiguous');
  await input.clear();

  const events = new EventEmitter();
  const released = once(events, 'release');
  await page.route('**/graphql', async (route) => {
    await released;
    return route.continue();
  });
  await input.pressSequentially('Evelyn\nFlo\n');
  await page.getByRole('button', { name: 'Save', exact: true }).press('Enter');
  events.emit('release');
  await page.getByText('Put in: 2 players (Evelyn, Flo)').waitFor();
  expect(await gateway.ask('{ team(id: 3) { players { nodes { name } } } }')).toEqual({
    team: { players: { nodes: [{ name: 'Evelyn' }, { name: 'Flo' }] } },
  });
});

test('an abandoned version does not return in the next edit', async () => {
  await gateway.ask('mutation { updateTeam(input: { id: 2, city: "Rome" }) { bookmark } }');
  const page = await open('teams&row=2');
  for (const abandon of [() => page.goBack(), () => page.keyboard.press('Escape')]) {
    await page.getByRole('button', { name: /^Put back/ }).click();
    await page.getByText('Saving puts back').waitFor();
    await abandon();
    await press(page, 'Edit');
    expect(await page.getByLabel('City').inputValue()).toBe('Rome');
    await press(page, 'Cancel');
  }
});

test('a visit of the Cluster view does not move the button Columns', async () => {
  const page = await open('teams');
  await untilLeader(page);
  await untilFeed(page, 'Live');
  const button = dropdownButton(page, 'Columns');
  const before = await button.boundingBox();
  await showView(page, 'Cluster');
  await page.locator('.drawing .node.leader').waitFor();
  await showView(page, 'Data');
  await untilFeed(page, 'Live');
  expect(await button.boundingBox()).toEqual(before);
});

test('the history marks what differs, and puts a version back, also of a removed row', async () => {
  const update = (values: string) =>
    gateway.ask(`mutation { updateAlbum(input: { id: 3, ${values} }) { bookmark } }`);
  const read = () => gateway.ask('{ album(id: 3) { title price } }');
  await gateway.ask(
    'mutation { addAlbum(input: { id: 3, title: "Kind of Blue", price: "1.250" }) { bookmark } }',
  );
  await update('title: "Kind of Red", price: null');
  const page = await open('albums&row=3', { timezoneId: 'Asia/Tokyo' });
  const history = page.getByRole('region', { name: 'History' });
  const putBackNewest = () =>
    history
      .getByRole('button', { name: /^Put back/ })
      .first()
      .click();
  await eventually(() => history.locator('del, ins').allTextContents()).toEqual(['Blue', 'Red', '1.250']);
  const time = history.locator('time').first();
  const isoTime = (await time.getAttribute('datetime')) ?? '';
  expect(await time.textContent()).toBe(`${isoTime.slice(0, 10)} ${isoTime.slice(11, 19)} UTC`);

  await putBackNewest();
  await page.getByText('Saving puts back the values from before').waitFor();
  await update('title: "Green"');
  await press(page, 'Save');
  await press(page, 'Show current values');
  await page.getByText('Saving replaces the current values. Title: Green.').waitFor();
  await save(page);
  expect(await read()).toEqual({ album: { title: 'Kind of Blue', price: '1.250' } });

  await update('price: null');
  await gateway.ask('mutation { removeAlbum(input: { id: 3 }) { bookmark } }');
  await history.getByText('Removed by').waitFor();
  await putBackNewest();
  await page.getByText('The album tracks that were removed with it do not return.').waitFor();
  await page.getByText(/ask your administrator to run “undo albums --transaction \S+”/).waitFor();
  await savePicture(page, 'forms-put-back');
  await save(page);
  await page.getByRole('heading', { name: 'Kind of Blue' }).waitFor();
  expect(await read()).toEqual({ album: { title: 'Kind of Blue', price: null } });
});

test.each(looks)('a row with 15 fields shows whole texts within the page ($width px)', async (look) => {
  const page = await open('customers&row=1', look);
  await page.getByRole('heading', { name: 'Maria Example' }).waitFor();
  await page.locator('dl').getByText('The end').waitFor();
  await page.locator('dl').getByText('in-progress', { exact: true }).waitFor();
  expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(look.width);
  await savePicture(page, `forms-page-${look.width}`);
  await press(page, 'Edit');
  expect(await page.locator('dialog [name=status] option:checked').textContent()).toBe('in-progress');
});

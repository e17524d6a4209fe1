import { withSettings } from '../cluster.js';

const id = { name: 'id', type: 'unsigned' };
const name = { name: 'name', type: 'string' };
const to = (one: string, references: string) => ({ name: `${one}_id`, type: 'unsigned', references });

const customers = ['Ada Lovelace', 'Grace Hopper', 'Alan Turing', 'Barbara Liskov', 'Edsger Dijkstra'];
const cities = ['London', 'New York', 'Manchester', 'Boston', 'Eindhoven'];

/** Twelve related spaces, with a cycle, a space that refers to itself, and a renamed one. */
export const shop = {
  invoices: {
    fields: [
      id,
      to('customer', 'customers'),
      { name: 'issued_on', type: 'date' },
      { name: 'city', type: 'string' },
      { name: 'status', type: 'string', values: ['open', 'in-progress', 'paid'] },
      { name: 'total', type: 'decimal' },
      { name: 'paid_at', type: 'datetime', is_nullable: true },
    ],
    rows: Array.from({ length: 120 }, (_, index) => {
      const [day, customer] = [new Date(Date.UTC(2025, 10, 1 + index)).toISOString(), ((index * 7) % 8) % 5];
      const status = ['paid', 'open', 'paid', 'in-progress'][index % 4];
      const row = [
        index + 1,
        customer + 1,
        day.slice(0, 10),
        cities[customer],
        status,
        `${((index * 37) % 200) + 9}.50`,
      ];
      return status === 'paid' ? [...row, day] : row;
    }),
  },
  invoice_lines: {
    fields: [id, { ...to('invoice', 'invoices'), on_remove: 'cascade' }, to('track', 'tracks')],
  },
  customers: {
    renamed_from: 'clients',
    fields: [id, name, { ...to('agent', 'employees'), is_nullable: true }],
    rows: customers.map((each, index) => [index + 1, each]),
  },
  employees: {
    fields: [id, name, { ...to('manager', 'employees'), is_nullable: true }, to('store', 'stores')],
  },
  stores: { fields: [id, name, { ...to('head', 'employees'), is_nullable: true }] },
  tracks: {
    fields: [
      id,
      name,
      to('album', 'albums'),
      to('genre', 'genres'),
      to('format', 'formats'),
      to('composer', 'artists'),
    ],
  },
  albums: { fields: [id, name, to('artist', 'artists')] },
  artists: { fields: [id, name] },
  genres: { fields: [id, name] },
  formats: { fields: [id, name] },
  playlists: { fields: [id, name, to('owner', 'customers')] },
  playlist_tracks: { fields: [id, to('playlist', 'playlists'), to('track', 'tracks')] },
};

export const withShop = withSettings({ spaces: shop });

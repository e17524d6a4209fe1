import type { TargetOptions } from '../harness/bench-targets.js';

/* Two spaces with the same fields: `bookings` has every kind of constraint, and `free_bookings` has none. */

const fields = [
  { name: 'id', type: 'unsigned' },
  { name: 'hotel', type: 'unsigned' },
  { name: 'room_id', type: 'unsigned', references: 'rooms' },
  { name: 'status', type: 'string', values: ['HELD', 'CONFIRMED'] },
  { name: 'starts_on', type: 'date' },
  { name: 'ends_on', type: 'date' },
  { name: 'email', type: 'string' },
  { name: 'receipt', type: 'varbinary', is_nullable: true },
];

const constraintsByField: Readonly<Record<string, object>> = {
  hotel: { immutable: true },
  room_id: { same: ['hotel'] },
  status: { transitions: { HELD: ['CONFIRMED'], CONFIRMED: ['HELD'] } },
  email: { lowercase: true, pattern: '^[^@ ]+@[^@ ]+$' },
  receipt: { max: 1_000 },
};

export const constrainedSpaces = {
  rooms: { fields: [fields[0], { ...fields[1], immutable: true }] },
  free_bookings: { fields },
  bookings: {
    checks: { ends_after_start: { ends_on: { gt: { field: 'starts_on' } } } },
    fields: fields.map((field) => ({ ...field, ...constraintsByField[field.name] })),
  },
};

export async function addConstrainedRows(cluster: TargetOptions['cluster'], count: number): Promise<void> {
  await cluster.addRows('rooms', 2, '{id, 1}');
  for (const space of ['bookings', 'free_bookings'])
    await cluster.addRows(space, count, `{id, 1, 1, 'HELD', '2027-01-01', '2027-01-02', 'a@a.org'}`);
}

/** A row gets two inputs in turn, so that each update changes a field of each constraint that allows a change. */
export function buildConstrainedInput(id: number, isFirstTurn: boolean): object {
  const changing = isFirstTurn
    ? { roomId: 2, status: 'CONFIRMED', endsOn: '2027-01-09', email: `Guest${id}@Example.org` }
    : { roomId: 1, status: 'HELD', endsOn: '2027-01-02', email: `Visitor${id}@Example.org` };
  return { id, hotel: 1, startsOn: '2027-01-01', receipt: 'UGFpZA==', ...changing };
}

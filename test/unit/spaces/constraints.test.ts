import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { parseDeclaration } from '../../../src/records/declaration/declaration.js';
import { describeFieldConstraints } from '../../../src/records/model/constraint-texts.js';
import { findField, findSpace } from '../../../src/records/model/space.js';
import { checkArbitrary, sampleFields } from '../../support/checks.js';

const id = { name: 'id', type: 'unsigned' };

interface Changes {
  /** Keys of `bookings`. */
  readonly space?: object;
  /** Keys of the fields of `bookings`, by name. */
  readonly fields?: Readonly<Record<string, object>>;
  /** Keys of `rooms.hotel`. */
  readonly target?: object;
}

function declareWith({ space, fields = {}, target }: Changes) {
  const bookingFields = [
    id,
    { name: 'hotel', type: 'unsigned' },
    { name: 'room_id', type: 'unsigned', references: 'rooms', is_nullable: true },
    { name: 'state', type: 'string', values: ['held', 'in-use', 'done'], default: 'held' },
    { name: 'starts_on', type: 'date' },
    { name: 'guest', type: 'string', is_nullable: true },
  ];
  return parseDeclaration({
    rooms: { fields: [id, { name: 'hotel', type: 'unsigned', immutable: true, ...target }] },
    bookings: { ...space, fields: bookingFields.map((field) => ({ ...field, ...fields[field.name] })) },
  });
}

const withCheck = (check: unknown, fields?: Changes['fields']): Changes => ({
  space: { checks: { valid: check } },
  ...(fields && { fields }),
});
const sameHotel = { room_id: { same: ['hotel'] } };
const setNull = { room_id: { on_remove: 'set_null' } };

describe('a mistake is reported at its path', () => {
  test.each<[Changes, string]>([
    [
      { fields: { room_id: { immutable: true, on_remove: 'set_null' } } },
      'fields[2].immutable: cannot be combined',
    ],
    [
      { fields: { guest: { transitions: { a: ['b'] } } } },
      'fields[5].transitions: is for a field with values',
    ],
    [{ fields: { state: { transitions: { held: 'done' } } } }, 'fields[3].transitions: must be a map from'],
    [
      { fields: { state: { transitions: { held: ['DONE'] } } } },
      'fields[3].transitions: has "DONE", which is not',
    ],
    [{ fields: { state: { transitions: { held: [] } } } }, 'fields[3].transitions: allows no change'],
    [
      { fields: { state: { transitions: { held: ['done'] }, immutable: true } } },
      'fields[3].transitions: cannot be',
    ],
    [{ fields: { guest: { same: ['hotel'] } } }, 'fields[5].same: is for a field that refers'],
    [{ fields: { room_id: { same: 'hotel' } } }, 'fields[2].same: must be a list'],
    [{ fields: { room_id: { same: ['room_id'] } } }, 'fields[2].same: must be a list of other fields'],
    [{ fields: { room_id: { same: ['guest'] } } }, 'fields[2].same: needs a field guest in rooms too'],
    [{ fields: sameHotel, target: { type: 'string' } }, 'fields[2].same: needs the type unsigned'],
    [
      { fields: sameHotel, target: { immutable: false } },
      'fields[2].same: needs immutable: true for rooms.hotel',
    ],
    [{ fields: sameHotel, target: { permission: 'hotels:see' } }, 'fields[2].same: would reveal rooms.hotel'],
    [{ space: { checks: [] } }, 'checks: must be a map of 1 to 100 named filters'],
    [
      { space: { checks: { 'a.b': { hotel: { gt: 0 } } } } },
      'checks.a.b: its name must have up to 60 letters',
    ],
    [withCheck('hotel > 0'), 'checks.valid: must be a filter'],
    [
      withCheck({ room: { hotel: { eq: 1 } } }),
      'checks.valid.room: is unknown; a check reads only its own row',
    ],
    [withCheck({ hotel: 1 }), 'checks.valid.hotel: must be a condition'],
    [withCheck({ hotel: { above: 1 } }), 'checks.valid.hotel.above: is unknown; use eq'],
    [
      withCheck({ guest: { ne: null } }),
      'checks.valid.guest.ne: must be a value of type string; for null, use is_null',
    ],
    [
      withCheck({ state: { in: ['held', 'gone'] } }),
      'checks.valid.state.in: must be a list of 1 to 100 values of held',
    ],
    [withCheck({ starts_on: { gt: 'today' } }), 'checks.valid.starts_on.gt: must be a value of type date'],
    [withCheck({ guest: { eq: { claim: 'sub' } } }), 'checks.valid.guest.eq: must not name a claim'],
    [
      withCheck({ hotel: { eq: { field: 'motel' } } }),
      'checks.valid.hotel.eq: must be a value, or name a field',
    ],
    [
      withCheck({ hotel: { eq: { field: 'guest' } } }),
      'checks.valid.hotel.eq: cannot compare the type unsigned',
    ],
    [
      withCheck({ guest: { contains: { field: 'guest' } } }),
      'checks.valid.guest.contains: cannot compare two',
    ],
    [
      withCheck({ guest: { starts_with: 'Dr' } }, { guest: { lowercase: true } }),
      'checks.valid.guest.starts_with: must be in lower case',
    ],
    [withCheck({ or: [] }), 'checks.valid.or: must be a list of at least one filter'],
    [
      withCheck(
        { or: [{ room_id: { is_null: false } }, { hotel: { eq: 1 } }] },
        { ...setNull, hotel: { read: false } },
      ),
      'checks.valid: would reveal hotel',
    ],
  ])('%j', (changes, start) => {
    const { problems } = declareWith(changes);
    expect(problems).toEqual([expect.stringContaining(`spaces.bookings.${start}`)]);
  });
});

test('the description of a field has its constraints, with the names of GraphQL', () => {
  const { spaces, problems } = declareWith({
    space: { checks: { named: { or: [{ state: { eq: 'held' } }, { guest: { is_null: false, ne: 'x' } }] } } },
    fields: { ...sameHotel, state: { transitions: { held: ['in-use', 'done'], 'in-use': ['done'] } } },
  });
  const bookings = findSpace('bookings', spaces);
  const describeField = (name: string) => describeFieldConstraints(bookings, findField(name, bookings));

  expect(problems).toEqual([]);
  expect(describeField('room_id')).toEqual(['It must refer to a row with the same hotel.']);
  expect(describeField('state')).toEqual([
    'A new row has held. The value can change from held to in_use or done, and from in_use to done.',
    'The check `named` requires state = held or (guest is not null and guest != "x").',
  ]);
});

test('every well-formed check is accepted', async () => {
  await fc.assert(
    fc.property(checkArbitrary, (check) => {
      const { spaces, problems } = parseDeclaration({
        samples: { checks: { valid: check }, fields: sampleFields },
      });
      expect(problems).toEqual([]);
      expect(spaces[0]?.constraints).toHaveLength(1);
    }),
  );
});

test('any value is a constraint or a problem, and is never dropped', async () => {
  const keys = fc.constantFrom('a', 'b', 'and', 'or', 'not', 'eq', 'gt', 'in', 'is_null', 'field');
  const anything = fc.anything({ key: keys, values: [keys, fc.nat(3), fc.boolean(), fc.constant(null)] });
  await fc.assert(
    fc.property(anything, (check) => {
      const { spaces, problems } = parseDeclaration({
        samples: { checks: { valid: check }, fields: sampleFields },
      });
      expect(spaces[0]?.constraints).toHaveLength(problems.length === 0 ? 1 : 0);
    }),
    { numRuns: 500 },
  );
});

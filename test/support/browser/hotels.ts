const id = { name: 'id', type: 'unsigned' };
const hotel = { name: 'hotel_id', type: 'unsigned', references: 'hotels', immutable: true };

/** Spaces with every kind of constraint. Both hotels have a room named Garden. */
export const hotelSpaces = {
  hotels: {
    fields: [id, { name: 'name', type: 'string' }],
    rows: [
      [1, 'Alpina'],
      [2, 'Bellevue'],
    ],
  },
  rooms: {
    fields: [id, hotel, { name: 'name', type: 'string' }],
    rows: [
      [1, 1, 'Attic'],
      [2, 1, 'Garden'],
      [3, 2, 'Garden'],
      [4, 2, 'Lake'],
    ],
  },
  bookings: {
    checks: { ends_after_start: { ends_on: { gt: { field: 'starts_on' } } } },
    fields: [
      id,
      { name: 'name', type: 'string', pattern: '^[A-Z]' },
      hotel,
      { name: 'room_id', type: 'unsigned', references: 'rooms', same: ['hotel_id'] },
      { name: 'starts_on', type: 'date' },
      { name: 'ends_on', type: 'date' },
      {
        name: 'status',
        type: 'string',
        values: ['on-hold', 'confirmed', 'canceled'],
        default: 'on-hold',
        transitions: { 'on-hold': ['confirmed', 'canceled'], confirmed: ['canceled'] },
      },
    ],
    rows: [
      [1, 'Ann', 1, 1, '2027-03-01', '2027-03-04', 'on-hold'],
      [2, 'Bob', 2, 4, '2027-03-05', '2027-03-08', 'confirmed'],
      [3, 'Cy', 1, 1, '2027-03-10', '2027-03-12', 'canceled'],
    ],
  },
  comments: {
    fields: [
      id,
      { name: 'booking_id', type: 'unsigned', references: 'bookings', same: ['hotel_id'] },
      hotel,
      { name: 'text', type: 'string' },
    ],
  },
};

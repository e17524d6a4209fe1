import { randomInt, randomUUID } from 'node:crypto';

const id = { name: 'id', type: 'unsigned' };

export const memorySpaces = {
  // The example of docs/sizing.md.
  tickets: {
    search: ['title'],
    fields: [
      id,
      { name: 'employee_id', type: 'unsigned', references: 'employees' },
      { name: 'created_at', type: 'datetime', default: 'now', index: true },
      { name: 'title', type: 'string' },
      { name: 'body', type: 'string' },
    ],
  },
  // Each type of a fixed size, and each kind of index.
  samples: {
    search: ['words'],
    indexes: [['status', 'day']],
    fields: [
      id,
      { name: 'amount', type: 'unsigned', index: true },
      { name: 'ratio', type: 'double' },
      { name: 'price', type: 'decimal' },
      { name: 'flag', type: 'boolean' },
      { name: 'token', type: 'uuid', index: true },
      { name: 'day', type: 'date' },
      { name: 'moment', type: 'datetime', default: 'now', index: true },
      { name: 'missing', type: 'string', is_nullable: true, index: true },
      { name: 'status', type: 'string', values: ['OPEN', 'DONE'] },
      { name: 'code', type: 'string', unique: true },
      { name: 'words', type: 'string', index: true, collation: 'unicode_ci' },
      { name: 'employee_id', type: 'unsigned', references: 'employees' },
    ],
  },
  notes: { fields: [id, { name: 'text', type: 'string', max: 1_000 }] },
};

/** Returns a random word of seven characters. */
const createWord = (): string => randomInt(36 ** 6, 36 ** 7).toString(36);

function createWords(count: number): string {
  return Array.from({ length: count }, createWord).join(' ');
}

export const createTicket = (employeeId: number) => ({
  employeeId,
  title: createWords(5),
  body: 'x'.repeat(150),
});

export const createSample = (employeeId: number) => ({
  amount: randomInt(2 ** 31),
  ratio: Math.random(),
  price: '1234.56',
  flag: true,
  token: randomUUID(),
  day: `2026-01-${randomInt(10, 32)}`,
  status: 'OPEN',
  code: createWords(2),
  words: createWords(3),
  employeeId,
});

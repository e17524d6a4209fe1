import { FakeRecords, type Row } from '../../support/fakes/fake-records.js';
import { declare } from '../../support/spaces.js';

/** Two spaces that refer to each other, one of them also to itself, with private fields. */
export const spaces = declare({
  departments: {
    fields: [
      { name: 'id', type: 'unsigned' },
      { name: 'title', type: 'string', unique: true },
      { name: 'head_id', type: 'unsigned', is_nullable: true, references: 'employees' },
    ],
  },
  employees: {
    description: 'A member of the staff.',
    fields: [
      { name: 'id', type: 'unsigned' },
      { name: 'name', type: 'string', index: true },
      { name: 'salary', type: 'unsigned', index: true, permission: 'salaries:read' },
      { name: 'email', type: 'string', is_nullable: true, unique: true, permission: 'emails:read' },
      { name: 'department_id', type: 'unsigned', is_nullable: true, references: 'departments' },
      {
        name: 'mentor_id',
        type: 'unsigned',
        is_nullable: true,
        references: 'employees',
        permission: 'mentors:read',
      },
    ],
  },
});

export const recordsWith = (departments: readonly Row[], employees: readonly Row[]): FakeRecords =>
  new FakeRecords(spaces, { departments, employees });

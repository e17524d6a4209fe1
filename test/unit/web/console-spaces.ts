import { buildGatewaySchema } from '../../../src/graphql/build-schema.js';
import { describeSpaces } from '../../../src/records/api/description.js';
import type { SpaceDescription } from '../../../web/spaces.js';
import { declare } from '../../support/spaces.js';

/** People with a field of every kind, and the departments that they refer to. */
export const spaces = declare({
  departments: {
    search: ['title'],
    fields: [
      { name: 'id', type: 'unsigned' },
      { name: 'title', type: 'string', unique: true, max: 10, is_nullable: true },
    ],
  },
  people: {
    singular: 'person',
    fields: [
      { name: 'id', type: 'unsigned' },
      { name: 'name', type: 'string', index: true },
      { name: 'salary', type: 'unsigned', index: true, permission: 'salaries:read', write: true },
      { name: 'is_active', type: 'boolean', default: true },
      { name: 'account', type: 'unsigned', max: 2 ** 60, is_nullable: true },
      { name: 'hired_at', type: 'datetime', is_nullable: true },
      { name: 'department_id', type: 'unsigned', is_nullable: true, references: 'departments' },
    ],
  },
});

export const schema = buildGatewaySchema(spaces);

/** What a client without these permissions gets. */
export const describeWithout = (...missing: readonly string[]): readonly SpaceDescription[] =>
  describeSpaces({ spaces, schema }, { has: (permission) => !missing.includes(permission) });

export function personSpace(...missing: readonly string[]): SpaceDescription {
  const space = describeWithout(...missing).find(({ many }) => many === 'people');
  if (space === undefined) throw new Error('people cannot be read');
  return space;
}

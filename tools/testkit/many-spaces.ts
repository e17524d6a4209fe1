import { type Adjust, sectionOf } from './private-config.js';
import type { LoadRequest, Workload } from './traffic.js';

/*
 * The declaration of a large application, such as an ERP system. All spaces refer to the first one, and each also to its predecessor.
 * Every fourth space inherits the rule of the first, and every tenth has a full-text search.
 */

export interface Shape {
  readonly spaceCount: number;
  /** At least 8. */
  readonly fieldCount: number;
}

const root = 'organizations';
const plainTypes = ['string', 'unsigned', 'boolean', 'datetime'];

/** Such as `ab_records`. */
function nameSpace(index: number): string {
  if (index === 0) return root;
  const letters = [Math.floor(index / 26), index % 26].map((digit) => String.fromCodePoint(97 + digit));
  return `${letters.join('')}_records`;
}

function declareSpace(index: number, fieldCount: number) {
  const references = [
    { name: 'organization_id', type: 'unsigned', references: root, is_nullable: true },
    { name: 'source_id', type: 'unsigned', references: nameSpace(Math.max(0, index - 1)), is_nullable: true },
  ];
  const fields: object[] = [
    { name: 'id', type: 'unsigned' },
    { name: 'title', type: 'string', index: true },
    { name: 'status', type: 'string', values: ['DRAFT', 'ACTIVE', 'CLOSED'], default: 'ACTIVE' },
    { name: 'amount', type: 'decimal', is_nullable: true },
    ...(index === 0 ? [] : references),
  ];
  for (let number = fields.length; number < fieldCount; number += 1)
    fields.push({ name: `detail${number}`, type: plainTypes[number % plainTypes.length], is_nullable: true });

  if (index === 0)
    return { fields, read: { status: { ne: 'CLOSED' } }, write: true, rows: [{ id: 1, title: 'First' }] };
  const inherits = index % 4 === 1;
  return {
    fields,
    read: inherits ? { organization: 'readable' } : true,
    write: inherits ? { organization: 'writable' } : true,
    ...(index % 10 === 1 && { search: ['title'] }),
  };
}

/** The last spaces lack one field each, so that this many new fields stay within the limits of a declaration. */
export const maxNewFields = 8;

/** Replaces the spaces of the default configuration. Each of the `newFields` goes into another space. */
export const declareManySpaces =
  ({ spaceCount, fieldCount }: Shape, newFields: readonly string[] = []): Adjust =>
  (config) => {
    const spaces = Array.from({ length: spaceCount }, (_, index) =>
      declareSpace(index, index < spaceCount - maxNewFields ? fieldCount : fieldCount - 1),
    );
    for (const [index, name] of newFields.entries())
      spaces.at(-1 - index)?.fields.push({ name, type: 'string', is_nullable: true });
    const entries = spaces.map((space, index) => [nameSpace(index), space]);
    sectionOf(config, 'roles_cfg', 'roles.records')['spaces'] = Object.fromEntries(entries);
  };

/** The requests of all shapes go to this many spaces, so that they differ only in the spaces that they do not use. */
const usedSpaceCount = 12;

function nameType(index: number): string {
  const [first = '', second = ''] = nameSpace(index);
  return `${first.toUpperCase()}${second}Record`;
}

function createRequest(query: string, { isWrite }: { isWrite: boolean }): LoadRequest {
  return { path: '/graphql', body: JSON.stringify({ query }), isWrite };
}

/** Adds a row to the space at an index, which must not be 0. */
export function createWrite(index: number): LoadRequest {
  const input = '{ title: "A row", amount: "12.50", organizationId: 1 }';
  return createRequest(`mutation { add${nameType(index)}(input: ${input}) { bookmark } }`, { isWrite: true });
}

function createRead(index: number): LoadRequest {
  const list = `${nameSpace(index).slice(0, 2)}Records`;
  return createRequest(`{ ${list}(first: 5) { nodes { title organization { title } } } }`, {
    isWrite: false,
  });
}

export const writes: Workload = {
  saturatingClients: 16,
  createRequest: (number) => createWrite(1 + (number % usedSpaceCount)),
};

export const readsAndWrites: Workload = {
  saturatingClients: 16,
  createRequest: (number) => (number % 5 === 0 ? createWrite : createRead)(1 + (number % usedSpaceCount)),
};

import type { CheckedRequest } from './check-response.js';
import { type EmployeeFixture, employeeAt, employees, firstNewId } from './dataset.js';

export interface Workload {
  readonly name: string;
  /** Sent in turn. */
  readonly requests: readonly [CheckedRequest, ...CheckedRequest[]];
}

/** Different ids, so that no server can respond from a cache. */
const pointReads = 500;
const aliases = 100;

const fields = '{ id name position salary }';
const pointQuery = `query PointRead($id: ID!) { employee(id: $id) ${fields} }`;
const listQuery = `query List($first: Int!) { employees(first: $first) { nodes ${fields} } }`;
const addMutation = `mutation AddEmployee($input: AddEmployeeInput!) { addEmployee(input: $input) { employee ${fields} } }`;

export const mutation: Workload = { name: 'mutation', requests: [addition()] };

/** In the order in which they are measured. */
export const workloads: readonly [Workload, ...Workload[]] = [
  { name: 'point read', requests: many(pointRead) },
  { name: 'list of 20', requests: [list(20)] },
  { name: 'list of 200', requests: [list(200)] },
  { name: 'different lists', requests: differentLists() },
  { name: '100 aliases', requests: [manyAliases()] },
  mutation,
  { name: '90 % reads', requests: many(mixed) },
];

/** Spread evenly over 3,000 buckets. The responses have no new ids, whose length depends on the sharding. */
export const workloadsByKey: readonly Workload[] = [
  { name: 'read by id', requests: many((index) => readOf(spread(index))) },
  {
    name: 'update by id',
    requests: many((index) =>
      writeOf('Update', { id: spread(index % (pointReads / 2)).id + 1, salary: index }),
    ),
  },
  { name: 'add', requests: [writeOf('Add', { name: 'New Employee', position: 'Newcomer', salary: 4_000 })] },
];

/** Only every second employee: the updates alternate the salaries of the others. */
function spread(index: number): EmployeeFixture {
  return employeeAt((index * 1_854) % 9_000);
}

function writeOf(kind: 'Add' | 'Update', input: Partial<EmployeeFixture>): CheckedRequest {
  const name = `${kind.toLowerCase()}Employee`;
  return request({
    operationName: kind,
    query: `mutation ${kind}($input: ${kind}EmployeeInput!) { ${name}(input: $input) { employee { salary } } }`,
    variables: { input },
    data: { [name]: { employee: { salary: input.salary } } },
  });
}

export function many(make: (index: number) => CheckedRequest, count = pointReads): Workload['requests'] {
  return [make(0), ...Array.from({ length: count - 1 }, (_, index) => make(index + 1))];
}

/** Of 11 to 30 employees: concurrent requests differ, so that no server can share their reads. */
function differentLists(): Workload['requests'] {
  return [list(11), ...Array.from({ length: 19 }, (_, index) => list(12 + index))];
}

/** Of ten: six point reads, three lists of 20, one mutation. */
function mixed(index: number): CheckedRequest {
  const remainder = index % 10;
  if (remainder === 9) return addition();
  return remainder % 3 === 2 || remainder === 7 ? list(20) : pointRead(index);
}

function pointRead(index: number): CheckedRequest {
  return readOf(employeeAt((index * 19) % pointReads));
}

function readOf(employee: EmployeeFixture): CheckedRequest {
  return request({
    operationName: 'PointRead',
    query: pointQuery,
    variables: { id: String(employee.id) },
    data: { employee: toGraphQL(employee) },
  });
}

function list(first: number): CheckedRequest {
  return request({
    operationName: 'List',
    query: listQuery,
    variables: { first },
    data: { employees: { nodes: employees(first).map(toGraphQL) } },
  });
}

/** The ids are in the document, as in a generated query. */
function manyAliases(): CheckedRequest {
  const wanted = employees(aliases);
  const selections = wanted.map(({ id }, index) => `employee${index}: employee(id: "${id}") ${fields}`);
  return request({
    operationName: 'Aliases',
    query: `query Aliases { ${selections.join(' ')} }`,
    variables: {},
    data: Object.fromEntries(wanted.map((employee, index) => [`employee${index}`, toGraphQL(employee)])),
  });
}

function addition(): CheckedRequest {
  const input = { name: 'New Employee', position: 'Newcomer', salary: 4_000 };
  return request({
    operationName: 'AddEmployee',
    query: addMutation,
    variables: { input },
    data: { addEmployee: { employee: { id: String(firstNewId), ...input } } },
  });
}

function request({
  data,
  ...sent
}: {
  operationName: string;
  query: string;
  variables: object;
  data: object;
}): CheckedRequest {
  return { body: JSON.stringify(sent), expected: JSON.stringify({ data }) };
}

function toGraphQL({ id, ...rest }: EmployeeFixture): object {
  return { id: String(id), ...rest };
}

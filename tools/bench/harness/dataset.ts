/** A row of the cluster, and its GraphQL object. */
export interface EmployeeFixture {
  readonly id: number;
  readonly name: string;
  readonly position: string;
  readonly salary: number;
}

const firstId = 100_001;
const positions = ['Engineer', 'Manager', 'Accountant', 'Designer', 'Support', 'Director', 'Analyst'];

export const employeeCount = 10_000;
/** Ids of added employees have one length, and so have the responses. */
export const firstNewId = 1_000_001;

/** Deterministic. */
export function employeeAt(index: number): EmployeeFixture {
  const id = firstId + index;
  return {
    id,
    name: `Employee ${id}`,
    position: positions[index % positions.length] ?? '',
    salary: 3_000 + ((index * 37) % 5_000),
  };
}

export const employees = (count: number, from = 0): readonly EmployeeFixture[] =>
  Array.from({ length: count }, (_, index) => employeeAt(from + index));

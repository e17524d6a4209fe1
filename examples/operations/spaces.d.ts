// Generated from config.yaml by `employee-gateway start` or `types`. Do not edit.

/** A member of the staff. */
export interface Employee {
  readonly id: number;
  readonly name: string;
  readonly position: string;
  /** In whole units of currency. Private: for a caller without `salaries:read`, reading it throws, and copies of the row lack it, unless `rows` bypasses this space. */
  readonly salary: number;
}

interface _Spaces {
  employees: {
    row: Employee;
    newRow: {
      id?: number | undefined;
      name: string;
      position: string;
      salary: number;
    };
    filter: {
      id?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      name?: { eq?: string; in?: readonly string[]; gt?: string; gte?: string; lt?: string; lte?: string; startsWith?: string; contains?: string; ne?: string };
      position?: { eq?: string; in?: readonly string[]; gt?: string; gte?: string; lt?: string; lte?: string; startsWith?: string; contains?: string; ne?: string };
      salary?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      and?: readonly _Spaces['employees']['filter'][];
      or?: readonly _Spaces['employees']['filter'][];
      not?: _Spaces['employees']['filter'];
      search?: string;
    };
    order: 'id' | 'name' | 'position' | 'salary';
    permission: 'employees:read' | 'employees:write' | 'salaries:read';
  };
}

declare module 'employee-gateway' {
  interface Spaces extends _Spaces {}
}

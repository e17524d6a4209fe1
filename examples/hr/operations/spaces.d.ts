// Generated from config.yaml by `employee-gateway start` or `types`. Do not edit.

export interface Allowance {
  readonly id: number;
  readonly employeeId: number;
  readonly title: string;
  readonly amount: string;
}

export interface Audit {
  readonly id: number;
  readonly employeeId: number;
  readonly changedAt: string;
  readonly author: string | null;
  readonly operation: string | null;
  readonly oldValues: unknown | null;
  readonly newValues: unknown;
}

export interface Department {
  readonly id: number;
  readonly title: string;
  readonly officeId: number;
  readonly parentId: number | null;
}

export interface Employee {
  readonly id: number;
  readonly login: string;
  readonly name: string;
  readonly position: string;
  readonly departmentId: number;
  readonly managerId: number | null;
  /** For one month. */
  readonly salary: string | null;
  readonly status: ('ACTIVE' | 'LEFT');
  /** Every user can read these values. */
  readonly custom: unknown | null;
}

export interface Office {
  readonly id: number;
  readonly city: string;
}

export interface Payslip {
  readonly id: string;
  readonly employeeId: number;
  readonly month: string;
  readonly gross: string;
}

export interface Profile {
  readonly id: number;
  readonly employeeId: number;
  readonly phone: string | null;
  readonly bornOn: string | null;
}

interface _Spaces {
  allowances: {
    row: Allowance;
    decimal: 'amount';
    newRow: {
      id?: number | undefined;
      employeeId: number;
      title: string;
      amount: string;
    };
    filter: {
      id?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      employeeId?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      title?: { eq?: string; in?: readonly string[]; gt?: string; gte?: string; lt?: string; lte?: string; startsWith?: string; contains?: string; ne?: string };
      amount?: { eq?: (string | (object & { toFixed(): string })); in?: readonly (string | (object & { toFixed(): string }))[]; gt?: (string | (object & { toFixed(): string })); gte?: (string | (object & { toFixed(): string })); lt?: (string | (object & { toFixed(): string })); lte?: (string | (object & { toFixed(): string })); ne?: (string | (object & { toFixed(): string })) };
      employee?: _Spaces['employees']['filter'];
      and?: readonly _Spaces['allowances']['filter'][];
      or?: readonly _Spaces['allowances']['filter'][];
      not?: _Spaces['allowances']['filter'];
      search?: string;
    };
    order: 'id' | 'employeeId' | 'title' | 'amount';
    permission: 'allowances:read' | 'allowances:write' | 'staff:manage';
  };
  audits: {
    row: Audit;
    newRow: {
      id?: number | undefined;
      employeeId: number;
      changedAt: string;
      author?: string | null | undefined;
      operation?: string | null | undefined;
      oldValues?: unknown | null | undefined;
      newValues: unknown;
    };
    filter: {
      id?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      employeeId?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      changedAt?: { eq?: string; in?: readonly string[]; gt?: string; gte?: string; lt?: string; lte?: string; ne?: string };
      author?: { eq?: string; in?: readonly string[]; gt?: string; gte?: string; lt?: string; lte?: string; startsWith?: string; contains?: string; isNull?: boolean; ne?: string };
      operation?: { eq?: string; in?: readonly string[]; gt?: string; gte?: string; lt?: string; lte?: string; startsWith?: string; contains?: string; isNull?: boolean; ne?: string };
      oldValues?: { isNull?: boolean };
      employee?: _Spaces['employees']['filter'];
      and?: readonly _Spaces['audits']['filter'][];
      or?: readonly _Spaces['audits']['filter'][];
      not?: _Spaces['audits']['filter'];
      search?: string;
    };
    order: 'id' | 'employeeId' | 'changedAt' | 'author' | 'operation';
    permission: 'audits:read' | 'audits:write' | 'staff:manage';
  };
  departments: {
    row: Department;
    derived: {
      readonly headcount: number;
    };
    newRow: {
      id?: number | undefined;
      title: string;
      officeId: number;
      parentId?: number | null | undefined;
    };
    children: {
      departments: ['departments', 'parentId'];
      employees: ['employees', 'departmentId'];
    };
    filter: {
      id?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      title?: { eq?: string; in?: readonly string[]; gt?: string; gte?: string; lt?: string; lte?: string; startsWith?: string; contains?: string; ne?: string };
      officeId?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      parentId?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; isNull?: boolean; ne?: number };
      headcount?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      office?: _Spaces['offices']['filter'];
      parent?: _Spaces['departments']['filter'];
      ancestors?: _Spaces['departments']['filter'];
      descendants?: _Spaces['departments']['filter'];
      departments?: _Spaces['departments']['filter'];
      employees?: _Spaces['employees']['filter'];
      and?: readonly _Spaces['departments']['filter'][];
      or?: readonly _Spaces['departments']['filter'][];
      not?: _Spaces['departments']['filter'];
      search?: string;
    };
    order: 'id' | 'title' | 'officeId' | 'parentId' | 'headcount';
    permission: 'departments:read' | 'departments:write' | 'staff:manage';
  };
  employees: {
    row: Employee;
    decimal: 'salary';
    derived: {
      readonly departmentTitle: string | null;
      readonly city: string | null;
      readonly shirtSize: string | null;
      readonly reportCount: number;
      readonly allowanceTotal: string;
      readonly grossPay: string | null;
    };
    newRow: {
      id?: number | undefined;
      login: string;
      name: string;
      position: string;
      departmentId: number;
      managerId?: number | null | undefined;
      salary: string;
      status?: ('ACTIVE' | 'LEFT') | undefined;
      custom?: unknown | null | undefined;
    };
    children: {
      allowances: ['allowances', 'employeeId'];
      audits: ['audits', 'employeeId'];
      reports: ['employees', 'managerId'];
      payslips: ['payslips', 'employeeId'];
      profiles: ['profiles', 'employeeId'];
    };
    filter: {
      id?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      login?: { eq?: string; in?: readonly string[]; gt?: string; gte?: string; lt?: string; lte?: string; startsWith?: string; contains?: string; ne?: string };
      name?: { eq?: string; in?: readonly string[]; gt?: string; gte?: string; lt?: string; lte?: string; startsWith?: string; contains?: string; ne?: string };
      position?: { eq?: string; in?: readonly string[]; gt?: string; gte?: string; lt?: string; lte?: string; startsWith?: string; contains?: string; ne?: string };
      departmentId?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      managerId?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; isNull?: boolean; ne?: number };
      salary?: { eq?: (string | (object & { toFixed(): string })); in?: readonly (string | (object & { toFixed(): string }))[]; gt?: (string | (object & { toFixed(): string })); gte?: (string | (object & { toFixed(): string })); lt?: (string | (object & { toFixed(): string })); lte?: (string | (object & { toFixed(): string })); ne?: (string | (object & { toFixed(): string })) };
      status?: { eq?: ('ACTIVE' | 'LEFT'); in?: readonly ('ACTIVE' | 'LEFT')[]; ne?: ('ACTIVE' | 'LEFT') };
      custom?: { isNull?: boolean };
      departmentTitle?: { eq?: string; in?: readonly string[]; gt?: string; gte?: string; lt?: string; lte?: string; startsWith?: string; contains?: string; isNull?: boolean; ne?: string };
      city?: { eq?: string; in?: readonly string[]; gt?: string; gte?: string; lt?: string; lte?: string; startsWith?: string; contains?: string; isNull?: boolean; ne?: string };
      shirtSize?: { eq?: string; in?: readonly string[]; gt?: string; gte?: string; lt?: string; lte?: string; startsWith?: string; contains?: string; isNull?: boolean; ne?: string };
      reportCount?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      allowanceTotal?: { eq?: (string | (object & { toFixed(): string })); in?: readonly (string | (object & { toFixed(): string }))[]; gt?: (string | (object & { toFixed(): string })); gte?: (string | (object & { toFixed(): string })); lt?: (string | (object & { toFixed(): string })); lte?: (string | (object & { toFixed(): string })); ne?: (string | (object & { toFixed(): string })) };
      grossPay?: { eq?: (string | (object & { toFixed(): string })); in?: readonly (string | (object & { toFixed(): string }))[]; gt?: (string | (object & { toFixed(): string })); gte?: (string | (object & { toFixed(): string })); lt?: (string | (object & { toFixed(): string })); lte?: (string | (object & { toFixed(): string })); isNull?: boolean; ne?: (string | (object & { toFixed(): string })) };
      department?: _Spaces['departments']['filter'];
      manager?: _Spaces['employees']['filter'];
      ancestors?: _Spaces['employees']['filter'];
      descendants?: _Spaces['employees']['filter'];
      allowances?: _Spaces['allowances']['filter'];
      audits?: _Spaces['audits']['filter'];
      reports?: _Spaces['employees']['filter'];
      payslips?: _Spaces['payslips']['filter'];
      profiles?: _Spaces['profiles']['filter'];
      profile?: _Spaces['profiles']['filter'];
      and?: readonly _Spaces['employees']['filter'][];
      or?: readonly _Spaces['employees']['filter'][];
      not?: _Spaces['employees']['filter'];
      search?: string;
    };
    order: 'id' | 'login' | 'name' | 'position' | 'departmentId' | 'managerId' | 'salary' | 'status' | 'departmentTitle' | 'city' | 'shirtSize' | 'reportCount' | 'allowanceTotal' | 'grossPay';
    permission: 'employees:read' | 'employees:write' | 'staff:manage';
  };
  offices: {
    row: Office;
    newRow: {
      id?: number | undefined;
      city: string;
    };
    children: {
      departments: ['departments', 'officeId'];
    };
    filter: {
      id?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      city?: { eq?: string; in?: readonly string[]; gt?: string; gte?: string; lt?: string; lte?: string; startsWith?: string; contains?: string; ne?: string };
      departments?: _Spaces['departments']['filter'];
      and?: readonly _Spaces['offices']['filter'][];
      or?: readonly _Spaces['offices']['filter'][];
      not?: _Spaces['offices']['filter'];
      search?: string;
    };
    order: 'id' | 'city';
    permission: 'offices:read' | 'offices:write' | 'staff:manage';
  };
  payslips: {
    row: Payslip;
    key: 'employeeId' | 'month';
    decimal: 'gross';
    newRow: {
      employeeId: number;
      month: string;
      gross: string;
    };
    filter: {
      employeeId?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      month?: { eq?: string; in?: readonly string[]; gt?: string; gte?: string; lt?: string; lte?: string; startsWith?: string; contains?: string; ne?: string };
      gross?: { eq?: (string | (object & { toFixed(): string })); in?: readonly (string | (object & { toFixed(): string }))[]; gt?: (string | (object & { toFixed(): string })); gte?: (string | (object & { toFixed(): string })); lt?: (string | (object & { toFixed(): string })); lte?: (string | (object & { toFixed(): string })); ne?: (string | (object & { toFixed(): string })) };
      id?: { eq?: string; in?: readonly string[]; ne?: string };
      employee?: _Spaces['employees']['filter'];
      and?: readonly _Spaces['payslips']['filter'][];
      or?: readonly _Spaces['payslips']['filter'][];
      not?: _Spaces['payslips']['filter'];
      search?: string;
    };
    order: 'id' | 'employeeId' | 'month' | 'gross';
    permission: 'payslips:read' | 'payslips:write' | 'staff:manage';
  };
  profiles: {
    row: Profile;
    newRow: {
      id?: number | undefined;
      employeeId: number;
      phone?: string | null | undefined;
      bornOn?: string | null | undefined;
    };
    filter: {
      id?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      employeeId?: { eq?: number; in?: readonly number[]; gt?: number; gte?: number; lt?: number; lte?: number; ne?: number };
      phone?: { eq?: string; in?: readonly string[]; gt?: string; gte?: string; lt?: string; lte?: string; startsWith?: string; contains?: string; isNull?: boolean; ne?: string };
      bornOn?: { eq?: string; in?: readonly string[]; gt?: string; gte?: string; lt?: string; lte?: string; isNull?: boolean; ne?: string };
      employee?: _Spaces['employees']['filter'];
      and?: readonly _Spaces['profiles']['filter'][];
      or?: readonly _Spaces['profiles']['filter'][];
      not?: _Spaces['profiles']['filter'];
      search?: string;
    };
    order: 'id' | 'employeeId' | 'phone' | 'bornOn';
    permission: 'profiles:read' | 'profiles:write' | 'staff:manage';
  };
}

declare module 'employee-gateway' {
  interface Spaces extends _Spaces {}
}

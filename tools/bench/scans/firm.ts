import type { GeneratedTable } from '../../testkit/generated-table.js';
import { SeededRandom } from '../../testkit/random.js';
import type { Question } from './answers.js';

/* A firm whose managers see the salaries below them, for derived fields and trees. `interns` is such a firm with a tenth of the rows. */

/** 100,000 people then have 12 levels. */
const reportsPerManager = 2.74;
const departmentCount = 1_000;
const officeCount = 40;

export const head = 1;
/** Returns a person with three levels below, which are about 30 people. */
export const findLead = (rowCount: number): number =>
  Math.max(head, Math.floor((0.9 * rowCount) / reportsPerManager ** 3));

const id = { name: 'id', type: 'unsigned' };
const isCaller = { login: { claim: 'sub' } };

const declarePeople = (space: string) => ({
  fields: [
    id,
    { name: 'login', type: 'string', unique: true },
    { name: 'department_id', type: 'unsigned', references: 'departments' },
    {
      name: 'manager_id',
      type: 'unsigned',
      is_nullable: true,
      references: space,
      inverse: 'reports',
      tree: true,
    },
    { name: 'salary', type: 'decimal', read: { or: [isCaller, { ancestors: isCaller }] } },
  ],
  derived: {
    department_title: { from: 'department.title' },
    city: { from: 'department.office.city' },
    report_count: { count: 'reports' },
  },
});

export const firmSpaces = {
  offices: { fields: [id, { name: 'city', type: 'string' }] },
  departments: {
    fields: [
      id,
      { name: 'title', type: 'string' },
      { name: 'office_id', type: 'unsigned', references: 'offices' },
    ],
  },
  workers: declarePeople('workers'),
  interns: declarePeople('interns'),
};

/** With the same indexes as the spaces. */
export const createFirmTables = `
  create table offices (id bigint primary key, city text not null);
  create table departments (id bigint primary key, title text not null, office_id bigint not null);
  create index on departments (office_id);
  create table workers (
    id bigint primary key, login text not null unique, department_id bigint not null, manager_id bigint, salary numeric not null
  );
  create index on workers (department_id);
  create index on workers (manager_id);
  create table interns (like workers including all)`;

/** Each table comes after the tables that it refers to. */
export function generateFirmTables(rowCount: number): readonly GeneratedTable[] {
  const random = new SeededRandom(5);
  const generateDepartment = (position: number) => ({
    id: position,
    title: `Team ${random.between(0, 2 ** 30).toString(36)}`,
    office_id: random.between(1, officeCount),
  });
  const generatePerson = (position: number) => ({
    id: position,
    login: String(position),
    department_id: random.between(1, departmentCount),
    manager_id: position === head ? null : Math.floor((position - 2) / reportsPerManager) + 1,
    salary: (random.between(200_000, 2_000_000) / 100).toFixed(2),
  });
  return [
    {
      name: 'offices',
      rowCount: officeCount,
      generateRow: (position) => ({ id: position, city: `City ${position}` }),
    },
    { name: 'departments', rowCount: departmentCount, generateRow: generateDepartment },
    { name: 'workers', rowCount, generateRow: generatePerson },
    { name: 'interns', rowCount: Math.round(rowCount / 10), generateRow: generatePerson },
  ];
}

/** For a caller to whom no rule applies. */
export const derivedQuestions: readonly Question[] = [
  {
    name: "page by the department's name",
    args: 'first: 20, orderBy: { field: DEPARTMENT_TITLE }',
    selection: 'nodes { id departmentTitle }',
    sql: 'select w.id, title from workers w join departments d on d.id = department_id order by title, w.id limit 20',
  },
  {
    name: 'page by the number of reports',
    args: 'first: 20, orderBy: { field: REPORT_COUNT, direction: DESC }',
    selection: 'nodes { id reportCount }',
    sql: `select id, coalesce(n, 0) from workers
      left join (select manager_id as id, count(*) n from workers group by 1) r using (id) order by 2 desc, 1 desc limit 20`,
  },
  {
    name: 'pay by city',
    selection: 'groups(by: [CITY]) { by { city } sum { salary } }',
    sql: 'select city, sum(salary) from workers join departments d on d.id = department_id join offices o on o.id = office_id group by 1',
  },
].map((question) => ({ ...question, list: 'workers' }));

export function listManagerQuestions(role: string, user: number): readonly Question[] {
  const team = `with recursive team as (select id, salary from workers where login = '${user}'
    union all select w.id, w.salary from workers w join team on w.manager_id = team.id)`;
  return [
    {
      name: `page by salary, ${role}`,
      args: 'first: 20, orderBy: { field: SALARY, direction: DESC }',
      selection: 'nodes { id salary }',
      sql: `${team} select id, salary from team order by salary desc, id desc limit 20`,
    },
    {
      name: `sum of salaries, ${role}`,
      selection: 'groups { sum { salary } }',
      sql: `${team} select sum(salary) from team`,
    },
  ].map((question) => ({ ...question, list: 'workers' }));
}

import { parse } from 'yaml';

type Spaces = Readonly<Record<string, object>>;

/* Declarations with typical row-level rules. */

export const tenants: Spaces = parse(`
projects:
  read: { tenant_id: { claim: tenant } }
  write: true
  fields:
    - { name: id, type: unsigned }
    - { name: tenant_id, type: string, index: true, default: { claim: tenant } }
`);

export const departments: Spaces = parse(`
departments:
  fields:
    - { name: id, type: unsigned }
    - { name: title, type: string }
employees:
  read:
    or:
      - { permission: 'employees:all' }
      - { login: { claim: sub } }
      - { department: { employees: { login: { claim: sub } } } }
  write: { permission: 'employees:all' }
  fields:
    - { name: id, type: unsigned }
    - { name: login, type: string, unique: true }
    - { name: department_id, type: unsigned, is_nullable: true, references: departments }
`);

export const salaries: Spaces = parse(`
employees:
  fields:
    - { name: id, type: unsigned }
    - { name: login, type: string, unique: true }
    - { name: manager_id, type: unsigned, is_nullable: true, references: employees }
    - name: salary
      type: unsigned
      read:
        or:
          - { permission: 'salaries:read' }
          - { login: { claim: sub } }
          - { manager: { login: { claim: sub } } }
      write: { permission: 'salaries:write' }
`);

export const articles: Spaces = parse(`
articles:
  read: { or: [{ is_public: { eq: true } }, { author: { claim: sub } }] }
  write: { author: { claim: sub } }
  fields:
    - { name: id, type: unsigned }
    - { name: author, type: string, index: true, default: { claim: sub } }
    - { name: is_public, type: boolean, default: false }
`);

export const withRows = (spaces: Spaces, rows: Readonly<Record<string, readonly unknown[]>>): Spaces =>
  Object.fromEntries(
    Object.entries(spaces).map(([name, space]) => [name, { ...space, rows: rows[name] ?? [] }]),
  );

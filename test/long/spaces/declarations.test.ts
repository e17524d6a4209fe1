// @module-tag tarantool-2: both versions must pass these tests.
import { execFile } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { parseTarantoolYaml } from '../../../src/config/tarantool-yaml.js';
import { packageRoot } from '../../../src/base/package-root.js';
import { parseDeclaration } from '../../../src/records/declaration/declaration.js';
import { declarableTypes } from '../../../src/records/declaration/field-key-definitions.js';
import { bundledProgram } from '../../../tools/testkit/bundled-program.js';
import { findFreePorts } from '../../../tools/testkit/free-ports.js';
import { writePrivateConfig } from '../../../tools/testkit/private-config.js';
import { asObject } from '../../../src/base/json.js';
import { compileSettings } from '../../support/compiled.js';
import { needs } from '../../support/needs.js';
import { findTestTarantool } from '../../support/tarantool.js';

const type = declarableTypes.join(', ');
const nameRule = 'must have up to 60 letters, digits and single underscores, and begin with a letter';
const id = '{name: id, type: unsigned}';
const title = '{name: title, type: string}';

const { path } = await findTestTarantool();

type Story = readonly [what: string, yaml: string, problems: readonly string[]];

const timeRule = 'must be of type datetime, such as "2026-01-31T12:00:00+01:00"';
const times: Story = [
  'times without an offset',
  `
  visits:
    fields: [${id}, {name: since, type: datetime, default: 2026-12-22}, {name: until, type: datetime}]
    rows:
      - [1, 2026-12-22T10:00, 2026-12-22T10:00:00+01:00]
  `,
  [`spaces.visits.fields[1].default: ${timeRule}, or now`, `spaces.visits.rows[0][1]: ${timeRule}`],
];

const fieldsNamed = (prefix: string, count: number, keys: string): string =>
  Array.from({ length: count }, (_, index) => `{name: ${prefix}${index}, type: string${keys}}`).join(', ');

function spacesWithFields(spaces: number, fields: number): string {
  const others = Array.from({ length: spaces - 1 }, (_, index) => `r${index}s: {fields: *fields}`);
  return [`as: {fields: &fields [${id}, ${fieldsNamed('a', fields - 1, '')}]}`, ...others].join('\n');
}

/** Each as YAML, with all of its problems. */
const declarations: readonly Story[] = [
  ['nothing', '', ['spaces: must be a map with at least one space']],
  [
    'a field written as name: type',
    `as: {fields: [${id}, {size: number}]}`,
    ['spaces.as.fields[1]: must be a map with name and type'],
  ],
  [
    'a label that names no fields',
    `
  as: {label: [name], fields: [${id}]}
  bs: {label: [], fields: [${id}]}
  cs: {label: [title, id], fields: [${id}, ${title}]}`,
    ['as', 'bs'].map((name) => `spaces.${name}.label: must be a list of different fields of the space`),
  ],
  [
    'a derived field in place of a stored field',
    `
  as:
    fields: [${id}, {name: size, type: unsigned}]
    derived: {twice: {multiply: [size, 2]}}
    key: [twice]
    indexes: [[size, twice]]
    unique: [[twice]]
    search: [twice]
    label: [twice]
    sharding_key: [twice]
    expires: twice`,
    ['key', 'indexes[0]', 'unique[0]', 'search', 'label', 'sharding_key', 'expires'].map(
      (key) =>
        `spaces.as.${key}: twice is a derived field, which is computed for each caller and never stored; use a stored field`,
    ),
  ],
  [
    'expires where it does not fit',
    `
  as: {expires: until, fields: [${id}]}
  bs: {expires: until, fields: [${id}, {name: until, type: date}]}
  cs: {expires: until, fields: [${id}, {name: until, type: datetime, default: now}]}
  ds: {expires: until, read_only: true, fields: [${id}, {name: until, type: datetime}]}
  es: {expires: [until], fields: [${id}, {name: until, type: datetime}]}
  fs: {expires: until, fields: [${id}, {name: until, type: datetime, is_nullable: true}]}`,
    [
      'spaces.as.expires: must be the name of a field of type datetime',
      'spaces.bs.expires: must be the name of a field of type datetime',
      'spaces.cs.expires: until is set to now, so rows would be removed at once; use a field that has the time of the removal',
      'spaces.ds.expires: is not for a space with read_only: true',
      'spaces.es.expires: must be a string',
    ],
  ],
  [
    'lowercase, patterns and limits of bytes where they do not fit',
    `
  as:
    fields:
      - {name: code, type: string, lowercase: true, pattern: '^a'}
      - {name: size, type: unsigned, lowercase: true, pattern: '^1'}
      - {name: a_id, type: string, references: as, lowercase: true, pattern: '^a'}
      - {name: state, type: string, values: [A], lowercase: true}
      - {name: kind, type: string, values: [A], pattern: '^A'}
      - {name: note, type: string, pattern: ''}
      - {name: photo, type: varbinary, min: 0.5}
      - {name: icon, type: varbinary, max: 2, default: aGV5}
  bs: {existing: true, fields: [${id}, {name: email, type: string, lowercase: true, pattern: '@'}]}
  cs:
    fields: [${id}, {name: email, type: string, lowercase: true, unique: true}]
    rows: [[1, Ann], [2, aNN]]
  `,
    [
      'spaces.as.fields[0].lowercase: is not for a key or a reference: ids are stored exactly as given',
      'spaces.as.fields[1].lowercase: is for strings only',
      'spaces.as.fields[1].pattern: is for strings only',
      'spaces.as.fields[2].lowercase: is not for a key or a reference: ids are stored exactly as given',
      'spaces.as.fields[2].pattern: is for strings only, not for references',
      'spaces.as.fields[3].values: cannot be combined with lowercase',
      'spaces.as.fields[4].values: cannot be combined with pattern',
      'spaces.as.fields[5].pattern: must not be empty',
      'spaces.as.fields[6]: min and max must be whole numbers from 0 on',
      'spaces.as.fields[7].default: must have at most 2 bytes',
      'spaces.bs.fields[1].lowercase: is not for an existing space: its owner can store upper case; use a pattern',
      'spaces.cs.rows[1][1]: rows[0] has this value already',
    ],
  ],
  [
    'a search in what is no text',
    `
  as: {search: [id], fields: [${id}]}
  bs: {search: [title, title], fields: [${id}, ${title}]}
  cs: {search: [], fields: [${id}]}
  ds: {search: title, fields: [${id}, ${title}]}
  `,
    [
      'spaces.as.search: must be a list of different fields of type string; the space has none',
      'spaces.bs.search: must be a list of different fields of type string; the space has title',
      'spaces.cs.search: must be a list of different fields of type string; the space has none',
      'spaces.ds.search: must be a list',
    ],
  ],
  [
    'former names that are taken, and a generated text',
    `
  rooms:
    renamed_from: halls
    removed: [title]
    fields: [${id}, ${title}, {name: label, type: string, renamed_from: id}]
  halls:
    fields: [{name: code, type: string, generated: true}, {name: size, type: unsigned, deprecated: 1}]
  `,
    [
      'spaces.halls.fields[0].generated: is for a key of one unsigned field, and not in an existing space',
      'spaces.halls.fields[1].deprecated: must be true, or a text',
      'spaces.rooms.renamed_from: must be a name that no declared space has or had',
      'spaces.rooms.fields[2].renamed_from: must be a name that no field of the space has or had',
      'spaces.rooms.removed[0]: must be a name that no field of the space has or had',
    ],
  ],
  ['a list of spaces', '[employees]', ['spaces: must be a map with at least one space']],
  [
    'names that were free in version 0.3.0',
    `
    topologies: {singular: layout, fields: [${id}, ${title}]}
    movies: {fields: [${id}, ${title}]}
    movie_orders: {fields: [${id}, ${title}]}
    statuses: {fields: [${id}, ${title}]}
    status: {fields: [${id}, ${title}]}
    `,
    [],
  ],
  [
    'names of spaces',
    `
    Rooms: {fields: [${id}, ${title}]}
    a__b: {fields: [${id}, ${title}]}
    c_: {fields: [${id}, ${title}]}
    changes: {fields: [${id}, ${title}]}
    requests: {fields: [${id}, ${title}]}
    bookmarks: {fields: [${id}, ${title}]}
    sheep: {plural: sheep, fields: [${id}, {name: title, type: text, values: [a]}]}
    wolves: {fields: [${id}, {name: sheep_id, type: unsigned, references: sheep}]}
    `,
    [
      `spaces.a__b: ${nameRule}`,
      'spaces.bookmarks.singular: is a reserved name; use another name, such as `singular: bookmark_row`',
      `spaces.c_: ${nameRule}`,
      'spaces.changes: is a reserved name; use another name, such as `app_changes:`',
      'spaces.requests: is a reserved name; use another name, such as `app_requests:`',
      'spaces.sheep.plural: must differ from the singular',
      'spaces.sheep.fields[1].type: must be string, not text',
    ],
  ],
  [
    'names of existing spaces',
    `
    a.b: {existing: true, singular: ab, plural: abs, fields: [${id}]}
    c-d: {existing: true, fields: [${id}]}
    cluster: {existing: true, singular: group, plural: groups, fields: [${id}]}
    requests: {existing: true, fields: [${id}]}
    склад-1: {existing: true, singular: item, plural: items, fields: [${id}]}
    `,
    [
      'spaces.a.b: must have up to 60 bytes of letters, digits, spaces and -:_, and not begin with _',
      `spaces.c-d: ${nameRule}`,
      'spaces.cluster: is a reserved name; use another name, such as `app_cluster:`',
    ],
  ],
  [
    'the form of spaces and fields',
    `
    a: 5
    bs: {fields: [${id}], colour: red}
    cs: {fields: {id: unsigned}, rows: 5, description: 7}
    ds: {fields: [${id}, title, {type: string}, {name: too-big, type: string}]}
    `,
    [
      'spaces.a: must be a map with fields',
      'spaces.bs.colour: is unknown; use add, checks, derived, description, existing, expires, fields, indexes, is_sync, key, label, mutations, plural, read, read_only, remove, removed, renamed_from, rows, rules, search, sharding_key, singular, unique, update, write',
      'spaces.cs.description: must be a string',
      'spaces.cs.rows: must be a list',
      'spaces.cs.fields: must be a list of 1 to 100 fields',
      'spaces.ds.fields[1]: must be a map with name and type',
      `spaces.ds.fields[2].name: ${nameRule}`,
      `spaces.ds.fields[3].name: ${nameRule}`,
    ],
  ],
  [
    'primary keys, indexes and existing spaces',
    `
    desks: {key: [room], is_sync: false, indexes: [[id]], unique: [[id, tags]], fields: [${id}, {name: tags, type: array}]}
    logs: {existing: true, rows: [[a]], fields: [{name: line, type: string, permission: 'lines:read'}]}
    maps: {fields: [{name: shape, type: map}, {name: logId, type: uuid, references: logs}]}
    pairs: {key: [id, title], rows: [[1, a], [1, a]], fields: [${id}, ${title}]}
    uses: {fields: [${id}, {name: pair_id, type: unsigned, references: pairs}]}
    `,
    [
      'spaces.desks.is_sync: can be false only with existing: true',
      'spaces.desks.key: must be a list of different fields of the space',
      'spaces.desks.indexes[0]: must be a list of 2 or more different fields of the space',
      'spaces.desks.unique[0]: a field of type array cannot be in a key or an index',
      'spaces.logs.rows: is not for an existing space',
      'spaces.logs.fields[0].permission: is unknown; use default, deprecated, description, enum_name, generated, index, inverse, inverse_row, lowercase, max, min, name, on_remove, pattern, references, renamed_from, same, type, unique, values',
      'spaces.maps.fields[0]: a field of type map cannot be in a key or an index',
      'spaces.maps.fields[1].type: must be string, as the primary key that it refers to',
      'spaces.uses.fields[1].references: the key of pairs must be a single field',
      'spaces.pairs.rows[1][0]: rows[0] has these values already',
    ],
  ],
  [
    'sharding keys',
    `
    bills: {sharding_key: [room], fields: [${id}]}
    carts: {sharding_key: [title], fields: [${id}, ${title}, {name: bucket_id, type: unsigned}]}
    desks: {sharding_key: [id], unique: [[title, id], {fields: [id], where: {code: {eq: a}}}, [title, code]], fields: [${id}, ${title}, {name: code, type: string, unique: true}]}
    fines: {sharding_key: [sum], fields: [{name: sum, type: decimal}]}
    items: {sharding_key: [title], key: [id, title], fields: [${id}, ${title}]}
    logs: {existing: true, sharding_key: [city], fields: [${id}, {name: city, type: string, is_nullable: true}]}
    maps: {existing: true, sharding_key: [title, bucket_id], fields: [${id}, ${title}, {name: bucket_id, type: unsigned}]}
    `,
    [
      'spaces.bills.sharding_key: must be a list of different fields of the space',
      'spaces.carts.sharding_key: title must be a part of the primary key: add it to key, or shard by the id',
      'spaces.carts.fields[2].name: is reserved in a sharded space',
      'spaces.desks.fields[2].unique: must contain the sharding key: a shard cannot check the rows of the others; remove it, or leave the space unsharded',
      'spaces.desks.unique[2]: must contain the sharding key: a shard cannot check the rows of the others; remove it, or leave the space unsharded',
      'spaces.fines.sharding_key: sum must have one of the types integer, number, string, unsigned, uuid',
      'spaces.logs.sharding_key: city cannot be nullable, or have a collation or a default',
      'spaces.logs.fields: must have the number of the bucket, named bucket_id',
      'spaces.maps.sharding_key: bucket_id is computed from this key, and cannot be a part of it',
    ],
  ],
  [
    'values and collations',
    `
    tasks:
      fields:
        - {name: id, type: string, values: [A]}
        - {name: a, type: string, values: [null, yes, 1, 'no', 'true', 2xl, C++, été, '', to-do, to do, 2xl]}
        - {name: b, type: unsigned, values: [1], collation: unicode_ci}
        - {name: c, type: string, values: [], collation: unicode}
        - {name: d, type: string, values: A B}
        - {name: e, type: string, values: [A], max: 5}
    users: {fields: [${id}, {name: role, type: string, values: [A, B], default: a}], rows: [[1, B], [2, 'B ']]}
    `,
    [
      'spaces.tasks.fields[0].values: is for strings only, not for references or a key named id',
      ...[0, 1, 2].map(
        (index) =>
          `spaces.tasks.fields[1].values[${index}]: must be a text: put quotes around yes, no, true, false, null and numbers`,
      ),
      ...[6, 7, 8].map(
        (index) =>
          `spaces.tasks.fields[1].values[${index}]: must have 1 to 60 ASCII letters and digits, with spaces or _-./: only between them: it becomes a name in GraphQL`,
      ),
      'spaces.tasks.fields[1].values[10]: is to_do in GraphQL, and so is values[9]',
      'spaces.tasks.fields[1].values[11]: is _2xl in GraphQL, and so is values[5]',
      'spaces.tasks.fields[2].values: is for strings only',
      'spaces.tasks.fields[2].collation: is for strings only',
      'spaces.tasks.fields[3].values: must be a list of 1 to 500 texts',
      'spaces.tasks.fields[3].collation: must be unicode_ci',
      'spaces.tasks.fields[4].values: must be a list',
      'spaces.tasks.fields[5].values: cannot be combined with max',
      'spaces.users.fields[1].default: must be one of A, B',
      'spaces.users.rows[1][1]: must be one of A, B',
    ],
  ],
  [
    'inverse names',
    `
    users:
      fields:
        - ${id}
        - {name: title, type: string, inverse: titles}
        - {name: a_id, type: unsigned, references: users, inverse: direct-reports}
        - {name: b_id, type: unsigned, references: users, inverse: b}
        - {name: c_id, type: unsigned, references: users, inverse: direct_reports}
        - {name: d_id, type: unsigned, references: users, inverse: directReports}
        - {name: e_id, type: unsigned, references: users, inverse: id}
    `,
    [
      'spaces.users.fields[1].inverse: is for a field with references only',
      `spaces.users.fields[2].inverse: ${nameRule}`,
      'spaces.users.fields[3].inverse: the name users.b in GraphQL is taken by spaces.users.fields[3]; use another name, such as `inverse: users_of_b`',
      'spaces.users.fields[5].inverse: the name users.directReports in GraphQL is taken by spaces.users.fields[4].inverse; use another name, such as `inverse: users_of_d`',
      'spaces.users.fields[6].inverse: the name users.id in GraphQL is taken by the gateway; use another name, such as `inverse: users_of_e`',
    ],
  ],
  [
    'keys of fields',
    `
    rooms:
      fields:
        - {name: id, type: unsigned, index: true, min: 5, references: rooms}
        - {name: title, type: varchar}
        - {name: size}
        - {name: floor, type: unsigned, nullable: true, index: yes please, min: one}
        - {name: key, type: string, permission: secret}
    `,
    [
      'spaces.rooms.fields[0].index: is not for a generated id; if clients give the ids, add generated: false',
      'spaces.rooms.fields[0].min: is not for a generated id; if clients give the ids, add generated: false',
      'spaces.rooms.fields[0].references: is not for a generated id; if clients give the ids, add generated: false',
      `spaces.rooms.fields[1].type: must be one of ${type}`,
      `spaces.rooms.fields[2].type: must be one of ${type}`,
      'spaces.rooms.fields[3].index: must be true or false, in lower case',
      'spaces.rooms.fields[3].min: must be a number',
      'spaces.rooms.fields[3].nullable: is unknown; use collation, default, deprecated, description, enum_name, immutable, index, inverse, inverse_row, is_nullable, lowercase, max, min, multiline, name, on_remove, on_update, ordered, pattern, permission, read, references, renamed_from, same, scale, transitions, tree, trim, type, unique, update, values, write',
      'spaces.rooms.fields[4].permission: must have the form salaries:read',
    ],
  ],
  [
    'a claim in on_update',
    `
    rooms:
      fields:
        - ${id}
        - {name: a, type: string, is_nullable: true, on_update: {claim: sub}, default: {claim: sub}}
        - {name: b, type: string, on_update: {claim: sub}}
        - {name: c, type: string, is_nullable: true, on_update: {claim: sub, else: x}}
        - {name: d, type: string, is_nullable: true, on_update: {claim: 1}}
        - {name: e, type: string, is_nullable: true, on_update: {}}
        - {name: f, type: datetime, is_nullable: true, on_update: {claim: iat}}
        - {name: g_id, type: unsigned, is_nullable: true, references: rooms, on_update: {claim: sub}}
      unique: [[id, a]]
    `,
    [
      'spaces.rooms.fields[2].on_update: a claim needs is_nullable: true, because a write without the claim stores null',
      'spaces.rooms.fields[3].on_update: must name one claim: { claim: sub }',
      'spaces.rooms.fields[4].on_update: must name one claim: { claim: sub }',
      'spaces.rooms.fields[5].on_update: must be now for a datetime, or name a claim: { claim: sub }',
      'spaces.rooms.fields[6].on_update: a claim is for the types string, unsigned, integer and uuid only',
      'spaces.rooms.fields[7].on_update: a claim is not for a reference or a unique field: a missing or repeated author would block updates',
      'spaces.rooms.unique[0]: cannot have a field with a claim in on_update: a repeated author would block updates',
    ],
  ],
  [
    'on_remove, on_update and now',
    `
    logs: {read_only: true, fields: [${id}, {name: log_id, type: unsigned, references: logs, on_remove: cascade}]}
    rooms:
      fields:
        - ${id}
        - {name: size, type: unsigned, on_remove: cascade, default: now}
        - {name: a_id, type: unsigned, references: rooms, on_remove: delete}
        - {name: b_id, type: unsigned, references: rooms, on_remove: set_null}
        - {name: c_id, type: unsigned, references: rooms, on_remove: restrict}
        - {name: day, type: date, default: now, on_update: true}
        - {name: seen, type: datetime, on_update: now}
        - {name: made, type: datetime, default: now, is_nullable: true}
        - {name: due, type: date, default: 2026-02-29}
    `,
    [
      'spaces.logs.fields[1].on_remove: is not for a space with read_only: true',
      'spaces.rooms.fields[1].on_remove: is for a field with references only',
      'spaces.rooms.fields[1].default: must be of type unsigned',
      'spaces.rooms.fields[2].on_remove: must be restrict, cascade or set_null',
      'spaces.rooms.fields[3].on_remove: set_null needs is_nullable: true',
      'spaces.rooms.fields[5].on_update: must be now for a datetime, or name a claim: { claim: sub }',
      'spaces.rooms.fields[6].on_update: needs default: now, or is_nullable: true',
      'spaces.rooms.fields[8].default: must be of type date, such as "2026-01-31", or now',
    ],
  ],
  [
    'types of other programs, each with one problem',
    `
    desks: {fields: [{name: id, type: int}, {name: room_id, type: int, references: rooms, default: x}], rows: [[A, B]]}
    rooms:
      fields:
        - ${id}
        - {name: open, type: bool, default: true}
        - {name: size, type: float, min: 0.5, default: 1.5}
        - {name: floor, type: int, min: -1}
        - {name: title, type: text, values: [a]}
        - {name: since, type: timestamp, default: 2026-12-22}
        - {name: 5, type: [string]}
      rows:
        - [1, true, 1.5, 2, Blue, 2026-12-22, A]
    `,
    [
      'spaces.desks.fields[0].type: must be integer, not int',
      'spaces.desks.fields[1].type: must be unsigned, as the primary key that it refers to',
      'spaces.rooms.fields[1].type: must be boolean, not bool',
      'spaces.rooms.fields[2].type: must be double, not float',
      'spaces.rooms.fields[3].type: must be integer, not int',
      'spaces.rooms.fields[4].type: must be string, not text',
      `spaces.rooms.fields[5].type: must be one of ${type}`,
      `spaces.rooms.fields[6].name: ${nameRule}`,
      `spaces.rooms.fields[6].type: must be one of ${type}`,
    ],
  ],
  [
    'limits and defaults',
    `
    rooms:
      fields:
        - ${id}
        - {name: title, type: string, min: 5, max: 4}
        - {name: code, type: string, max: 0}
        - {name: open, type: boolean, min: 1}
        - {name: floor, type: integer, min: -2, max: 9, default: 10}
        - {name: size, type: unsigned, default: -1}
        - {name: colour, type: string, default: white, is_nullable: true, unique: true}
        - {name: price, type: double, default: cheap}
        - {name: key, type: uuid, default: 5}
        - {name: depth, type: unsigned, min: -5}
        - {name: turns, type: integer, max: 1.5}
        - {name: rent, type: decimal, min: 0, max: 99.99, default: -0.01}
        - {name: deposit, type: decimal, min: 0.3, max: 0.2}
        - {name: tax, type: decimal, min: 0.30000000000000004}
        - {name: fee, type: decimal, max: 1e20}
        - {name: discount, type: decimal, min: 0.1, max: 0.3, default: '0.30'}
    `,
    [
      'spaces.rooms.fields[1]: min is greater than max',
      'spaces.rooms.fields[2]: min is greater than max',
      'spaces.rooms.fields[3]: min and max are for strings, bytes and numbers only',
      'spaces.rooms.fields[4].default: is outside its limits',
      'spaces.rooms.fields[5].default: must be of type unsigned',
      'spaces.rooms.fields[6].default: is not for a unique field',
      'spaces.rooms.fields[7].default: must be of type double',
      'spaces.rooms.fields[8].default: must be of type uuid, such as "6a8f5a1e-52a4-4f8b-a0a1-d80c9f7b1234"',
      'spaces.rooms.fields[9]: min and max must be whole numbers from 0 on',
      'spaces.rooms.fields[10]: min and max must be whole numbers',
      'spaces.rooms.fields[11].default: is outside its limits',
      'spaces.rooms.fields[12]: min is greater than max',
      'spaces.rooms.fields[13]: min and max must have up to 15 digits',
      'spaces.rooms.fields[14]: min and max must have up to 15 digits',
    ],
  ],
  times,
  [
    'first rows',
    `
    rooms:
      fields: [${id}, ${title}, {name: floor, type: integer, max: 9}, {name: open, type: boolean, default: true}]
      rows:
        - [1, Blue, 1]
        - [one, '', 10, maybe]
        - [2, Red]
        - [3, Green, 1, true, 5]
        - Yellow
    `,
    [
      'spaces.rooms.rows[1][0]: must be of type unsigned',
      'spaces.rooms.rows[1][1]: must be 1 to 200 characters long',
      'spaces.rooms.rows[1][2]: is outside its limits',
      'spaces.rooms.rows[1][3]: must be of type boolean',
      'spaces.rooms.rows[2][2]: must not be null: add a value for floor, or give that field a default or is_nullable',
      'spaces.rooms.rows[3]: must be a list of up to 4 values, or a map with names of fields',
      'spaces.rooms.rows[4]: must be a list of up to 4 values, or a map with names of fields',
    ],
  ],
  [
    'first rows that cannot be stored together',
    `
    desks:
      fields: [${id}, {name: label, type: string, unique: true}, {name: room_id, type: unsigned, references: rooms, is_nullable: true}]
      rows:
        - [1, "Caf\\u00e9", 7]
        - [2, "Cafe\\u0301 ", 8]
        - [1, A]
    hooks:
      fields: [${id}, {name: price, type: decimal, unique: true, is_nullable: true}, {name: hook_id, type: unsigned, references: hooks, is_nullable: true}]
      rows:
        - [null, 1.5, 2]
        - [2, '1.50', 3]
        - [1, null]
        - [null, null]
    rooms:
      fields: [${id}, {name: key, type: uuid, unique: true}]
      rows:
        - [7, 6A8F5A1E-52A4-4f8b-a0a1-d80c9f7b1234]
        - [9, 6a8f5a1e-52a4-4f8b-a0a1-d80c9f7b1234]
    `,
    [
      'spaces.desks.rows[1][1]: rows[0] has this value already',
      'spaces.desks.rows[2][0]: rows[0] has the id 1 already',
      'spaces.hooks.rows[1][1]: rows[0] has this value already',
      'spaces.hooks.rows[2][0]: rows[0] has the id 1 already',
      'spaces.hooks.rows[3][0]: rows[1] has the id 2 already',
      'spaces.rooms.rows[1][1]: rows[0] has this value already',
    ],
  ],
  [
    'texts and numbers',
    `
    rooms:
      fields:
        - ${id}
        - {name: title, type: string, max: 4}
        - {name: address, type: string, multiline: true, is_nullable: true}
        - {name: price, type: decimal, is_nullable: true}
        - {name: size, type: unsigned, is_nullable: true}
        - {name: open, type: boolean, multiline: true, is_nullable: true}
      rows:
        - [1, " Cafe\\u0301 ", "Main Street 5\\r\\n\\tBerlin", 19.99]
        - [2, "a\\nb", "a\\0b", 0.30000000000000004]
        - [3, "a\\tb", "a\\u009bb", '1e2']
        - [4, "\\u200b\\u200d", null, '12,5']
        - [5, Red, " ", 1e2, '5']
        - [6, A, null, ' +.5 ']
        - [7, B, null, '. 5']
        - [8, "a\\vb", "Main Street 5\\vBerlin\\fGermany"]
    walls: {fields: [${id}, {name: note, type: string, default: ''}]}
    `,
    [
      'spaces.rooms.fields[5].multiline: is for strings only',
      'spaces.rooms.rows[1][1]: must not contain a line break: that needs a field with type: text',
      'spaces.rooms.rows[1][2]: must not contain the control character U+0000',
      'spaces.rooms.rows[1][3]: must be of type decimal, such as "12.50"',
      'spaces.rooms.rows[2][1]: must not contain a tab: that needs a field with type: text',
      'spaces.rooms.rows[2][2]: must not contain the control character U+009B',
      'spaces.rooms.rows[3][1]: must not be blank',
      'spaces.rooms.rows[3][3]: must be of type decimal, such as "12.50"',
      'spaces.rooms.rows[4][2]: must not be blank',
      'spaces.rooms.rows[4][4]: must be of type unsigned',
      'spaces.rooms.rows[6][3]: must be of type decimal, such as "12.50"',
      'spaces.rooms.rows[7][1]: must not contain a line break: that needs a field with type: text',
      'spaces.walls.fields[1].default: must be 1 to 200 characters long',
    ],
  ],
  [
    'more indexes than a space can have',
    `
    desks: {fields: [${id}, ${fieldsNamed('a', 63, ', unique: true')}, ${fieldsNamed('b', 1, ', index: true')}]}
    rooms: {fields: [${id}, ${fieldsNamed('a', 63, ', unique: true')}, ${fieldsNamed('b', 2, ', index: true')}]}
    `,
    [
      'spaces.rooms.fields: need 129 indexes, but a space can have 128: index: true needs one, unique: true two',
    ],
  ],
  ['up to 5,000 fields', spacesWithFields(50, 100), []],
  [
    'more than 5,000 fields',
    spacesWithFields(51, 99),
    ['spaces: must have up to 5000 fields together, not 5049'],
  ],
  [
    // YAML's null has to be written: this is an empty text for Tarantool.
    'values that are left empty',
    `
    rooms:
      fields:
        - ${id}
        - {name: title, type: string, default: }
        - {name: note, type: string, min: 0, default: }
        - {name: size, type: unsigned, default: }
        - {name: price, type: decimal, default: null}
      rows:
        -
        - [1, Blue, x, 5, 7]
        - - 2
          -
          -
          - 5
          -
    `,
    [
      'spaces.rooms.fields[1].default: must be 1 to 200 characters long',
      'spaces.rooms.fields[3].default: must be of type unsigned',
      'spaces.rooms.rows[0]: must be a list of up to 5 values, or a map with names of fields',
      'spaces.rooms.rows[2][1]: must be 1 to 200 characters long',
      'spaces.rooms.rows[2][4]: must be of type decimal, such as "12.50"',
    ],
  ],
  [
    'references',
    `
    desks:
      fields:
        - ${id}
        - {name: room_id, type: unsigned, references: room}
        - {name: floor_id, type: string, references: floors}
        - {name: owner, type: unsigned, references: floors}
        - {name: next_id, type: unsigned, references: desks, min: 1}
    floors: {fields: [${id}, ${title}]}
    `,
    [
      'spaces.desks.fields[2].type: must be unsigned, as the primary key that it refers to',
      'spaces.desks.fields[4]: min and max are for strings, bytes and numbers only, not for references',
      'spaces.desks.fields[1].references: there is no space room',
      'spaces.desks.fields[3].name: must end in _id: it refers to a space',
    ],
  ],
  [
    'names that GraphQL would have twice',
    `
    employees:
      fields:
        - ${id}
        - {name: title, type: string}
        - {name: title, type: string}
        - {name: expected, type: string}
        - {name: idempotency_key, type: string}
        - {name: room, type: string}
        - {name: room_id, type: unsigned, references: rooms}
    employee_edges: {fields: [${id}, ${title}]}
    nodes: {singular: cluster_node, fields: [${id}, ${title}]}
    rooms: {fields: [{name: room_id, type: unsigned}, {name: employees, type: string}, {name: id, type: string}, {name: room_id, type: string}]}
    staff: {singular: employee, fields: [${id}, ${title}]}
    topology: {fields: [${id}, ${title}]}
    `,
    [
      'spaces.nodes: the name ClusterNode in GraphQL is taken by the gateway; use another name, such as `singular: cluster_node_row`',
      'spaces.staff: the name Employee in GraphQL is taken by spaces.employees; use another name, such as `singular: employee_row`',
      'spaces.topology: the name Topology in GraphQL is taken by the gateway; use another name, such as `singular: topology_row` and `plural: topology_rows`',
      'spaces.employees.fields[2]: the name employees.title in GraphQL is taken by spaces.employees.fields[1]; use another name, such as `name: title_value`',
      'spaces.employees.fields[3]: the name employees.expected in GraphQL is taken by the gateway; use another name, such as `name: expected_value`',
      'spaces.employees.fields[4]: the name employees.idempotencyKey in GraphQL is taken by the gateway; use another name, such as `name: idempotency_key_value`',
      'spaces.rooms.fields[3]: the name rooms.roomId in GraphQL is taken by spaces.rooms.fields[0]; use another name, such as `name: room_id_value`',
      'spaces.employees.fields[6]: the name employees.room in GraphQL is taken by spaces.employees.fields[5]; use another name, such as `name: room_ref_id`',
      'spaces.employees.fields[6]: the name rooms.employees in GraphQL is taken by spaces.rooms.fields[1]; use another name, such as `inverse: employees_of_room`',
    ],
  ],
  [
    'no mistakes',
    `
    addresses: {fields: [${id}, {name: street, type: string, min: 0, max: 500, default: ''}]}
    companies:
      description: A customer.
      fields:
        - ${id}
        - {name: name, type: string, unique: true, description: As registered.}
        - {name: home_address_id, type: unsigned, references: addresses, is_nullable: true}
        - {name: work_address_id, type: unsigned, references: addresses, is_nullable: true}
        - {name: revenue, type: unsigned, max: 18446744073709551615, permission: 'revenues:read'}
        - {name: growth, type: number, min: -1.5, max: 1.5, default: 0.5}
      rows:
        - [null, Ink, null, null, 5, -1]
    staff: {singular: person, fields: [${id}, {name: key, type: uuid, default: 6a8f5a1e-52a4-4f8b-a0a1-d80c9f7b1234}]}
    `,
    [],
  ],
];

test(
  'for the times of another program, a node names the version that has them',
  needs('Tarantool 2'),
  async () => {
    const yaml = `rooms: {existing: true, fields: [${id}, {name: since, type: datetime}]}`;
    const { spaces } = compileSettings({ spaces: asObject(parseTarantoolYaml(yaml).value) });
    const script = `local _, problems = require('records.declaration.declared_space').load(os.getenv('SPACE'), false)
      print(require('records.declaration.problems').text(problems[1]))
      os.exit()`;
    const { stdout } = await promisify(execFile)(path, ['-e', script], {
      cwd: `${packageRoot}cluster/instances.enabled/employees`,
      env: { SPACE: spaces['rooms']?.compiled },
    });
    expect(stdout).toBe(
      'spaces.rooms.fields[1]: datetime in an existing space needs Tarantool 2.10 or later\n',
    );
  },
);

test.each(declarations)('all problems are reported with their paths: %s', (_, yaml, problems) => {
  const found = parseDeclaration(parseTarantoolYaml(yaml).value).problems;
  expect(found.map((problem) => problem.replace(/ \(hint: .*\)/, ''))).toEqual(problems);
});

describe('with an invalid declaration, a command exits and lists all problems', () => {
  const name = 'instance001';
  let dataDir: string;
  let configPath: string;

  beforeAll(async () => {
    dataDir = await mkdtemp(join(tmpdir(), 'declaration-'));
    configPath = join(dataDir, 'config.yaml');
    const [port = 0] = await findFreePorts(1);
    await writePrivateConfig(configPath, {
      reader: null,
      addresses: { ports: new Map([[name, port]]) },
      adjust: (config) => {
        Object(config['roles_cfg'])['roles.records'].spaces.employees.fields.push(
          { name: 'email', type: 'text', values: ['a'] },
          { name: 'room_id', type: 'unsigned', references: 'rooms' },
        );
      },
    });
  });
  afterAll(() => rm(dataDir, { recursive: true }));

  test.each(['the gateway', 'employee-gateway check'])('%s', async (what) => {
    const args = [bundledProgram, what === 'the gateway' ? 'serve' : 'check'];
    const running = promisify(execFile)(process.execPath, args, {
      cwd: packageRoot,
      env: { CLUSTER_CONFIG: configPath },
    });
    const { stdout, stderr } = await running.then(
      () => expect.fail('It did not fail'),
      (error: { stdout: string; stderr: string }) => error,
    );
    expect(stdout + stderr).toContain('spaces.employees.fields[4].type: must be string, not text');
    expect(stdout + stderr).toContain('spaces.employees.fields[5].references: there is no space rooms');
  });
});

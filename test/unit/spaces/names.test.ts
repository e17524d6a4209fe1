import { isObjectType } from 'graphql';
import { expect, test } from 'vitest';
import { buildClusterFieldPermissions } from '../../../src/auth/field-permissions.js';
import { buildPermissionTable } from '../../../src/graphql/authorization/permission-table.js';
import { buildGatewaySchema } from '../../../src/graphql/build-schema.js';
import { parseDeclaration } from '../../../src/records/declaration/declaration.js';
import { builtInNames, listSpaceGraphqlNames, deriveSpaceNames } from '../../../src/records/model/names.js';
import { singularize } from '../../../src/records/model/plurals.js';
import { typeNames } from '../../../src/records/values/field-types.js';
import { likeVersion0_3, singulars } from '../../support/plurals.js';
import { declare } from '../../support/spaces.js';

test.each(singulars)('the singular of %s is %s', (name, singular) => {
  expect(singularize(name)).toBe(singular);
});

test.each(likeVersion0_3)('the singular of %s is the one of version 0.3.0', (name) => {
  const inVersion0_3 = /[^aeiou]ies$/.test(name)
    ? `${name.slice(0, -3)}y`
    : name.replace(/(?<=ss|x|[cs]h)es$|s$/, '');
  expect(singularize(name)).toBe(inVersion0_3);
});

test('the names of a space come from its name and its singular', () => {
  expect(deriveSpaceNames({ plural: 'office_rooms', singular: 'office_room' })).toEqual({
    supportTypes: expect.objectContaining({ order: 'OfficeRoomOrder', addManyInput: 'AddOfficeRoomsInput' }),
    changed: 'officeRoomChanged',
    changedRow: 'officeRoom',
    one: 'officeRoom',
    many: 'officeRooms',
    type: 'OfficeRoom',
    types: 'OfficeRooms',
    code: 'OFFICE_ROOM',
  });
});

test('every type and query of a schema belongs to a space or to the gateway', () => {
  const allFields = [
    ...typeNames.map((type) => ({ type })),
    { type: 'unsigned', max: 2 ** 64 },
    { type: 'unsigned', references: 'things' },
  ].flatMap((keys, index) => [
    { ...keys, name: `required_${index}_id` },
    { ...keys, name: `nullable_${index}_id`, is_nullable: true },
  ]);
  const spaces = declare({ things: { fields: [{ name: 'id', type: 'unsigned' }, ...allFields] } });
  const schema = buildGatewaySchema(spaces);
  const types = Object.values(schema.getTypeMap()).filter(({ name }) => !name.startsWith('__'));
  const queries =
    types
      .filter(isObjectType)
      .find(({ name }) => name === 'Query')
      ?.getFields() ?? {};
  const names = [...types.map(({ name }) => name), ...Object.keys(queries).map((name) => `Query.${name}`)];
  const givingWay = [
    'Query.topologies',
    'Query.node',
    'Node',
    'ChangeKind',
    'ThingChange',
    'IncrementThingInput',
    'ThingUniqueKey',
    'UpsertThingInput',
    'UpsertThingPayload',
    ...['Required16', 'Nullable16'].flatMap((relation) => [
      `NewThingOf${relation}Input`,
      `ThingsOf${relation}Input`,
    ]),
    ...['', 'Field', 'Key', 'Order'].map((suffix) => `ThingGroup${suffix}`),
    ...['Sums', 'Averages', 'Extremes', 'NumberField', 'OrderedField'].map((suffix) => `Thing${suffix}`),
    'Query.thingHistory',
    'ThingHistory',
    'ThingHistoryEntry',
    'ThingVersion',
    'DeclarationProblem',
    'ShardBuckets',
    'TopologySnapshot',
    'ArchiveStatus',
    'LeaderResignation',
    'LeadershipChangeCause',
    'NodeDelays',
    'NodeHealth',
    'NodeSickness',
    'ResignationObstacle',
    'SicknessReason',
  ];
  const takenIfUsed = [
    'JSON',
    ...['Base64', 'Date'].flatMap((name) => [name, `${name}Filter`, `Nullable${name}Filter`]),
  ];
  const expected = [
    ...builtInNames,
    ...givingWay,
    ...takenIfUsed,
    ...['Input', 'Item', 'Payload'].flatMap((suffix) =>
      ['Update', 'Remove', 'Upsert'].map((verb) => `${verb}Things${suffix}`),
    ),
    ...spaces.flatMap(({ names: own }) => listSpaceGraphqlNames(own)),
  ];
  expect(names.toSorted()).toEqual(expected.toSorted());
});

test.each([
  ['user', {}, 'user users USER'],
  ['KV', {}, 'kv kvs KV'],
  ['category', {}, 'category categories CATEGORY'],
  ['Order_Details', {}, 'orderDetail orderDetails ORDER_DETAIL'],
  ['chatRooms', {}, 'chatRoom chatRooms CHAT_ROOM'],
  ['address', { existing: true }, 'address addresses ADDRESS'],
  ['person', { plural: 'people' }, 'person people PERSON'],
  ['staff', { singular: 'member' }, 'member staff MEMBER'],
])('the space %s with %j has the names %s', (name, keys, expected) => {
  const spaces = declare({ [name]: { ...keys, fields: [{ name: 'ID', type: 'string' }] } });
  expect(spaces.map(({ names }) => `${names.one} ${names.many} ${names.code}`)).toEqual([expected]);
});

const fields = [
  { name: 'id', type: 'unsigned' },
  { name: 'title', type: 'string' },
];

test.each([
  ['topologies', 'layout', 'LayoutConnection!'],
  ['layouts', 'topologies', 'Topologies'],
])('the query topologies gives way to the space %s with the singular %s', (name, singular, type) => {
  const spaces = declare({ [name]: { singular, fields } });
  const schema = buildGatewaySchema(spaces);
  const queries = schema.getQueryType()?.getFields() ?? {};
  expect([queries['topologies']?.type, queries['topologies_']?.type].map(String)).toEqual([
    type,
    '[Topology!]!',
  ]);
  const permissions = buildPermissionTable(schema, buildClusterFieldPermissions(spaces));
  expect(permissions.get('Query.topologies')).toEqual([`${name}:read`]);
  expect(permissions.get('Query.topologies_')).toEqual(['cluster:read']);
});

test.each([
  ['movies', 'movie_orders', 'movy'],
  ['statuses', 'status', 'statuse'],
])('the English singular of %s gives way to %s, with a warning', (name, other, one) => {
  const { spaces, problems, warnings } = parseDeclaration({ [name]: { fields }, [other]: { fields } });
  expect(problems).toEqual([]);
  expect(spaces.find((space) => space.name === name)?.names).toMatchObject({ one, many: name });
  expect(warnings).toContainEqual(
    expect.stringContaining(`spaces.${name}: GraphQL calls one of its rows "${one}"`),
  );
});

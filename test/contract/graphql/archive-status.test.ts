import { assertObjectType, validateSchema } from 'graphql';
import { expect, test } from 'vitest';
import { buildGatewaySchema } from '../../../src/graphql/build-schema.js';
import { declare } from '../../support/spaces.js';
import { startGateway } from '../http/gateway-under-test.js';

test('topology has the archive while the leader reports one', async () => {
  await using gateway = await startGateway();
  const query = async () => (await gateway.post('{ topology { archive { ageSeconds isRunning } } }')).body;
  expect(await query()).toEqual({ data: { topology: { archive: null } } });

  const archive = { ageSeconds: 90.5, isRunning: true };
  gateway.replicaSet.observeNode('instance001', {}, { archive });
  expect(await query()).toEqual({ data: { topology: { archive } } });

  gateway.replicaSet.loseLeader();
  expect(await query()).toEqual({ data: { topology: { archive: null } } });
});

test('the type for the archive gives way to a type of the project', () => {
  const fields = [
    { name: 'id', type: 'unsigned' },
    { name: 'status', type: 'string', values: ['open'] },
  ];
  const schema = buildGatewaySchema(declare({ archives: { fields } }));
  const printFieldType = (type: string, field: string) =>
    String(assertObjectType(schema.getType(type)).getFields()[field]?.type);
  expect(validateSchema(schema)).toEqual([]);
  expect(printFieldType('Archive', 'status')).toBe('ArchiveStatus');
  expect(printFieldType('Topology', 'archive')).toBe('ArchiveStatus_');
});

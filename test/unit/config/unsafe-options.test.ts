import { expect, test } from 'vitest';
import { findUnsafeOptions } from '../../../src/config/options/unsafe-options.js';

function listRisks(options: object, roles = ['roles.records']): readonly string[] {
  const groups = { group: { replicasets: { replicaset: { instances: { a1: {} } } } } };
  return findUnsafeOptions({ roles, groups, ...options }).map(({ risk }) => risk);
}

const plain = { uri: '127.0.0.1:3301' };
const encrypted = { uri: '127.0.0.1:3302', params: { transport: 'ssl' } };

test.for([
  [{ compat: { box_cfg_replication_mode: 'new' } }, 'compat.box_cfg_replication_mode is new'],
  [{ security: { auth_type: 'pap-sha256' } }, 'security.auth_type is pap-sha256'],
  [{ iproto: { listen: [encrypted, plain] } }, 'the transport ssl'],
  [{ iproto: { listen: [plain], advertise: { peer: encrypted } } }, 'the transport ssl'],
] as const)('%j is refused for nodes with the role', ([options, risk]) => {
  expect(listRisks(options)).toEqual([expect.stringContaining(risk)]);
  expect(listRisks(options, [])).toEqual([]);
});

test.for([
  { compat: { box_cfg_replication_mode: 'old' } },
  { iproto: { listen: [plain, encrypted] } },
  { iproto: { listen: [encrypted, plain], advertise: { peer: plain } } },
])('%j is accepted', (options) => {
  expect(listRisks(options)).toEqual([]);
});

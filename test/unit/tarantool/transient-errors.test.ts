import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { packageRoot } from '../../../src/base/package-root.js';

/* The gateway and the nodes each have a table of the errors of Tarantool that say nothing about a request. */

const read = (path: string) => readFileSync(packageRoot + path, 'utf8');

/** The code of the gateway by the name of an error, from the comments of its table. */
const codesOfGateway = new Map(
  [...read('src/tarantool/errors.ts').matchAll(/\[\d+, \{ code: '(\w+)'.*\/\/ ([A-Z_]+)/g)].map(
    ([, code = '', name = '']) => [name, code],
  ),
);

const luaTable = read('cluster/instances.enabled/employees/replicaset/transient_errors.lua');
const codesOfNodes = new Map(
  [...luaTable.matchAll(/^ {4}([A-Z_]+) = \{([^}]*)\}/gm)].flatMap(([, code = '', names = '']) =>
    (names.match(/[A-Z_]+/g) ?? []).map((name) => [name, code] as const),
  ),
);

const transientCodes = new Set(['READ_ONLY', 'TRY_AGAIN', 'QUORUM_UNCONFIRMED']);

test('the nodes take the same errors for transient as the gateway', () => {
  // A rebuild must stop for lack of memory, and only a request over the network has a schema version.
  const onlyForGateway = ['MEMORY_ISSUE', 'WRONG_SCHEMA_VERSION'];
  const ofGateway = [...codesOfGateway].filter(([, code]) => transientCodes.has(code)).map(([name]) => name);

  expect([...codesOfNodes.keys(), ...onlyForGateway].toSorted()).toEqual(ofGateway.toSorted());
});

test('where a node says that nothing was applied, the gateway has the same code', () => {
  const notApplied = [...codesOfNodes].filter(([, code]) => code !== 'NODE_FAILURE');
  expect(notApplied).not.toEqual([]);
  expect(notApplied.map(([name]) => [name, codesOfGateway.get(name)])).toEqual(notApplied);
});

import { readdirSync, readFileSync } from 'node:fs';
import { posix } from 'node:path';
import { expect, test } from 'vitest';
import { packageRoot } from '../../../src/base/package-root.js';

/** From the top down: each folder requires only itself and what stands below it. */
const order = [
  'archive',
  'backup',
  'tarantool2',
  'internal/config',
  'roles',
  'container',
  'records/operator',
  'records',
  'records/comparison',
  'records/schema',
  'records/upgrades',
  'records/rebuild',
  'records/sharding',
  'records/expiry',
  'records/write',
  'records/tasks',
  'records/constraints',
  'records/read',
  'records/moments',
  'records/blocks',
  'records/changes',
  'records/storage',
  'records/catalog',
  'records/releases',
  'records/declaration',
  'records/values',
  'replicaset/health',
  'replicaset/joins',
  'replicaset',
];

const application = `${packageRoot}cluster/instances.enabled/employees/`;
const files = readdirSync(application, { recursive: true, encoding: 'utf8' }).filter((name) =>
  name.endsWith('.lua'),
);

/** The files of the application that each one requires, also inside a function or with pcall(). */
const required = new Map(
  files.map((file) => [
    file,
    [...readFileSync(application + file, 'utf8').matchAll(/(?<=\brequire[(,] ?')[\w.]+/g)]
      .map(([name]) => `${name.replaceAll('.', '/')}.lua`)
      .filter((name) => files.includes(name)),
  ]),
);

const levelOf = (file: string): number => order.indexOf(posix.dirname(file));

test('every Lua file is in a listed folder', () => {
  expect(files.filter((file) => levelOf(file) === -1)).toEqual([]);
});

test('every require follows the order of the folders', () => {
  const upwards = [...required].flatMap(([file, others]) =>
    others.filter((other) => levelOf(other) < levelOf(file)).map((other) => `${file} requires ${other}`),
  );
  expect(upwards).toEqual([]);
});

test('no Lua file requires itself through others', () => {
  const inCycles = files.filter((file) => {
    const reached = new Set(required.get(file));
    for (const other of reached) for (const next of required.get(other) ?? []) reached.add(next);
    return reached.has(file);
  });
  expect(inCycles).toEqual([]);
});

test('no text is joined with the byte 255, at which LuaJIT of Tarantool 2.6 crashes', () => {
  const joins = /\.\. ?'\\(255|xff)'|'\\(255|xff)' ?\.\./i;
  expect(files.filter((file) => joins.test(readFileSync(application + file, 'utf8')))).toEqual([]);
});

test('only transaction_end.lua uses the triggers of a rollback, which also run for a savepoint', () => {
  const users = files.filter((file) => readFileSync(application + file, 'utf8').includes('box.on_rollback'));
  expect(users).toEqual(['replicaset/transaction_end.lua']);
});

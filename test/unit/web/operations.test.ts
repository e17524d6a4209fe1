import { parse, validate } from 'graphql';
import { expect, expectTypeOf, test } from 'vitest';
import { buildGatewaySchema } from '../../../src/graphql/build-schema.js';
import type { TopologySnapshot } from '../../../src/leadership/leadership.type.js';
import * as operations from '../../../web/console/graphql/operations.js';

test('the operations of the console are valid for the schema', () => {
  const schema = buildGatewaySchema([]);
  for (const { text } of Object.values(operations)) expect(validate(schema, parse(text))).toEqual([]);
});

/** A value after JSON.stringify and JSON.parse. */
type Json<T> = T extends Date ? string : T extends object ? { readonly [Key in keyof T]: Json<T[Key]> } : T;

test('their results have the types of the gateway', () => {
  expectTypeOf<Json<TopologySnapshot>>().toExtend<operations.Snapshot>();
});

import { setImmediate as nextTurn } from 'node:timers/promises';
import * as fc from 'fast-check';
import { pino } from 'pino';
import { expect, test } from 'vitest';
import { listAllPermissions } from '../../../src/auth/field-permissions.js';
import { allowAll, type Identity } from '../../../src/auth/identity.js';
import { executePrepared } from '../../../src/graphql/execute-prepared.js';
import { defaultLimits } from '../../../src/graphql/limits/limits.js';
import { Pipeline } from '../../../src/graphql/pipeline.js';
import type { Space, SpaceField } from '../../../src/records/model/space.js';
import { getFieldType, fieldTypes, typeNames } from '../../../src/records/values/field-types.js';
import { FakeRecords, type Row, type Value } from '../../support/fakes/fake-records.js';
import { FakeReplicaSet, unsharded } from '../../support/fakes/fake-replica-set.js';
import { identityWith } from '../../support/fakes/identities.js';
import { ManualClock } from '../../support/fakes/manual-clock.js';
import { scaleCases } from '../../support/full-size.js';
import { declare, spaces as shippedSpaces } from '../../support/spaces.js';
import { OperationGenerator, values, type GeneratedWrite, type Operation } from './generated-operations.js';

/*
 * Two worlds whose rows, and all earlier writes, differ only in what a client may not read. It must get the same responses in both.
 */

type WorldNumber = 0 | 1;
type IsHidden = (space: Space, field: SpaceField) => boolean;

const { signal } = new AbortController();

class World {
  readonly #clock = new ManualClock();
  readonly #replicaSet = new FakeReplicaSet(this.#clock);
  readonly #pipeline;
  readonly #spaces: readonly Space[];

  constructor(spaces: readonly Space[]) {
    this.#spaces = spaces;
    this.#pipeline = new Pipeline({
      spaces,
      shards: unsharded(this.#replicaSet),
      clock: this.#clock,
      logger: pino({ enabled: false }),
      requestTimeoutMs: 1_000,
      authenticator: allowAll,
      introspection: true,
      limits: { ...defaultLimits, cost: Infinity },
      rateLimiter: null,
      trustedDocuments: null,
    });
  }

  get schema() {
    return this.#pipeline.schema;
  }

  /** Replaces all rows and idempotency records. */
  populate(records: FakeRecords): void {
    this.#replicaSet.records = records;
  }

  /** What the cluster was asked since the last time. */
  async takeCalls(): Promise<readonly object[]> {
    // A response that is null as a whole is there before the last of its fields is.
    for (let before = -1; before !== this.#replicaSet.calls.length;) {
      before = this.#replicaSet.calls.length;
      for (let turn = 0; turn < 3; turn++) await nextTurn();
    }
    return this.#replicaSet.calls.splice(0).map(({ request }) => request);
  }

  /** All rows, without what is hidden. */
  publicRows(isHidden: IsHidden): unknown {
    return this.#spaces.map((space) => {
      const { rows, lastId } = this.#replicaSet.records.space(space.name);
      const fields = space.fields.filter((field) => !isHidden(space, field));
      return [lastId, ...[...rows.values()].map((row) => fields.map(({ index }) => row[index]))];
    });
  }

  /** As on every transport, up to the text that is sent. */
  async ask({ query, variables }: Operation, identity: Identity, idempotencyKey: string): Promise<string> {
    const contextValue = this.#pipeline.createContext({
      transport: 'http',
      byGet: false,
      requestId: '',
      idempotencyKey,
      signal,
      identity,
    });
    const { tracker } = contextValue;
    const prepared = this.#pipeline.prepare({ query, variables }, contextValue);
    if (!('document' in prepared)) {
      const failed = tracker;
      return JSON.stringify({ errors: this.#pipeline.formatErrors(prepared, failed) });
    }
    const { document } = prepared;
    const result = await executePrepared(prepared);
    return JSON.stringify(this.#pipeline.formatResult(result, { tracker, document, variables }));
  }
}

// Each schema takes a while to build, and type-graphql keeps its classes.
const declarations = [
  shippedSpaces,
  ...(await fc.sample(declarationsOfTwo(), { numRuns: scaleCases(7, 2) })),
];

function declarationsOfTwo(): fc.Arbitrary<readonly Space[]> {
  const permission = fc.constantFrom({}, { permission: 'secrets:read' }, { permission: 'plans:read' });
  const attributes = fc.constantFrom(
    {},
    { index: true },
    { is_nullable: true },
    { is_nullable: true, index: true },
    { is_nullable: true, unique: true },
    { unique: true },
  );
  const type = fc.constantFrom(
    ...typeNames.filter((name) => fieldTypes[name].operators.length > 0).map((name) => ({ type: name })),
    { type: 'unsigned', max: 2 ** 60 },
    { type: 'integer', max: 2 ** 60 },
  );
  const field = fc
    .tuple(type, attributes, permission)
    // There are too few booleans.
    .map((parts) => Object.assign({}, ...parts, parts[0].type === 'boolean' && { unique: false }));
  const reference = fc
    .tuple(fc.constantFrom('employees', 'departments'), fc.boolean(), permission)
    .map(([references, is_nullable, own]) => ({ type: 'unsigned', references, is_nullable, ...own }));
  const space = fc
    .tuple(
      fc.array(field, { minLength: 1, maxLength: 4 }),
      fc.array(reference, { minLength: 1, maxLength: 2 }),
    )
    .map(([fields, references]) => ({
      indexes: [['field_0', 'relation_0_id']],
      fields: [
        { name: 'id', type: 'unsigned' },
        ...fields.map((each, index) => ({ name: `field_${index}`, ...each })),
        ...references.map((each, index) => ({ name: `relation_${index}_id`, ...each })),
      ],
    }));
  return fc.record({ departments: space, employees: space }).map(declare);
}

/** For each space its rows, for each row its fields, for each field a number for each world. */
type Numbers = readonly (readonly (readonly (readonly [number, number])[])[])[];

function numbersFor(spaces: readonly Space[]): fc.Arbitrary<Numbers> {
  const number = fc.nat({ max: 9 });
  const rowsOf = ({ fields: { length } }: Space) =>
    fc.array(fc.array(fc.tuple(number, number), { minLength: length, maxLength: length }), {
      minLength: 1,
      maxLength: 4,
    });
  return fc.tuple(...spaces.map(rowsOf));
}

/** Rows that keep what the declaration demands, in both worlds. */
function recordsOf(
  spaces: readonly Space[],
  numbers: Numbers,
  { world, isHidden }: { readonly world: WorldNumber; readonly isHidden: IsHidden },
): FakeRecords {
  const countOf = (name: string | null): number =>
    numbers[spaces.findIndex((space) => space.name === name)]?.length ?? 0;
  const valueOf = (space: Space, field: SpaceField, place: number): Value => {
    const own = numbers[spaces.indexOf(space)]?.[place]?.[field.index] ?? [0, 0];
    const [number, shift] = isHidden(space, field) ? [own[world], world] : [own[0], 0];
    if (field.isNullable && number % 3 === 0) return null;
    if (field.references !== null) return 1 + (number % countOf(field.references));
    const known = values[getFieldType(field).scalar.name] ?? [];
    return known[(field.isUnique ? place + shift : number) % known.length] ?? null;
  };
  const rows = spaces.map((space) => {
    const [, ...fields] = space.fields;
    const own = Array.from({ length: countOf(space.name) }, (_, place): Row => [
      place + 1,
      ...fields.map((field) => valueOf(space, field, place)),
    ]);
    return [space.name, own] as const;
  });
  return new FakeRecords(spaces, Object.fromEntries(rows));
}

/** What the identity may not read: private fields, and spaces without a permission, except for what refers to others. */
const hiddenFrom =
  ({ permissions }: Identity): IsHidden =>
  ({ name }, { index, permission, references }) =>
    (permission !== null && !permissions.has(permission)) ||
    (index > 0 &&
      references === null &&
      !permissions.has(`${name}:read`) &&
      !permissions.has(`${name}:write`));

/** The same write in each world, but for the hidden values. */
function writeIn(world: WorldNumber, { space, field, given }: GeneratedWrite, isHidden: IsHidden): Operation {
  const hidden = new Set(
    space.fields.filter((each) => isHidden(space, each)).map(({ graphqlName }) => graphqlName),
  );
  const mix = (one: unknown, other: unknown): unknown => {
    if (Array.isArray(one)) return one.map((item, index) => mix(item, Object(other)[index]));
    if (typeof one !== 'object' || one === null) return one;
    const members = Object.entries(one).map(([name, value]) => {
      const otherValue = Object(other)[name];
      return [name, hidden.has(name) ? (otherValue ?? value) : mix(value, otherValue)];
    });
    return Object.fromEntries(members);
  };
  return {
    query: `mutation ($input: ${String(field.args[0]?.type)}) { ${field.name}(input: $input) { bookmark } }`,
    variables: Object(world === 0 ? given[0] : mix(given[0], given[1])),
  };
}

test.each(declarations.map((spaces) => ({ spaces })))(
  'two worlds that differ only in what a client may not read have the same responses: declaration %#',
  async ({ spaces }) => {
    const worlds = [new World(spaces), new World(spaces)] as const;
    const generator = new OperationGenerator(worlds[0].schema, spaces);
    const permissions = listAllPermissions(spaces);
    const admin = { ...identityWith(...permissions), subject: 'admin' };
    const basic = spaces.flatMap(({ name }) => [`${name}:read`, `${name}:write`]);
    const stories = fc.record({
      numbers: numbersFor(spaces),
      writes: fc.array(generator.writes, { maxLength: 3 }),
      client: fc
        .oneof({ weight: 3, arbitrary: fc.constant(basic) }, fc.subarray([...permissions]))
        .map((given) => identityWith(...given)),
      operations: fc
        .tuple(
          fc.array(generator.searches, { minLength: 5, maxLength: 5 }),
          fc.array(generator.operations, { minLength: 1, maxLength: 5 }),
        )
        .map((lists) => lists.flat()),
      examinedPerCall: fc.integer({ min: 1, max: 9 }),
    });
    const responses = { rejected: 0, executed: 0 };
    await fc.assert(
      fc.property(stories, async ({ numbers, writes, client, operations, examinedPerCall }) => {
        const isHidden = hiddenFrom(client);
        const before = [];
        for (const number of [0, 1] as const) {
          const world = worlds[number];
          const records = recordsOf(spaces, numbers, { world: number, isHidden });
          records.examinedPerCall = examinedPerCall;
          world.populate(records);
          for (const [index, write] of writes.entries()) {
            await world.ask(writeIn(number, write, isHidden), admin, `key-${index}`);
          }
          const keys = (await world.takeCalls()).map((request) => Object(request).request_id);
          before.push(JSON.stringify([keys, world.publicRows(isHidden)]));
        }
        // A hidden value can decide whether a write of the admin succeeds.
        fc.pre(before[0] === before[1]);
        const cursors: string[] = [];
        // First, the client repeats the writes of the admin as they were in one of the worlds.
        const repeated = writes.map((write) => () => writeIn(0, write, isHidden));
        for (const [index, generated] of [...repeated, ...operations].entries()) {
          const operation = generated(cursors);
          const here = await worlds[0].ask(operation, client, `key-${index}`);
          const there = await worlds[1].ask(operation, client, `key-${index}`);
          expect(there, operation.query).toBe(here);
          expect(here, operation.query).not.toMatch(/INTERNAL_SERVER_ERROR|GRAPHQL_VALIDATION_FAILED/);
          expect(await worlds[1].takeCalls(), operation.query).toEqual(await worlds[0].takeCalls());
          expect(worlds[1].publicRows(isHidden), operation.query).toEqual(worlds[0].publicRows(isHidden));
          cursors.push(...[...here.matchAll(/"([\w-]{20,})"/g)].map(([, cursor = '']) => cursor));
          responses['data' in JSON.parse(here) ? 'executed' : 'rejected'] += 1;
        }
      }),
      { numRuns: 40 },
    );
    expect(responses.rejected).toBeGreaterThan(0);
    expect(responses.executed).toBeGreaterThan(0);
  },
);

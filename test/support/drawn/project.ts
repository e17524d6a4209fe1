import {
  buildClientSchema,
  getIntrospectionQuery,
  type GraphQLSchema,
  type IntrospectionQuery,
} from 'graphql';
import { expect, onTestFailed, onTestFinished, vi } from 'vitest';
import { stringify } from 'yaml';
import { writeOperations } from '../../../tools/testkit/private-config.js';
import { waitForSchema } from '../../../tools/testkit/wait-for-schema.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { callerOf, startWithTokens, type Caller, type Response } from '../callers.js';
import { TestCluster, withSettings } from '../cluster.js';
import { Dice } from '../dice.js';
import { indexSpaces, parseRow } from './api-values.js';
import {
  declareRole,
  declareWithoutRows,
  formatId,
  getRows,
  historyPermission,
  nameRole,
  toList,
  toMap,
  toPermission,
  toText,
  visitor,
  type Data,
  type Declaration,
  type Row,
  type Space,
  type User,
  type Value,
} from './declaration.js';
import { maxFirstNumber } from './draw-declaration.js';
import { printOperations } from './operations.js';
import { Sight, type Actor } from './sight.js';
import { newTimePrefix } from './write-model.js';

export const node = 'a1';

const gatewaySettings = {
  JWT_ROLE_PERMISSIONS: '',
  INTROSPECTION: 'on',
  // The drawn requests are about results, not about the limits of an operation.
  MAX_COST: '1000000000',
  REQUEST_TIMEOUT_MS: '60000',
  STOP_TIMEOUT_MS: '100',
};

const printedStepCount = 3;

export function expectNoErrors({ errors }: Response): void {
  expect(errors && JSON.stringify(errors)).toBeUndefined();
}

export const listCodes = ({ errors = [] }: Response): readonly string[] =>
  errors.map(({ extensions }) => extensions.code);

/** A drawn declaration on a real node with a gateway, and the rows that the model predicts for it. */
export class Project {
  readonly dice: Dice;
  readonly cluster: TestCluster;
  declaration: Declaration;
  data: Data;
  /** How often each kind of case has been chosen. */
  readonly tally = new Map<string, number>();
  readonly #story: string[] = [];
  readonly #callers = new Map<string, Caller>();
  #lastNumber = maxFirstNumber;

  private constructor(seed: number, declaration: Declaration, cluster: TestCluster) {
    this.dice = new Dice(seed);
    this.cluster = cluster;
    this.declaration = declaration;
    this.data = declaration.firstRows;
  }

  /** The project lasts until the end of the test. A failure of that test prints the seed, the declaration and the last steps. */
  static async start(seed: number, declaration: Declaration): Promise<Project> {
    const cluster = await TestCluster.prepare({
      names: [node],
      adjust: withSettings(declareRole(declaration)),
    });
    const project = new Project(seed, declaration, cluster);
    onTestFailed(() => void process.stderr.write(project.#describe(seed)));
    onTestFinished(() => cluster.stop());
    // The gateway warns of each kind of write that custom code is refused.
    const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
    onTestFinished(() => warn.mockRestore());
    await writeOperations(cluster.definition.path, printOperations(declaration));
    await cluster.restart(node);
    await waitForSchema(cluster);
    await project.#startGateway();
    await project.expectData(project.data);
    return project;
  }

  async #startGateway(): Promise<void> {
    const anonymous = this.declaration.spaces.map((space) => toPermission(space, 'read')).join();
    const gateway = await startWithTokens(this.cluster, {
      ...gatewaySettings,
      ANONYMOUS_PERMISSIONS: anonymous,
    });
    onTestFinished(() => gateway.stop());
    const { url } = await gateway.as({});
    for (const { name, claims, permissions } of [
      ...this.declaration.users,
      ...this.declaration.partialUsers,
    ]) {
      // No rule names the permission for the history.
      const caller = await gateway.as(
        nestClaims(claims),
        ...[...permissions, historyPermission].map(nameRole),
      );
      this.#callers.set(name, name === visitor ? callerOf(new URL(url).origin) : caller);
    }

    const search = {
      space: this.declaration.spaces.find((each) => each.search !== undefined)?.name,
      options: { filter: { search: 'red' } },
    };
    const query = 'query ($space: String!, $options: JSON!) { findStored(space: $space, options: $options) }';
    await waitFor('the search index is served', () => this.ask(query, search), { timeoutMs: 30_000 });
  }

  #describe(seed: number): string {
    const declared = stringify(declareWithoutRows(this.declaration), {
      collectionStyle: 'flow',
      lineWidth: 160,
    });
    const users = [...this.declaration.users, ...this.declaration.partialUsers].map((user) =>
      JSON.stringify(user),
    );
    const steps = this.#story.map((step, index) => `${index + 1}. ${step}`).slice(-printedStepCount);
    const lines = [`The seed ${seed} has failed: DECLARATIONS=${seed} repeats it.`, 'Declaration:', declared];
    return [...lines, 'Users:', ...users, 'Last steps:', ...steps, ''].join('\n');
  }

  /** Adds a line to the steps that a failure prints. */
  note(step: string): void {
    this.#story.push(step);
  }

  /** Returns a number for a new id, or for another unique value. `taken` is an id that the node has generated. */
  nextNumber(taken = 0): number {
    this.#lastNumber = Math.max(this.#lastNumber, taken) + 1;
    return this.#lastNumber;
  }

  /** Returns the candidate whose kind has been chosen least often, so that rare kinds are tried too. */
  chooseRarest<Candidate>(
    candidates: readonly Candidate[],
    getKind: (candidate: Candidate) => string,
  ): Candidate | undefined {
    const countOf = (candidate: Candidate) => this.tally.get(getKind(candidate)) ?? 0;
    const [rarest] = candidates.toSorted((a, b) => countOf(a) - countOf(b));
    if (rarest !== undefined) this.count(getKind(rarest));
    return rarest;
  }

  /** Adds a case to the tally. */
  count(kind: string): void {
    this.tally.set(kind, (this.tally.get(kind) ?? 0) + 1);
  }

  sightOf(actor: Actor): Sight {
    return new Sight(this.declaration, this.data, actor);
  }

  /** Returns the sight of the mutation `makeWritesBypassing`, to which no rule applies. */
  bypassingSightOf(user: User): Sight {
    const bypassed = this.declaration.spaces.map(({ name }) => name);
    return this.sightOf({ user, isCode: true, bypassed });
  }

  /** Sends a request as a step of the test. */
  post({ name }: User, query: string, variables: object = {}): Promise<Response> {
    this.note(`${name}: ${query} ${JSON.stringify(variables)}`);
    return this.getCaller(name).post(query, variables);
  }

  /** Resolves to the only field of a query that does not depend on its user. */
  async ask(query: string, variables: object = {}): Promise<Value> {
    const { data, errors } = await this.getCaller('ann').post<Row>(query, variables);
    expect(errors).toBeUndefined();
    return Object.values(data ?? {})[0] ?? null;
  }

  async readSchema(): Promise<GraphQLSchema> {
    const { data, errors } = await this.getCaller('ann').post<IntrospectionQuery>(
      getIntrospectionQuery({ descriptions: false, inputValueDeprecation: true }),
    );
    if (data == null) throw new Error(JSON.stringify(errors));
    return buildClientSchema(data);
  }

  getCaller(name: string): Caller {
    const caller = this.#callers.get(name);
    if (caller === undefined) throw new Error(`${name} is no user`);
    return caller;
  }

  /** Fails unless the node has exactly these rows, which then become the rows of the model. */
  async expectData(expected: Data): Promise<void> {
    const { declaration } = this;
    const response = toMap(await this.ask('{ storedRows }'));
    const entries = declaration.spaces.map(({ name, fields }) => [
      name,
      toList(response[name]).map((row) => parseRow(fields, row)),
    ]);
    const stored: Data = Object.fromEntries(entries);

    const withTimes = declaration.spaces.map((space) => [space.name, fillNewTimes(space, expected, stored)]);
    const data: Data = Object.fromEntries(withTimes);
    const index = (rows: Data) => indexSpaces(declaration, (space) => getRows(rows, space));
    expect(index(stored), 'the stored rows').toEqual(index(data));
    this.data = data;
  }
}

/** Where the model expects a new time, takes the stored time if that is new. */
function fillNewTimes(space: Space, expected: Data, stored: Data): readonly Row[] {
  const storedById = new Map(getRows(stored, space).map((row) => [formatId(space, row), row]));
  return getRows(expected, space).map((row) => {
    const filled = { ...row };
    for (const [name, value] of Object.entries(row)) {
      if (typeof value !== 'string' || !value.startsWith(newTimePrefix)) continue;
      const time = storedById.get(formatId(space, row))?.[name] ?? null;
      if (time !== null && newTimePrefix + toText(time) !== value) filled[name] = time;
    }
    return filled;
  });
}

/** Turns the claim `org.tenant` into `{ org: { tenant } }`. */
function nestClaims(claims: Row): Row {
  const nested: Record<string, Value> = {};
  for (const [path, value] of Object.entries(claims)) {
    const [name = '', inner] = path.split('.');
    nested[name] = inner === undefined ? value : { ...toMap(nested[name]), [inner]: value };
  }
  return nested;
}

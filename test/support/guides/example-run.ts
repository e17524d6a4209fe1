import { buildClientSchema, getIntrospectionQuery, parse, validate, type IntrospectionQuery } from 'graphql';
import { createClient } from 'graphql-ws';
import { expect, onTestFinished } from 'vitest';
import { WebSocket } from 'ws';
import { asObject } from '../../../src/base/json.js';
import type { TestGateway } from '../../../src/testing/testing.js';
import { type Adjust, sectionOf } from '../../../tools/testkit/private-config.js';
import { waitFor } from '../../../tools/testkit/wait-for.js';
import { createProject, start } from '../tested-project.js';
import type { CodeBlock } from './code-blocks.js';
import type { Example, Step } from './examples.js';

interface Payload {
  readonly query: string;
  readonly variables?: Record<string, unknown>;
}

type Headers = Record<string, string>;

const shippedNodeNames = ['instance001', 'instance002', 'instance003'];
const concernsNodes = /topolog|leader|consistency/i;
const opensStream = /^\s*subscription\b|@live\b/m;

/** Starts the project of an example, sends its requests in their order, and compares the responses with the printed ones. */
export async function runExample({ settings, files, steps }: Example): Promise<void> {
  const adjust: Adjust = (config) =>
    void Object.assign(sectionOf(config, 'roles_cfg', 'roles.records'), settings);
  const needsFollowers = steps.some(({ block }) => concernsNodes.test(block.text));
  const nodes = needsFollowers ? shippedNodeNames : shippedNodeNames.slice(0, 1);
  const project = await createProject({ files, adjust, nodes });
  const run = new ExampleRun(await start({ project }));
  for (const step of steps) await run.take(step);
}

class ExampleRun {
  readonly #gateway: TestGateway;
  /** The real value of each printed string that varies, such as a cursor. Later requests are sent with the real value. */
  readonly #realStrings = new Map<string, string>();
  /** The results of the latest subscription or live query that no block has been compared with yet. */
  #events: unknown[] = [];

  constructor(gateway: TestGateway) {
    this.#gateway = gateway;
  }

  async take(step: Step): Promise<void> {
    const { block } = step;
    if (step.kind === 'validation') return this.#validate(block);
    if (step.kind === 'event') {
      const event = await waitFor(`the event in line ${block.line} arrives`, () => this.#events.shift());
      return this.#compare(event, block);
    }

    const payload = {
      query: this.#withRealStrings(block.text),
      variables: JSON.parse(this.#withRealStrings(step.variables?.text ?? '{}')),
    };
    const headers = await this.#createHeaders(block);
    if (opensStream.test(block.text)) return this.#openStream(payload, headers);

    const response = await this.#post(payload, headers);
    if (step.response !== undefined) return this.#compare(response, step.response);
    expect(response['errors'], `the errors of the request in line ${block.line}`).toBeUndefined();
  }

  #withRealStrings(text: string): string {
    let result = text;
    for (const [printed, real] of this.#realStrings) result = result.replaceAll(`"${printed}"`, `"${real}"`);
    return result;
  }

  /** The option `as` is the argument of `gateway.as`: a word, or a user as JSON. */
  async #createHeaders({ options }: CodeBlock): Promise<Headers> {
    const { as: identity = 'unrestricted', headers = '{}' } = options;
    const user = identity.startsWith('{') ? JSON.parse(identity) : identity;
    return { ...(await this.#gateway.as(user).headers()), ...JSON.parse(headers) };
  }

  async #post(payload: Payload, headers: Headers): Promise<Record<string, unknown>> {
    const response = await fetch(this.#gateway.url, {
      method: 'POST',
      headers: { 'content-type': 'application/json', ...headers },
      body: JSON.stringify(payload),
    });
    return asObject(await response.json());
  }

  async #validate({ text, line }: CodeBlock): Promise<void> {
    const client = this.#gateway.as('unrestricted');
    const introspection = await client.request<IntrospectionQuery>(
      getIntrospectionQuery({ inputValueDeprecation: true }),
    );
    const errors = validate(buildClientSchema(introspection), parse(text));
    expect(errors, `the errors of the request in line ${line}`).toEqual([]);
  }

  #openStream(payload: Payload, headers: Headers): void {
    const url = this.#gateway.url.replace('http', 'ws');
    const client = createClient({
      url,
      webSocketImpl: WebSocket,
      connectionParams: headers,
      retryAttempts: 0,
    });
    onTestFinished(() => client.dispose());

    const events: unknown[] = [];
    this.#events = events;
    client.subscribe(payload, {
      next: (result) => events.push(result),
      error: (errors) => events.push({ errors }),
      complete: () => {},
    });
  }

  /** The data must be equal. A page may omit the keys of an error that it does not discuss, and the `extensions` of a response. */
  #compare(response: unknown, { text, options, line }: CodeBlock): void {
    const printed = JSON.parse(this.#withRealStrings(text));
    const varyingKeys = options['varies']?.split(',') ?? [];
    const real = asObject(this.#adoptPrintedValues(response, printed, varyingKeys));

    const label = `line ${line}, for the response ${JSON.stringify(response)}`;
    expect.soft(real['data'], label).toEqual(printed.data);
    expect.soft({ errors: [], ...real }, label).toMatchObject({ errors: [], ...printed });
  }

  /** Returns a copy of a real value that has the printed value at each varying key, if both have the same type. */
  #adoptPrintedValues(real: unknown, printed: unknown, varyingKeys: readonly string[]): unknown {
    if (typeof real !== 'object' || real === null) return real;

    const entries = Object.entries(real).map(([key, value]): [string, unknown] => {
      const printedValue: unknown = Object(printed)[key];
      const varies = varyingKeys.includes(key) && typeof value === typeof printedValue;
      if (!varies) return [key, this.#adoptPrintedValues(value, printedValue, varyingKeys)];
      if (typeof value === 'string') this.#realStrings.set(String(printedValue), value);
      return [key, printedValue];
    });
    return Array.isArray(real) ? entries.map(([, value]) => value) : Object.fromEntries(entries);
  }
}

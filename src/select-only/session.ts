import { replyTooLarge } from '../tarantool/connection.js';
import {
  classifyTarantoolError,
  NodeError,
  type NodeErrorCode,
  privilegeMissing,
} from '../tarantool/errors.js';
import { maxFrameLength } from '../tarantool/frames.js';
import type { PlainRequest } from '../tarantool/iproto.js';
import type { Tuple } from '../tarantool/msgpack.js';
import type { TarantoolNode } from '../tarantool/node.js';
import {
  type Ballot,
  parseBallot,
  parseTuples,
  type Select,
  selectRequest,
  splitFrame,
  voteRequest,
} from '../tarantool/plain-requests.js';

/** A request that no retry helps. It becomes a reply with the status `rejected`. */
export class Refusal extends Error {
  readonly code: string = 'NOT_AVAILABLE';
  /** Further keys of the reply. */
  readonly details: object;

  constructor(message: string, details: object = {}) {
    super(message);
    this.details = details;
  }
}

export class PrivilegeMissing extends Refusal {}

export class TooLarge extends Refusal {
  override readonly code = replyTooLarge;

  constructor(max: number) {
    super(`The rows have more than ${max} bytes`, { max });
  }
}

export const addRole =
  'add roles.records to the nodes and to the config.yaml of the gateway, by the steps that employee-gateway adopt prints';

/** What a node tells every user about itself. */
export interface NodeInfo extends Ballot {
  readonly version: string;
  readonly uuid: string;
  readonly schemaVersion: number;
}

const versions = new Intl.Collator('en', { numeric: true });

export const isAtLeast = ({ version }: NodeInfo, wanted: string): boolean =>
  versions.compare(version, wanted) >= 0;

/** Plain requests to one node, with one deadline and one version of its schema. Methods reject with Refusal or NodeError. */
export class Session {
  readonly #node: TarantoolNode;
  readonly #deadlineAt: number;
  #schemaVersion: number | null = null;

  constructor(node: TarantoolNode, deadlineAt: number) {
    this.#node = node;
    this.#deadlineAt = deadlineAt;
  }

  async info(): Promise<NodeInfo> {
    const { body, greeting, schemaVersion } = await this.#send(voteRequest);
    const [, version = '', , uuid = ''] = greeting.split(' ');
    return { ...parseBallot(body), version, uuid, schemaVersion };
  }

  async select(select: Select): Promise<{ readonly tuples: Tuple[]; readonly bytes: number }> {
    const body = await this.selectBody(select);
    return { tuples: parseTuples(body), bytes: body.length };
  }

  async selectBody(select: Select): Promise<Buffer> {
    return (await this.#send(selectRequest(select))).body;
  }

  /** An error after which the router retries. */
  failure(code: NodeErrorCode, message: string): NodeError {
    return new NodeError(code, { outcome: 'not-applied', node: this.#node.name, message });
  }

  async #send(request: PlainRequest): Promise<{ body: Buffer; greeting: string; schemaVersion: number }> {
    const reply = await this.#node.request(request, this.#deadlineAt);
    if (reply.kind === 'too-large') throw new TooLarge(maxFrameLength);
    if (reply.kind === 'refused') {
      if (reply.errorNumber === privilegeMissing) throw new PrivilegeMissing(reply.message);
      throw this.failure(classifyTarantoolError(reply.errorNumber).code, reply.message);
    }
    const { body, schemaVersion } = splitFrame(reply.frame);
    // The number of a space or an index can stand for another one now.
    if (schemaVersion !== (this.#schemaVersion ??= schemaVersion))
      throw this.failure('TRY_AGAIN', 'The schema has changed during the read');
    return { body, schemaVersion, greeting: reply.greeting };
  }
}

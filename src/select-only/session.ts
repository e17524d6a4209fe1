import { replyTooLargeCode } from '../tarantool/connection.js';
import {
  classifyTarantoolError,
  NodeError,
  type NodeErrorCode,
  accessDeniedErrorNumber,
} from '../tarantool/errors.js';
import { maxFrameLength } from '../tarantool/frames.js';
import type { PlainRequest } from '../tarantool/iproto.js';
import type { EncodedTuple } from '../tarantool/msgpack.js';
import type { TarantoolNode } from '../tarantool/node.js';
import {
  type Ballot,
  parseBallot,
  parseTuples,
  type SelectParameters,
  buildSelectRequest,
  splitFrame,
  voteRequest,
} from '../tarantool/plain-requests.js';

/* In select-only mode, the gateway sends only requests that are built into Tarantool. */

/** A failure that a retry would not fix. It becomes a reply with the status `rejected`. */
export class CallRefusedError extends Error {
  readonly code: string = 'NOT_AVAILABLE';
  /** Further keys for the reply. */
  readonly details: object;

  constructor(message: string, details: object = {}) {
    super(message);
    this.details = details;
  }
}

/** A refusal that the client can avoid. `advice` is what the operator can do instead. */
export class AvoidableRefusalError extends CallRefusedError {
  constructor(
    clientMessage: string,
    { advice, details }: { readonly advice?: string; readonly details?: object } = {},
  ) {
    const message = advice === undefined ? clientMessage : `${clientMessage}, or ${advice}`;
    super(message, { ...details, client_message: clientMessage });
  }
}

export class PrivilegeMissingError extends CallRefusedError {}

export class SelectTooLargeError extends CallRefusedError {
  override readonly code = replyTooLargeCode;

  constructor(maxBytes: number) {
    super(`The rows have more than ${maxBytes} bytes`, { max: maxBytes });
  }
}

/** The end of an error message about something that select-only mode cannot do. */
export const addRoleAdvice =
  'add roles.records to the nodes and to the config.yaml of the gateway, by the steps that employee-gateway adopt prints';

/** The facts that a node reveals about itself without any privilege. */
export interface NodeInfo extends Ballot {
  readonly version: string;
  readonly uuid: string;
  readonly schemaVersion: number;
}

/** Compares digits as numbers, so that 2.11 is later than 2.6. */
const versionCollator = new Intl.Collator('en', { numeric: true });

export const hasVersionAtLeast = ({ version }: NodeInfo, minVersion: string): boolean =>
  versionCollator.compare(version, minVersion) >= 0;

/** A series of requests to one node that share a deadline, and must see one version of its schema. Methods reject with CallRefusedError or NodeError. */
export class SelectSession {
  readonly #node: TarantoolNode;
  readonly #deadlineAt: number;
  /** The schema version of the first reply. Null before that reply. */
  #schemaVersion: number | null = null;

  constructor(node: TarantoolNode, deadlineAt: number) {
    this.#node = node;
    this.#deadlineAt = deadlineAt;
  }

  /** Asks the node about itself with a VOTE request. Its reply, the ballot, says whether the node is writable. */
  async readNodeInfo(): Promise<NodeInfo> {
    const { body, greeting, schemaVersion } = await this.#send(voteRequest);
    // The greeting of a connection is "Tarantool <version> (Binary) <uuid>".
    const [_product, version = '', _protocol, uuid = ''] = greeting.split(' ');
    return { ...parseBallot(body), version, uuid, schemaVersion };
  }

  async select(
    select: SelectParameters,
  ): Promise<{ readonly tuples: EncodedTuple[]; readonly bytes: number }> {
    const body = await this.selectBody(select);
    return { tuples: parseTuples(body), bytes: body.length };
  }

  /** Sends a SELECT, and resolves to the unparsed body of the reply. */
  async selectBody(select: SelectParameters): Promise<Buffer> {
    const { body } = await this.#send(buildSelectRequest(select));
    return body;
  }

  /** Creates an error after which the whole call can be retried. */
  createRetryableError(code: NodeErrorCode, message: string): NodeError {
    return new NodeError(code, { outcome: 'not-applied', node: this.#node.name, message });
  }

  async #send(request: PlainRequest): Promise<{ body: Buffer; greeting: string; schemaVersion: number }> {
    const reply = await this.#node.request(request, this.#deadlineAt);
    if (reply.kind === 'too-large') throw new SelectTooLargeError(maxFrameLength);
    if (reply.kind === 'refused') {
      if (reply.errorNumber === accessDeniedErrorNumber) throw new PrivilegeMissingError(reply.message);
      const { code } = classifyTarantoolError(reply.errorNumber);
      throw this.createRetryableError(code, reply.message);
    }

    const { body, schemaVersion } = splitFrame(reply.frame);
    this.#schemaVersion ??= schemaVersion;
    // After a change of the schema, the ids in a request can stand for another space or index.
    if (schemaVersion !== this.#schemaVersion)
      throw this.createRetryableError('TRY_AGAIN', 'The schema has changed during the read');
    return { body, schemaVersion, greeting: reply.greeting };
  }
}

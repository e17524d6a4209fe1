import { z } from 'zod';
import { OperatorError } from '../../base/errors.js';
import { parseAs } from '../../tarantool/node-status.js';
import {
  parseStepResult,
  type NodeStepArguments,
  type NodeStepName,
  type NodeStepResult,
} from './step-table.js';

/*
 * Encodes the call of a step, a Lua function that a command runs on a node, and decodes the reply of records/operator/steps.lua.
 * Both are JSON in hexadecimal, which the console of Tarantool leaves unchanged.
 */

/** Why a node has refused a step. */
export const stepRefusalCodes = [
  // The step needs a writable leader.
  'NOT_LEADER',
  // The node is still applying a configuration.
  'RELOADING',
  // A failover, a conflict or an unconfirmed commit has ended the step.
  'INTERRUPTED',
  // The step could break a constraint whose index is not built yet.
  'CONSTRAINT_PENDING',
  // Any other failure. Only this code ends the command.
  'FAILED',
] as const;
type StepRefusalCode = (typeof stepRefusalCodes)[number];

/** A line break between two problems. After a colon, the same problem continues on the next line. */
const problemSeparator = /(?<!:)\n\s*/;

/** A node has replied that a step has failed. */
export class StepRefusedError extends OperatorError {
  readonly code: StepRefusalCode;

  constructor(node: string, { code, message }: { code: StepRefusalCode; message: string }) {
    super(`${node} refuses`, message.split(problemSeparator));
    this.code = code;
  }

  /** True if the step can succeed when it is repeated. */
  get isTransient(): boolean {
    return this.code !== 'FAILED';
  }
}

/** A step with its argument, ready to be sent to any node. */
export interface StepCall<Result> {
  /** The Lua expression that runs the step. */
  readonly expression: string;
  /** Returns the result in the output of the expression. Throws like `decodeStepReply` and `parseStepResult`. */
  parseOutput(node: string, output: string): Result;
}

export function prepareStepCall<Name extends NodeStepName>(
  step: Name,
  ...args: NodeStepArguments<Name>
): StepCall<NodeStepResult<Name>> {
  return {
    expression: encodeStepCall(step, args[0]),
    parseOutput: (node, output) => parseStepResult(step, decodeStepReply(node, output)),
  };
}

function encodeStepCall(step: NodeStepName, argument: unknown): string {
  const hex = Buffer.from(JSON.stringify(argument ?? null)).toString('hex');
  return `require('records.operator.steps').run('${step}', '${hex}')`;
}

/** The line that has the reply. A console prints it as an item of a YAML list. */
const replyLine = /^(?:- )?reply_([\da-f]+)$/m;

/** Precedes a string that the node has not encoded. A command asks for such a result only over a binary connection. */
const plainPrefix = 'plain_';

const replySchema = z.object({
  result: z.unknown().optional(),
  /** The message for the operator. Absent if the step has succeeded. */
  refusal: z.string().optional(),
  /** An unknown code, from a node of a later version, counts as `FAILED`. */
  code: z.enum(stepRefusalCodes).catch('FAILED'),
});

/** Returns the result, not yet parsed. @throws StepRefusedError, or OperatorError if the output has no reply */
function decodeStepReply(node: string, output: string): unknown {
  if (output.startsWith(plainPrefix)) return output.slice(plainPrefix.length);

  const hex = replyLine.exec(output)?.[1];
  if (hex === undefined) throw new OperatorError(`${node} has sent no valid reply`, [output]);

  const json = Buffer.from(hex, 'hex').toString();
  const { result, refusal, code } = parseAs(replySchema, JSON.parse(json), 'the reply to a step');
  if (refusal === undefined) return result;
  throw new StepRefusedError(node, { code, message: refusal });
}

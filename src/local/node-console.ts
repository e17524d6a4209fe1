import { connect } from 'node:net';
import { messageOf, OperatorError } from '../errors.js';
import { timeoutSignal } from '../clock.js';
import { consoleSocket, nodeDirectory } from './node-command.js';

/** A step of records/reload.lua. */
export type ReloadStep = 'check' | 'prepare' | 'reload' | 'wait_for_schema' | 'wait_for_position';

interface StepCall {
  readonly dataDir: string;
  readonly step: ReloadStep;
  readonly argument: unknown;
  readonly signal: AbortSignal;
}

/** Longer than a step waits on the node. */
const timeoutMs = 25_000;

/** Runs a step on the console of a node: the gateway's user has no privilege for it. Rejects with OperatorError. */
export async function runReloadStep(
  name: string,
  { dataDir, step, argument, signal }: StepCall,
): Promise<unknown> {
  const line = `require('records.reload')('${step}', '${Buffer.from(JSON.stringify(argument)).toString('hex')}')`;
  const path = consoleSocket(nodeDirectory(dataDir, name));
  const output = await evaluate(line, { path, signal: timeoutSignal(timeoutMs, signal) }).catch(messageOf);
  const [, reply] = /^- reply_([\da-f]+)$/m.exec(output) ?? [];
  if (reply === undefined) throw new OperatorError(`${name} does not answer on its control socket`, [output]);
  const { result, refusal }: { result?: unknown; refusal?: string } = JSON.parse(
    Buffer.from(reply, 'hex').toString(),
  );
  if (refusal === undefined) return result;
  throw new OperatorError(`${name} refuses the configuration`, refusal.split(/(?<!:)\n\s*/));
}

/** A console replies to each line with a YAML document. */
export async function evaluate(
  line: string,
  options: { path: string; signal: AbortSignal },
): Promise<string> {
  const socket = connect(options).setEncoding('utf8');
  socket.write(`${line}\n`);
  let output = '';
  for await (const chunk of socket) {
    output += String(chunk);
    if (output.endsWith('\n...\n')) return output;
  }
  throw new Error('the connection was closed');
}

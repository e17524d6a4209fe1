import { connect } from 'node:net';
import { messageOf } from '../base/errors.js';
import { timeoutSignal } from '../base/clock.js';
import type { Evaluate } from '../admin/node-steps.js';
import { consoleSocket, nodeDirectory } from '../node-setup/node-command.js';

/** A plan reads all rows of the spaces that change. */
const timeoutMs = 120_000;

/** Uses the consoles of the nodes, so that no password is needed. */
export const evaluateIn =
  (dataDir: string): Evaluate =>
  (node, expression, signal) =>
    evaluate(expression, {
      path: consoleSocket(nodeDirectory(dataDir, node)),
      signal: timeoutSignal(timeoutMs, signal),
    }).catch(messageOf);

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

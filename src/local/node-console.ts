import { connect } from 'node:net';
import { messageOf } from '../base/errors.js';
import { timeoutSignal } from '../base/clock.js';
import type { Evaluate } from '../admin/node-steps.js';
import { consoleSocket, nodeDirectory } from '../node-setup/node-command.js';

/** The timeout is long because planning a schema change reads all rows of the affected spaces (tables). */
const timeoutMs = 120_000;

/** A console replies to each line with a YAML document, which ends with this marker. */
const yamlDocumentEnd = '\n...\n';

/**
 * Returns a function that evaluates a Lua expression on a local node. It uses the admin console of the node, a unix socket in
 * `dataDir`, so it needs no password. It resolves to the output of the console, or after a failure to the error message.
 */
export function evaluateIn(dataDir: string): Evaluate {
  return (nodeName, expression, signal) => {
    const path = consoleSocket(nodeDirectory(dataDir, nodeName));
    const signalWithTimeout = timeoutSignal(timeoutMs, signal);
    return evaluate(expression, { path, signal: signalWithTimeout }).catch(messageOf);
  };
}

/** Sends one line of Lua to the Tarantool console at the socket `path`. Resolves to all output up to the end of the reply. */
export async function evaluate(
  line: string,
  options: { path: string; signal: AbortSignal },
): Promise<string> {
  const socket = connect(options).setEncoding('utf8');
  socket.write(`${line}\n`);

  let output = '';
  // Leaving the loop closes the socket.
  for await (const chunk of socket) {
    output += String(chunk);
    if (output.endsWith(yamlDocumentEnd)) return output;
  }
  throw new Error('the connection was closed');
}

import { connect } from 'node:net';
import { getErrorMessage } from '../base/errors.js';
import { createTimeoutSignal } from '../base/clock.js';
import type { EvaluateOnNode } from '../admin/node-steps.js';
import { scaleTimeout } from '../admin/waits.js';
import { getConsoleSocketPath, getNodeDirectory } from '../node-setup/node-command.js';

/** The limit of a call, unless the node has much data: planning a schema change reads all rows of the affected spaces. */
const timeoutMs = 120_000;

/** A console replies to each line with a YAML document, which ends with this marker. */
const yamlDocumentEnd = '\n...\n';

/**
 * Returns a function that evaluates a Lua expression on a local node. It uses the admin console of the node, a unix socket in
 * `dataDir`, so it needs no password. It resolves to the output of the console, or after a failure to the error message.
 */
export function createConsoleEvaluator(
  dataDir: string,
  getDataBytes: (node: string) => number = () => 0,
): EvaluateOnNode {
  return (nodeName, expression, signal) => {
    const path = getConsoleSocketPath(getNodeDirectory(dataDir, nodeName));
    const limitMs = scaleTimeout(timeoutMs, getDataBytes(nodeName));
    const signalWithTimeout = createTimeoutSignal(limitMs, signal);
    return evaluateInConsole(expression, { path, signal: signalWithTimeout }).catch(getErrorMessage);
  };
}

/** Sends one line of Lua to the Tarantool console at the socket `path`. Resolves to all output up to the end of the reply. */
export async function evaluateInConsole(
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

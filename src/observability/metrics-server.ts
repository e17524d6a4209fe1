import { once } from 'node:events';
import { createServer } from 'node:http';
import { type Address, getServerUrl } from '../base/address.js';
import { OperatorError, getErrorMessage } from '../base/errors.js';
import type { Metrics } from './metrics.js';

type ServedMetrics = Pick<Metrics, 'contentType' | 'text' | 'stop'>;

/** Serves `/metrics` at its own address, so that clients of the gateway cannot read it. */
export class MetricsServer {
  readonly #metrics: ServedMetrics;
  readonly #address: Address;
  readonly #server = createServer((request, response) => {
    if (request.method !== 'GET' || request.url !== '/metrics') {
      response.writeHead(404).end();
      return;
    }
    this.#metrics.text().then(
      (text) => response.writeHead(200, { 'content-type': this.#metrics.contentType }).end(text),
      () => response.writeHead(500).end(),
    );
  });

  constructor(metrics: ServedMetrics, address: Address) {
    this.#metrics = metrics;
    this.#address = address;
  }

  /** Listens, and resolves to the URL of the metrics. Rejects with OperatorError if the server cannot listen. */
  async start(): Promise<{ readonly url: string }> {
    const { host, port } = this.#address;
    try {
      this.#server.listen(port, host);
      await once(this.#server, 'listening');
    } catch (cause) {
      const reason = getErrorMessage(cause);
      throw new OperatorError('Cannot serve metrics', [`${reason}: set METRICS_ADDRESS to another address`], {
        cause,
      });
    }
    return { url: `${getServerUrl(this.#server, host)}/metrics` };
  }

  /** Stops collecting metrics, and closes the server with all its connections. */
  async stop(): Promise<void> {
    this.#metrics.stop();
    if (!this.#server.listening) return;
    const closed = once(this.#server, 'close');
    this.#server.close();
    this.#server.closeAllConnections();
    await closed;
  }
}

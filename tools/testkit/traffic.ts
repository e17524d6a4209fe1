import { setTimeout as delay } from 'node:timers/promises';
import { Client, type Dispatcher, errors } from 'undici';
import type { Attempt } from '../../src/client/http/attempt.js';
import { RetrySchedule } from '../../src/client/http/retry-schedule.js';
import { isResult, isRetryable } from '../../src/client/results.js';
import { defaultRetryForMs, defaultTimeoutMs } from '../../src/client/time.js';

/** Each open request needs a socket. Further arrivals are dropped, as by a full load balancer, and count as failed. */
const maxOpenRequests = 8_000;
const usualTickMs = 5;

export interface LoadRequest {
  readonly path: string;
  readonly body: string;
  readonly isWrite: boolean;
}

export interface Workload {
  /** The number of clients without pauses that use the whole capacity. */
  readonly saturatingClients: number;
  /** By default, all gateways get requests. */
  readonly gatewayCount?: number;
  readonly createRequest: (number: number) => LoadRequest;
}

/** One request, with all its attempts. */
export interface Arrival {
  /** When the request was due. A late generator thus adds to the latency, and does not hide it. */
  readonly dueAt: number;
  readonly isWrite: boolean;
  /** Infinity unless the request has been acknowledged. */
  latencyMs: number;
}

/** The connections to one gateway. undici's Pool would search all its connections for each request. */
interface Connections {
  readonly url: string;
  readonly idle: Client[];
}

/**
 * The clients of one workload. They retry by the rules of the client module, and pick a random gateway each time. They do not call its
 * `fetch`, which would take the CPU time of the gateways.
 */
export class Traffic {
  /** By the number of the request. */
  readonly arrivals: Arrival[] = [];
  /** The numbers of failed attempts, by their code. */
  readonly failures = new Map<string, number>();
  /** Responses that no overload excuses. */
  readonly problems = new Set<string>();
  readonly #keyPrefix = crypto.randomUUID();
  readonly #workload: Workload;
  readonly #gateways: readonly Connections[];
  readonly #open = new Map<Arrival, Promise<void>>();
  #timer: NodeJS.Timeout | undefined;
  #isStopped = false;

  constructor(workload: Workload, urls: readonly string[]) {
    this.#workload = workload;
    this.#gateways = urls.slice(0, workload.gatewayCount).map((url) => ({ url, idle: [] }));
  }

  /** When the oldest open request was due; Infinity if no request is open. */
  get oldestOpenAt(): number {
    return this.#open.keys().next().value?.dueAt ?? Infinity;
  }

  /** Runs clients that each wait for their response. Resolves to the number of their requests. */
  async saturate(durationMs: number): Promise<number> {
    const countBefore = this.arrivals.length;
    const endAt = performance.now() + durationMs;
    const runClient = async () => {
      while (performance.now() < endAt) await this.#arrive(performance.now());
    };
    await Promise.all(Array.from({ length: this.#workload.saturatingClients }, runClient));
    return this.arrivals.length - countBefore;
  }

  /** From now on, requests arrive at this rate, whether or not responses have come. Those of one tick arrive together. */
  setRate(perSecond: number, tickMs = usualTickMs): void {
    clearInterval(this.#timer);
    let dueAt = performance.now();
    this.#timer = setInterval(() => {
      for (const now = performance.now(); dueAt <= now; dueAt += 1_000 / perSecond) void this.#arrive(dueAt);
    }, tickMs);
  }

  /** No request arrives until the next `setRate`. */
  pause(): void {
    clearInterval(this.#timer);
  }

  /** Resolves when the requests that are open now have been acknowledged or given up. */
  async waitForOpenRequests(): Promise<void> {
    await Promise.all(this.#open.values());
  }

  /** Ends arrivals and retries, and waits for the attempts in flight. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    clearInterval(this.#timer);
    await this.waitForOpenRequests();
    await Promise.all(this.#gateways.flatMap(({ idle }) => idle.splice(0)).map((client) => client.destroy()));
  }

  async #arrive(dueAt: number): Promise<void> {
    const number = this.arrivals.length;
    const request = this.#workload.createRequest(number);
    const arrival = { dueAt, isWrite: request.isWrite, latencyMs: Infinity };
    this.arrivals.push(arrival);
    if (this.#open.size >= maxOpenRequests) return this.#countFailure('not sent');

    const sending = this.#sendWithRetries(arrival, request, `${this.#keyPrefix}-${number}`);
    this.#open.set(arrival, sending);
    await sending;
    this.#open.delete(arrival);
  }

  async #sendWithRetries(arrival: Arrival, request: LoadRequest, key: string): Promise<void> {
    const schedule = new RetrySchedule(defaultRetryForMs);
    while (!this.#isStopped) {
      const addedHeaders = request.isWrite ? { 'idempotency-key': key } : schedule.queryHeaders;
      const failed = await this.#attempt(request, addedHeaders);
      if (failed === null) {
        arrival.latencyMs = performance.now() - arrival.dueAt;
        return;
      }
      const pauseMs = schedule.planRetry(failed);
      if (pauseMs === null) return;
      await delay(pauseMs);
    }
  }

  /** Resolves to null if the request is acknowledged. Counts any other attempt, and resolves to it. */
  async #attempt(
    { path, body }: LoadRequest,
    addedHeaders: Readonly<Record<string, string>>,
  ): Promise<Attempt | null> {
    const gateway = this.#gateways[Math.floor(Math.random() * this.#gateways.length)];
    if (gateway === undefined) throw new Error('The traffic has no gateway');
    const client = gateway.idle.pop() ?? new Client(gateway.url, { headersTimeout: defaultTimeoutMs });
    const headers = { 'content-type': 'application/json', ...addedHeaders };
    try {
      const response = await client.request({ method: 'POST', path, headers, body });
      const result = await response.body.json();
      gateway.idle.push(client);
      if (isResult(result) && result.errors === undefined) return null;
      this.#countRefusal(result);
      return toAttempt(response, result);
    } catch (error) {
      await client.destroy();
      this.#countFailure('no response');
      const isTimeout = error instanceof errors.HeadersTimeoutError;
      return { kind: 'failure', error: isTimeout ? new DOMException(error.message, 'TimeoutError') : error };
    }
  }

  #countRefusal(result: unknown): void {
    if (isResult(result) && isRetryable(result))
      return this.#countFailure(String(result.errors?.[0]?.extensions?.code));
    this.problems.add(JSON.stringify(result));
    this.#countFailure('not retryable');
  }

  #countFailure(code: string): void {
    this.failures.set(code, (this.failures.get(code) ?? 0) + 1);
  }
}

/** Returns a response of undici in the form that the client module judges. */
function toAttempt({ statusCode, headers }: Dispatcher.ResponseData, result: unknown): Attempt {
  const entries = Object.entries(headers).map(([name, value]): [string, string] => [name, String(value)]);
  const response = new Response(null, { status: statusCode, headers: entries });
  return isResult(result) ? { kind: 'result', response, result } : { kind: 'other', response };
}

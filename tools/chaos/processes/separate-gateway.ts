import type { ReplicaSetView } from '../../../src/replicaset/view.js';
import type { GatewayService } from './gateway-service.js';
import { ServiceProcess, toOwnTime, toSystemTime } from './messages.js';

/** A gateway in a process of its own, so that the work of the clients does not delay it. */
export class SeparateGateway {
  readonly url: string;
  readonly #process: ServiceProcess<GatewayService>;

  private constructor(process: ServiceProcess<GatewayService>, url: string) {
    this.#process = process;
    this.url = url;
  }

  /** Resolves when the gateway accepts requests. */
  static async start(
    options: Parameters<GatewayService['start']>[0],
    releases: AsyncDisposableStack,
  ): Promise<SeparateGateway> {
    const process = new ServiceProcess<GatewayService>('gateway-service.js');
    releases.defer(() => process.kill());
    // A failure would hide the error that has ended the run.
    releases.defer(() => process.call('stop').catch(() => undefined));
    return new SeparateGateway(process, await process.call('start', options));
  }

  readState(): Promise<ReturnType<GatewayService['readState']>> {
    return this.#process.call('readState');
  }

  async readView(): Promise<ReplicaSetView> {
    return (await this.readState()).view;
  }

  /** Resolves to the time at which the gateway first had another leader after a fault; null if it has had none. */
  async findReplacement({
    injectedAt,
    leader,
  }: {
    injectedAt: number;
    leader: string;
  }): Promise<number | null> {
    const found = await this.#process.call('findLeaderAfter', {
      since: toSystemTime(injectedAt),
      other: leader,
    });
    return found === null ? null : toOwnTime(found.at);
  }
}

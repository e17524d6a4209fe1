import type { Clock } from '../../../base/clock.js';
import type { Space } from '../../model/space.js';
import type { Reader } from '../reader.js';
import { FollowedSpace, type AttachSources, type Listener } from './followed-space.js';
import { Pacer } from './pacer.js';

interface Environment {
  readonly reader: Pick<Reader, 'read'>;
  readonly spaces: readonly Space[];
  readonly clock: Clock;
  readonly attachSources: AttachSources;
  readonly countOthers: () => number;
}

/** What the live queries of one declaration have in common. */
export class LiveScope {
  readonly environment: Environment;
  /** Long reads have their own, so that they delay no others. */
  readonly pacers: { readonly short: Pacer; readonly long: Pacer };
  readonly #followed = new Map<Space, FollowedSpace>();

  constructor(environment: Environment) {
    this.environment = environment;
    this.pacers = {
      short: new Pacer({ ...environment, maxWeight: 150, maxRunning: 300 }),
      long: new Pacer({ ...environment, maxWeight: 1, maxRunning: 1 }),
    };
  }

  follow(space: Space, listener: Listener): FollowedSpace {
    const followed = this.#followed.get(space) ?? new FollowedSpace(space, this.environment.attachSources);
    this.#followed.set(space, followed);
    followed.listeners.add(listener);
    return followed;
  }

  leave(followed: FollowedSpace, listener: Listener): void {
    followed.listeners.delete(listener);
    if (followed.listeners.size > 0) return;
    this.#followed.delete(followed.space);
    followed.close();
  }
}

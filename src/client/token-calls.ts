import { isObject } from './json.js';

/*
 * A `getToken` that sends a request through the gateway's `fetch` is called again by that request, possibly without end. This module
 * tells a request which calls of `getToken` have begun it, but not whether they wait for it. Node.js can follow a call across `await`.
 * A browser cannot, so there a request is recognized only before the first `await` of `getToken`.
 */

/** One call of an application's `getToken`. */
export interface TokenCall {
  readonly getToken: object;
  isPending: boolean;
}

/** The part of `AsyncLocalStorage` that is used here. */
interface Storage {
  run<Value>(calls: readonly TokenCall[], work: () => Value): Value;
  getStore(): readonly TokenCall[] | undefined;
}

class SynchronousStorage implements Storage {
  #calls: readonly TokenCall[] | undefined;

  run<Value>(calls: readonly TokenCall[], work: () => Value): Value {
    const outer = this.#calls;
    this.#calls = calls;
    try {
      return work();
    } finally {
      this.#calls = outer;
    }
  }

  getStore(): readonly TokenCall[] | undefined {
    return this.#calls;
  }
}

/** Null until the first call of `getToken`. */
let storage: Storage | null = null;

/** Returns the calls of `getToken` within which the current code runs. */
export function listEnclosingCalls(): readonly TokenCall[] {
  return storage?.getStore()?.filter(({ isPending }) => isPending) ?? [];
}

/** Runs `work` synchronously as a call of `getToken`, and settles like it. */
export async function runTokenCall<Value>(
  work: () => Value,
  { enclosing, ...fields }: Omit<TokenCall, 'isPending'> & { readonly enclosing: readonly TokenCall[] },
): Promise<Awaited<Value>> {
  const call = { ...fields, isPending: true };
  storage ??= createStorage();
  try {
    return await storage.run([...enclosing, call], work);
  } finally {
    call.isPending = false;
  }
}

/** Imports nothing, because a bundler for browsers would try to resolve the import. */
function createStorage(): Storage {
  const process: unknown = Reflect.get(globalThis, 'process');
  const getBuiltinModule = isObject(process) ? process['getBuiltinModule'] : null;
  if (typeof getBuiltinModule !== 'function') return new SynchronousStorage();
  try {
    const { AsyncLocalStorage } = getBuiltinModule('node:async_hooks');
    return new AsyncLocalStorage();
  } catch {
    return new SynchronousStorage();
  }
}

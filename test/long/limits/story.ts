/* The form in which each limit of docs/limits.md is tested. limits.test.ts runs the stories, and test/unit/docs/limits.test.ts misses none. */
import type { Rows } from '../../support/insert-rows.js';

export const kibibyte = 2 ** 10;
export const mebibyte = 2 ** 20;

/** Where a limit is stated. */
export interface StatedLimit {
  /** The beginning of a row in a table of docs/limits.md, a phrase of its prose, or a setting of docs/configuration.md. */
  readonly stated: string;
  /** The number that stands there. Sizes are in bytes. */
  readonly max: number;
}

/** An HTTP request. */
export interface Request {
  /** Default: `/graphql`. */
  readonly path?: string;
  readonly headers?: Readonly<Record<string, string>>;
  /** Without a body, the method is GET. */
  readonly body?: string;
  /** In addition to a new subject for each request. */
  readonly claims?: Readonly<Record<string, unknown>>;
  /** Default: the request is sent once. */
  readonly manner?: Manner;
}

type Manner =
  | { readonly kind: 'twice' }
  /** As this many subscriptions on one WebSocket. */
  | { readonly kind: 'socket'; readonly count: number }
  /** This many times at once. The bodies are held back until all but the admitted requests have a response. */
  | Uploads;

export interface Uploads {
  readonly kind: 'uploads';
  readonly count: number;
  readonly admitted: number;
}

/** The status of a response, with the keys of its JSON. Any other body is `text`. */
export interface Outcome {
  readonly status: number;
  readonly data?: unknown;
  readonly errors?: readonly { readonly message: string; readonly extensions: object }[];
  readonly text?: string;
}

/** The extensions of the first error, and a part of its message. */
export interface Refusal {
  readonly code: string;
  readonly limit?: string;
  readonly max?: number;
  readonly message?: string;
}

/** What a write does to `notes`. */
export interface Change {
  readonly operation: string;
  readonly kind: 'ADDED' | 'UPDATED' | 'REMOVED';
  readonly count: number;
  /** Of each written row, by their names in GraphQL. */
  readonly values?: Readonly<Record<string, unknown>>;
}

/** A limit on what a client sends or asks for. A size has the unit of `max`, unless the story says otherwise. */
export interface Story extends StatedLimit {
  /** Tells apart the stories of one row. */
  readonly variant?: string;
  /** The size that succeeds. Default: `max` itself, and then `max + 1` must be refused too. */
  readonly below?: number;
  readonly farAbove: number;
  /** Inserted before the request. `firstId` and the ids after it are unused. */
  readonly rows?: (size: number, firstId: number) => readonly Rows[];
  readonly request: (size: number, firstId: number) => Request;
  /** A part of the outcome of the size that succeeds. */
  readonly outcome: (size: number) => object;
  /** A refusal that is no GraphQL error is a part of the outcome. */
  readonly refusal: Refusal | { readonly outcome: object };
  /** Makes the story a write, which also runs while Lua's memory is scarce. */
  readonly change?: (size: number) => Change;
  /** Such a read also runs while Lua's memory is scarce. */
  readonly isLargeRead?: true;
  /** Multiplies the caps for a refusal that must first use up a large budget. */
  readonly capFactor?: number;
}

/** What a project declares. */
export interface Declared {
  readonly spaces?: Readonly<Record<string, object>>;
  /** JavaScript in `operations/`, with `mutation`, `query`, `route`, `t` and `task` in scope. */
  readonly operations?: string;
  /** The size to which a comment fills config.yaml. */
  readonly configBytes?: number;
  /** The size of a manifest of trusted documents. */
  readonly manifestBytes?: number;
}

/** A limit on what a project declares. The tested cluster declares `max`, and another gateway is started with `farAbove`. */
export interface DeclarationStory extends StatedLimit {
  readonly farAbove: number;
  readonly declare: (size: number) => Declared;
  /** True if `max` would slow down all other stories. It then gets its own gateway, which only has to start. */
  readonly isApart?: true;
  /** Uses what is declared. */
  readonly request?: Request;
  /** What the gateway prints. */
  readonly refusal: RegExp;
}

/** A limit that has its own tests in place of a story. */
export interface Exemption {
  readonly stated: string;
  /** Default: all numbers of the row. */
  readonly max?: number;
  /** Its name in LIMIT_EXCEEDED. */
  readonly limit?: string;
  readonly reason: string;
  readonly test?: TestPointer;
  /** The tests of the other side of the limit, or of the other numbers of its row. */
  readonly otherTests?: readonly TestPointer[];
}

/** The file below `test/`, and a part of the name of the test. */
type TestPointer = readonly [file: string, name: string];

export const graphql = (query: string, variables?: object): Request => ({
  body: JSON.stringify({ query, variables }),
});

export const exceeded = (limit: string, max: number): Refusal => ({ code: 'LIMIT_EXCEEDED', limit, max });
export const badInput = (message: string): Refusal => ({ code: 'BAD_USER_INPUT', message });

/** The results for 1 to `count`. */
export const times = <Item>(count: number, create: (number: number) => Item): Item[] =>
  Array.from({ length: count }, (_, index) => create(index + 1));

export const joined = (count: number, create: (number: number) => string): string =>
  times(count, create).join(' ');

/** Applies `wrap` to its own result, `count` times. */
export function nest<Value>(count: number, innermost: Value, wrap: (inner: Value) => Value): Value {
  let value = innermost;
  for (let level = 0; level < count; level += 1) value = wrap(value);
  return value;
}

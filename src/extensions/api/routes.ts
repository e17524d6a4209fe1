import type { DatabaseOf, OwnWritesOption, SpaceName } from './database.js';
import { createOperation, type Caller, type Operation, type Permission, type Rows } from './operations.js';

declare global {
  // The library `dom` and Node's types fill these interfaces. A project that has neither, and no routes, must still compile.
  interface Request {}
  interface Response {}
}

type Method = 'GET' | 'HEAD' | 'POST' | 'PUT' | 'PATCH' | 'DELETE';

/** The names of the parameters in a path: `'/teams/:team/users/:id'` becomes `'team' | 'id'`. */
type ParameterName<Path extends string> = Path extends `${string}/:${infer Rest}`
  ? Rest extends `${infer Name}/${infer Tail}`
    ? Name | ParameterName<`/${Tail}`>
    : Rest
  : never;

export interface RouteDeclaration<Path extends string, Written extends SpaceName> {
  /** A route for `GET` also serves `HEAD`. Neither can write. */
  readonly method: Method | readonly Method[];
  /** The path below `/routes`. A segment such as `:id` matches any value, which the handler gets in `params`. */
  readonly path: Path;
  /**
   * True if the route needs no token. The gateway then does not verify `Authorization`, and the caller has no permissions or claims. A
   * tunnel to a local gateway must keep its own name in `Host`, or add `X-Forwarded-For`. Otherwise its requests count as those of the
   * local developer.
   */
  readonly public?: boolean;
  /**
   * For a public route: its HTML can submit a form, and it accepts requests from the pages of any origin. A form can redirect only to
   * the gateway, or to `CORS_ORIGINS`.
   */
  readonly forms?: boolean;
  /**
   * Further headers by which the handler identifies its caller, such as `x-shop`. A retry with other values is refused. A public route
   * always compares `Authorization`, `Cookie`, and the headers whose names end in `key`, `token`, `secret`, `password` or `auth`. A
   * retry can have a new signature, in a header whose name contains `signature` or `hmac`. If the handler then fails with any status
   * but 409, the sender gets that failure.
   */
  readonly callerHeaders?: readonly string[];
  /**
   * The permissions that the client needs, all of them. By default, it needs the permissions to read every space and
   * field, and to write the spaces in `writes`.
   */
  readonly permission?: Permission | readonly Permission[];
  /** With `all`, the handler bypasses row-level rules and the permissions of private fields, or only those of the listed spaces. It then needs `permission` or `public`. Default: `visible`. */
  readonly rows?: Rows;
  /** The spaces that the route can change. */
  readonly writes?: readonly Written[];
  /** With `serializable`, the handler is repeated if what it has read has changed. That is the default, unless config.yaml has `isolation: none`. */
  readonly isolation?: 'serializable' | 'none';
  /** The limit for the total cost of the reads in one call. By default, the rows that they examine and return are limited instead. */
  readonly cost?: number;
}

/**
 * Declares an HTTP route below `/routes`. The response is sent after the writes have committed. A status of 400 or more discards the
 * writes and tasks. The handler can run more than once for a request, so outside effects belong in a task. The handler gets the raw
 * body, even if it is compressed. `request.url` begins with `https://` only if a trusted proxy sends `X-Forwarded-Proto`. A response
 * can replace the defaults `Cache-Control: no-store` and `Cross-Origin-Resource-Policy: same-origin`.
 */
export function route<
  Path extends string,
  Written extends SpaceName = never,
  ReadsOwnWrites extends boolean = true,
>(
  declaration: RouteDeclaration<Path, Written> & OwnWritesOption<ReadsOwnWrites>,
  run: (
    request: Request,
    db: DatabaseOf<Written, ReadsOwnWrites>,
    caller: Caller,
    params: { readonly [Name in ParameterName<Path>]: string },
  ) => Response | Promise<Response>,
): Operation {
  return createOperation('Route', { declaration, run });
}

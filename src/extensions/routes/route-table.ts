import { matchSegments, splitPath, toPathRank, type PathParameters } from './paths.js';
import type { Route } from './route.js';

export interface RouteMatch {
  readonly route: Route;
  readonly params: PathParameters;
}

/** The routes of one version of a project. The router of the HTTP server cannot hold them, because it is fixed once it listens. */
export class RouteTable {
  readonly #entries: readonly { readonly route: Route; readonly segments: readonly string[] }[];

  constructor(routes: readonly Route[]) {
    this.#entries = routes
      .toSorted((a, b) => toPathRank(a.path).localeCompare(toPathRank(b.path)))
      .map((route) => ({ route, segments: splitPath(route.path) }));
  }

  /** Returns the routes of any method that match the decoded segments of a path. A literal segment comes before a parameter. */
  match(requested: readonly string[]): readonly RouteMatch[] {
    return this.#entries.flatMap(({ route, segments }) => {
      const params = matchSegments(segments, requested);
      return params === null ? [] : [{ route, params }];
    });
  }
}

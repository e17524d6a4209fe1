import { useEffect, useState } from 'preact/hooks';
import type { SpaceDescription } from '../../../spaces.js';
import { query } from '../../api/query.js';
import { ApiError } from '../../graphql/response.js';
import { type Grouping, type Groups, groupsOperation } from '../../state/groups.js';

interface Request {
  readonly space: SpaceDescription;
  readonly grouping: Grouping;
  /** Null while it is not known which rows the list has. */
  readonly variables: object | null;
  /** A new value reads the groups again. */
  readonly revision: number;
}

interface Loaded {
  readonly requestKey: string;
  /** What the result is for: it stays in view while the next one loads. */
  readonly grouping: Grouping;
  readonly result: Groups | ApiError;
}

/** Groups do not follow changes: each change could cost a scan of all rows. */
export function useGroups({ space, grouping, variables, revision }: Request) {
  const [loaded, setLoaded] = useState<Loaded | null>(null);
  const operation = groupsOperation(space, grouping);
  const requestKey = JSON.stringify([operation, variables, revision, grouping.measure]);
  useEffect(() => {
    if (variables === null) return undefined;
    const replaced = new AbortController();
    const finish = (result: Groups | ApiError) => setLoaded({ requestKey, grouping, result });
    query(operation, variables, replaced.signal).then(
      ({ list }) => finish(list),
      (error: unknown) => error instanceof ApiError && finish(error),
    );
    return () => replaced.abort();
  }, [requestKey]);
  return { loaded, isLoading: loaded?.requestKey !== requestKey };
}

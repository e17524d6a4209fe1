import { useEffect, useState } from 'preact/hooks';
import type { SpaceDescription } from '../../../spaces.js';
import { queryGateway } from '../../api/query.js';
import { ApiError } from '../../graphql/response.js';
import { type GroupingChoice, type GroupsQueryResult, buildGroupsQuery } from '../../state/groups.js';

interface GroupsRequest {
  readonly space: SpaceDescription;
  readonly grouping: GroupingChoice;
  /** The variables of the GraphQL query. Null while the filter is not ready: no request is sent then. */
  readonly variables: object | null;
  /** A counter whose change reloads the groups. */
  readonly revision: number;
  /** Called in place of an error if the gateway does not know the time zone of the grouping. */
  readonly onUnknownZone: () => void;
}

interface LoadedGroups {
  /** Identifies the request that has produced the result. */
  readonly requestKey: string;
  /** The grouping of the result. It can differ from the current grouping, because a result stays visible during a load. */
  readonly grouping: GroupingChoice;
  readonly result: GroupsQueryResult | ApiError;
}

/**
 * Loads an aggregation (counts, sums and averages by group) whenever the request changes. `loaded` is null until the first
 * response. Changes of rows do not update the result, because each update could cost a scan of all rows.
 */
export function useGroups({ space, grouping, variables, revision, onUnknownZone }: GroupsRequest) {
  const [loaded, setLoaded] = useState<LoadedGroups | null>(null);
  const operation = buildGroupsQuery(space, grouping);
  // The measure (count, sum or average) is part of the key, because changing it need not change the query. Without a new load,
  // `loaded.grouping` would keep the previous measure.
  const requestKey = JSON.stringify([operation, variables, revision, grouping.measure]);

  useEffect(() => {
    if (variables === null) return undefined;

    const controller = new AbortController();
    const storeResult = (result: GroupsQueryResult | ApiError) => setLoaded({ requestKey, grouping, result });
    queryGateway(operation, variables, controller.signal).then(
      ({ list }) => storeResult(list),
      (error: unknown) => {
        // An aborted request rejects with another kind of error, which is ignored.
        if (!(error instanceof ApiError)) return;
        if (error.field === 'timeZone') onUnknownZone();
        else storeResult(error);
      },
    );
    return () => controller.abort();
  }, [requestKey]);

  return { loaded, isLoading: loaded?.requestKey !== requestKey };
}

import { useEffect, useState } from 'preact/hooks';
import type { SpaceDescription } from '../../../spaces.js';
import { followQuery, type InitialRead } from '../../api/follow-page.js';
import { queryGateway } from '../../api/query.js';
import { toLiveQueryText } from '../../graphql/records.js';
import { ApiError } from '../../graphql/response.js';
import type { ConsoleAddress } from '../../state/address.js';
import { type GroupingChoice, type GroupsQueryResult, buildGroupsQuery } from '../../state/groups.js';

interface GroupsRequest {
  readonly space: SpaceDescription;
  /** The parsed URL fragment, which chooses the node to read from. */
  readonly address: ConsoleAddress;
  readonly grouping: GroupingChoice;
  /** The variables of the GraphQL query. Null while the filter is not ready: no request is sent then. */
  readonly variables: object | null;
  /** A counter whose change reloads the groups. */
  readonly revision: number;
  /** A counter whose change subscribes again, while the groups stay visible. */
  readonly restartCount: number;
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
 * Loads an aggregation (counts, sums and averages by group), and keeps it up to date. `loaded` is null until the first response.
 * `interruption` says why live updates have stopped, and is null while they work.
 */
export function useGroups(request: GroupsRequest) {
  const { space, address, grouping, variables, revision, restartCount, onUnknownZone } = request;
  const [loaded, setLoaded] = useState<LoadedGroups | null>(null);
  const [interruption, setInterruption] = useState<string | null>(null);
  const operation = buildGroupsQuery(space, grouping);
  // The measure (count, sum or average) is part of the key, because changing it need not change the query. Without a new load,
  // `loaded.grouping` would keep the previous measure.
  const requestKey = JSON.stringify([operation, variables, revision, grouping.measure]);

  useEffect(() => {
    if (variables === null) return undefined;
    const controller = new AbortController();
    const { signal } = controller;

    const readGroups = async (): Promise<InitialRead<GroupsQueryResult, { list: GroupsQueryResult }>> => ({
      value: (await queryGateway(operation, variables, signal)).list,
      liveQuery: { query: toLiveQueryText(operation), variables: { ...variables } },
      toValue: ({ list }) => list,
    });

    function onRead(result: GroupsQueryResult | ApiError): void {
      const hasFailed = result instanceof ApiError;
      if (hasFailed && result.field === 'timeZone') return onUnknownZone();
      setLoaded((previous) => {
        // A failed update keeps the groups that the user is reading.
        const hasGroups = previous?.requestKey === requestKey && !(previous.result instanceof ApiError);
        return hasFailed && hasGroups ? previous : { requestKey, grouping, result };
      });
    }

    void followQuery(address, readGroups, { signal, onRead, onInterruption: setInterruption });
    return () => controller.abort();
  }, [requestKey, restartCount]);

  return { loaded, interruption, isLoading: loaded?.requestKey !== requestKey };
}

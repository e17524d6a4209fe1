import type { GraphQLResolveInfo } from 'graphql';
import { toProjectDate } from '../../base/clock.js';
import { createGenerator, type ClosableGenerator } from '../../base/closable-generator.js';
import type { RecordContext } from '../context.js';
import { toReadPermission } from '../model/permissions.js';
import { hasHidingRule, type Space } from '../model/space.js';
import { computeFilterArgumentCost } from '../query/filter-cost.js';
import { parseFilter } from '../query/parse-filter.js';
import {
  CursorExpiredError,
  DeclarationReplacedError,
  decodeChangesCursor,
  decodeRuleStamp,
  SubscriptionMovedError,
} from '../query/position.js';
import { haveRulesChanged } from '../query/rule-stamps.js';
import type { RowChange } from '../store/changes/row-change.js';
import { followOnceAdmitted } from './admission.js';
import {
  buildSpaceDeprecation,
  defineRootField,
  type FeatureContext,
  type GeneratedType,
  type SpaceFeature,
  type SchemaMember,
} from './feature.js';
import { restoreOmittedKeys } from './omitted-variables.js';
import { listFieldsSelectedOfRows } from './selections.js';

interface ChangesArgs {
  readonly after?: string | null;
  readonly filter?: object | null;
}

/** Adds a subscription such as `employeeChanged`, which streams the committed changes of a space. */
export const changesFeature: SpaceFeature = (space, { spaces, names }) => {
  const { type, changed } = space.names;
  const coordinate = `Subscription.${changed}`;
  // If a custom resolver already serves a subscription with this name, only the permissions and the cost are added.
  if (names.has(coordinate))
    return [
      {
        members: {
          [coordinate]: { ...buildPermissionsAndCost(space, spaces), ...buildSpaceDeprecation(space) },
        },
      },
    ];

  const changeType = names.allocate(`${type}Change`);
  const changeKind = defineChangeKind(names);
  const subscription = defineRootField(space, { root: 'Subscription', name: changed }, () => ({
    definition: printSubscription(space, changeType),
    member: { ...buildPermissionsAndCost(space, spaces), ...buildResolvers(space) },
  }));
  return [changeKind, defineChange(space, { changeType, kindType: changeKind.name }), subscription];
};

const buildPermissionsAndCost = (space: Space, spaces: readonly Space[]): SchemaMember => ({
  requires: [toReadPermission(space.name)],
  cost: { filter: (filter) => computeFilterArgumentCost(filter, space, spaces) },
});

const buildResolvers = (space: Space): SchemaMember => ({
  subscribe(_source, { after, filter }: ChangesArgs, context: RecordContext, info: GraphQLResolveInfo) {
    const { store, resumeAfter, progress } = context;
    // The filter of a subscription cannot use relations, so the parser gets no related spaces.
    const relatedSpaces = null;
    const rowFilter = parseFilter(space, restoreOmittedKeys(filter, info), relatedSpaces);
    // `resumeAfter` is set when the subscription continues after a reconnect, or after a change of the spaces in config.yaml.
    const cursor = resumeAfter ?? after ?? null;
    const position = cursor === null ? null : decodeChangesCursor(space, cursor);

    const earlierStamp = cursor === null ? null : decodeRuleStamp(cursor);
    const sentFields = listFieldsSelectedOfRows(info, [space.names.changedRow, 'previous']);
    if (earlierStamp !== null && haveRulesChanged(earlierStamp, store.getCursorSeal(space).stamp, sentFields))
      return createExpiredStream();

    const changes = followOnceAdmitted(
      (listener) => store.follow(space, rowFilter, { after: position, progress: listener }),
      { admit: (signal) => store.admitCursor(space, cursor, signal), progress },
    );
    const rethrow = (error: unknown): never => {
      throw error instanceof DeclarationReplacedError
        ? new SubscriptionMovedError(error, space, store.getCursorSeal(space))
        : error;
    };
    return createGenerator(
      () => changes.next().catch(rethrow),
      () => changes.return(undefined),
    );
  },
  resolve: (change: RowChange) => change,
});

/** The error comes from the stream, so that a client gets it in the same way as for a cursor that is older than the log. */
const createExpiredStream = (): ClosableGenerator<RowChange> =>
  createGenerator(
    () => Promise.reject(new CursorExpiredError()),
    () => {},
  );

/** Defines the enum `ChangeKind`. All spaces share it: calls with the same `meaning` get the same name. */
export const defineChangeKind = (names: FeatureContext['names']): GeneratedType => ({
  keyword: 'enum',
  name: names.allocate('ChangeKind', { meaning: 'the kind of a change' }),
  generate: () => ({
    definitions: `
      "The row was added, or has started to match the filter."
      ADDED
      "A field that the client may read has changed."
      UPDATED
      "The row was removed, or no longer matches the filter."
      REMOVED`,
  }),
});

function defineChange(
  space: Space,
  { changeType, kindType }: { changeType: string; kindType: string },
): GeneratedType {
  const { names } = space;
  const rulesNote = hasHidingRule(space)
    ? ', and for REMOVED if row-level rules can hide rows from the client'
    : '';
  const generate = () => ({
    definitions: `
      "Pass it as \`after\` to resume after this change, on any gateway."
      cursor: String!
      kind: ${kindType}!
      "When the change was written, by the leader's clock."
      at: DateTime!
      id: ID!
      "The ${names.one} after the change. Null for REMOVED."
      ${names.changedRow}: ${names.type}
      """
      The ${names.one} before the change. Null for ADDED${rulesNote}. Do not select its \`id\` with a normalized cache, such as that of
      Apollo Client: the cache would overwrite the current values with the old values. Select the \`id\` of the change instead.
      """
      previous: ${names.type}`,
    members: {
      at: {
        resolve: ({ at }: RowChange, _args: unknown, { clock }: RecordContext) => toProjectDate(at, clock),
      },
      [names.changedRow]: { resolve: ({ row }: RowChange) => row },
    },
  });
  const description = `A committed change of one ${names.one}. Related rows are read when the change is sent.`;
  return { keyword: 'type', name: changeType, description, generate };
}

function printSubscription({ names, isSync, shardingKey }: Space, changeType: string): string {
  const shardingNote = shardingKey === null ? '' : ' for each row';
  const asyncNote = isSync ? '' : ' The space is asynchronous: Tarantool 3 does not record its changes.';
  return `
  """
  Sends every change of ${names.many} once, in commit order${shardingNote}. Continues after a failover. Ends with
  CURSOR_EXPIRED if the changes are no longer available: load the list again.${asyncNote}
  """
  ${names.changed}(
    "The \`changesCursor\` of a list, or the \`cursor\` of a change. By default, the subscription starts at about the current time."
    after: String
    "The same filter as for a list, but without conditions on related rows."
    filter: ${names.supportTypes.filter}
  ): ${changeType}!`;
}

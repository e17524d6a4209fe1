/* Reads the gateway at the given URL as the hooks of Relay do, and prints what its store has after each step. */
import { register } from 'node:module';
import relay from 'relay-runtime';
import { createEnvironment } from './environment.js';
import { mutate, namesShownBy, socket, url } from './live.js';

// As a bundler does: the artifacts import each other without `.js`.
const resolve = `export const resolve = (id, context, next) => next(id.replace(/[.]graphql$/, '$&.js'), context);`;
register(`data:text/javascript,${encodeURIComponent(resolve)}`);

const artifactOf = async (name) => (await import(`./src/__generated__/${name}.graphql.js`)).default;
const environment = createEnvironment(url, socket, fetch);
const fetchQuery = (query, variables) => relay.fetchQuery(environment, query, variables).toPromise();
const read = (fragment, key) => environment.lookup(relay.getSingularSelector(fragment, key)).data;

function refetch(fragment, key, variables) {
  const { operation, identifierInfo } = fragment.metadata.refetch;
  const id = read(fragment, key)[identifierInfo.identifierField];
  return fetchQuery(operation, { ...variables, [identifierInfo.identifierQueryVariableName]: id });
}

const [query, ofTrack, ofArtist] = await Promise.all(
  ['fragmentsQuery', 'fragments_track', 'fragments_tracks'].map(artifactOf),
);
const { artist, track } = await fetchQuery(query, {});
const namesOfTracks = () => read(ofArtist, artist).tracks.edges.map(({ node }) => node.name);
const firstPage = namesOfTracks();
await refetch(ofArtist, artist, { cursor: read(ofArtist, artist).tracks.pageInfo.endCursor });
const bothPages = namesOfTracks();
await mutate('updateTrack(input: { id: 1, name: "Help!" })');
await refetch(ofTrack, track, {});
const names = { artist: artist.name, track: track.name };

const [liveQuery, subscription] = await Promise.all(
  ['fragmentsLiveQuery', 'fragmentsLiveSubscription'].map(artifactOf),
);
// The store has an answer to the query.
const asHooksDo = { fetchPolicy: 'store-or-network' };
await new Promise((done) => {
  const earlier = relay
    .fetchQuery(environment, liveQuery, {})
    .subscribe({ next: () => done(earlier.unsubscribe()) });
});
const live = [
  await namesShownBy((next) => relay.fetchQuery(environment, liveQuery, {}, asHooksDo).subscribe({ next })),
  await namesShownBy((onNext) => ({
    unsubscribe: relay.requestSubscription(environment, { subscription, variables: {}, onNext }).dispose,
  })),
];
process.stdout.write(JSON.stringify({ names, firstPage, bothPages, refetched: namesOfTracks(), live }));

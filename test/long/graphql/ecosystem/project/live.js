/* Runs a live query and a live subscription against the gateway at the given URL, for relay.js and urql.js. */
import { createFetch, createSocket } from 'employee-gateway/client';
import { createClient } from 'graphql-ws';
import { WebSocket } from 'ws';

export const url = process.argv[2];
export const fetch = createFetch();
export const socket = createSocket((options) => createClient({ ...options, webSocketImpl: WebSocket }), {
  url,
});

export async function mutate(field) {
  const body = JSON.stringify({ query: `mutation { ${field} { bookmark } }` });
  const headers = { 'content-type': 'application/json' };
  const { errors } = await (await fetch(url, { method: 'POST', headers, body })).json();
  if (errors !== undefined) throw new Error(errors[0].message);
}

/** Resolves to the names that `watch` shows: at first, after a new artist, and after its removal, which must be a patch. */
export async function namesShownBy(watch) {
  const shown = [];
  let hasPatch = false;
  const stopListening = socket.on('message', ({ payload }) => (hasPatch ||= payload?.patch !== undefined));
  let wake;
  const next = () => new Promise((resolve) => (wake = resolve));
  const first = next();
  const subscription = watch((data) => {
    const names = (data.live ?? data).artists.nodes.map(({ name }) => name).join();
    if (names === shown.at(-1)) return;
    shown.push(names);
    wake();
  });
  await first;
  await Promise.all([next(), mutate('addArtist(input: { id: 2, name: "Queen" })')]);
  await Promise.all([next(), mutate('removeArtist(input: { id: 2 })')]);
  subscription.unsubscribe();
  stopListening();
  if (!hasPatch) throw new Error('All results were whole');
  return shown;
}

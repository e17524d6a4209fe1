/* Prints what urql shows for both forms of a live query. The second time, a cache could answer the query. */
import { createUrqlClient } from './client.js';
import { fetch, namesShownBy, socket, url } from './live.js';

const client = createUrqlClient(url, socket, fetch);
const artists = '{ artists { nodes { id name } } }';
const run = (kind, text) =>
  namesShownBy((show) => client[kind](text, {}).subscribe(({ data }) => show(data)));

const live = [
  await run('query', `query @live ${artists}`),
  await run('query', `query @live ${artists}`),
  await run('subscription', `subscription { live ${artists} }`),
];
process.stdout.write(JSON.stringify(live));

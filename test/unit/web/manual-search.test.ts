import { mkdtempDisposable, readdir, readFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import { packageRoot } from '../../../src/base/package-root.js';
import { Inventory } from '../../../tools/build/libraries/inventory.js';
import { writeManual } from '../../../tools/build/manual.js';
import { ManualSearch } from '../../../web/console/manual-search.js';

/* The search of the served manual, over the real guides. */

let search: ManualSearch;
let notices: string;
beforeAll(async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'manual-'));
  const inventory = new Inventory();
  await writeManual(folder.path, { packageRoot, inventory });
  await inventory.write(folder.path, 'notices.txt');
  const indexName = (await readdir(folder.path)).find((name) => name.endsWith('-index.json')) ?? '';
  search = new ManualSearch(JSON.parse(await readFile(join(folder.path, indexName), 'utf8')));
  notices = await readFile(join(folder.path, 'notices.txt'), 'utf8');
});

const findFirstThree = (question: string): readonly string[] =>
  search.find(question, 3).map(({ section }) => section.href.replace('.html', ''));

/** Each question with the sections that answer it. */
const questions: readonly (readonly [question: string, ...answers: string[]])[] = [
  ['add a space', 'spaces#spaces-and-relations', 'tutorial#declare-a-space'],
  ['How do I add a space?', 'spaces#spaces-and-relations', 'tutorial#declare-a-space'],
  ['create a table', 'spaces#spaces-and-relations', 'tutorial#declare-a-space'],
  ['rename a column', 'releases#rename-a-field-or-a-space'],
  [
    'what happens when the leader dies',
    'failover#failover',
    'failover#what-clients-see',
    'failover#how-a-new-leader-is-elected',
  ],
  ['how to paginate results', 'queries#pagination'],
  ['delete a row', 'writes#remove'],
  ['make a backup', 'backup#back-up', 'backup#backup-and-restore'],
  ['login with keycloak', 'sign-in#set-up-the-provider', 'sign-in#signing-in-with-an-oidc-provider'],
  ['foreign key', 'spaces#relations'],
  ['import an excel file', 'import#import', 'from-files#from-files-to-an-api'],
  ['CURSOR_EXPIRED', 'changes#expired-cursors'],
  ['why is my query slow?', 'slow-requests#slow-requests', 'slow-requests#the-log'],
  ['many to many relationship', 'spaces#many-to-many'],
  ['idempotancy key', 'writes#retries'],
  ['kubern', 'containers#kubernetes'],
  ['change the port', 'configuration#server'],
  ['deploy to production', 'operations#deployment', 'operations#a-first-deployment'],
  ['users should only see their own rows', 'row-rules#public-rows-and-own-rows'],
  ['How can I sort by two fields?', 'filters#order'],
  ['search ignoring case', 'collation#case-insensitive-strings', 'search#full-text-search'],
  ['how much RAM do I need', 'sizing#sizing', 'sizing#what-takes-memory', 'sizing#hosts'],
  ['restore yesterday’s data', 'backup#restore', 'archive#restore', 'archive#restore-to-any-moment'],
  ['receive a webhook from Stripe', 'routes#a-signed-webhook', 'routes#routes'],
  ['prevent double bookings', 'constraints#ranges-without-overlaps'],
  ['who changed this row?', 'history#history-and-undo'],
  ['CORS error in the browser', 'security#cors-csrf-and-csp', 'clients#cors-and-a-development-proxy'],
  ['add another node to the cluster', 'maintenance#add-a-node', 'local-cluster#add-a-node-or-a-gateway'],
  ['real-time updates', 'live#live-queries', 'changes#changes', 'tutorial#write-a-live-page'],
  ['sum per month', 'groups#by-period'],
  ['cascade delete', 'writes#removing-what-depends-on-a-row'],
  ['allow anonymous access', 'security#visitors'],
  ['write unit tests for my operations', 'testing#a-first-test', 'testing#testing-a-project'],
  ['auto increment id', 'spaces#ids'],
  ['disk is full', 'runbook#nodedisklow'],
  ['How do I filter by a related table?', 'filters#combinations-and-relations'],
  ['export to CSV', 'export#export'],
  ['upgrade to a new version', 'upgrading#upgrading', 'upgrading#upgrade-the-package'],
  ['run with docker', 'containers#docker-compose', 'containers#docker-compose-and-kubernetes'],
  ['created_at timestamp', 'writes#times'],
  ['change the type of a column', 'releases#change-a-type'],
  ['where are the logs?', 'monitoring#logs', 'local-cluster#data-and-logs'],
  ['reset the database', 'local-cluster#data-and-logs'],
  ['API key for a cron script', 'security#a-key-for-a-script'],
  ['two users edit the same record', 'writes#optimistic-locking'],
  ['GDPR delete personal data', 'erasure#erasure', 'erasure#erase-a-row'],
  ['connect to my existing Tarantool', 'existing-data#existing-clusters'],
  ['prometheus alerts', 'monitoring#alerts-and-dashboard'],
  ['store money amounts', 'spaces#types'],
  ['can I use transactions?', 'writes#transactions'],
];

test.each(questions)('"%s" finds its section among the first three', (question, ...answers) => {
  const found = findFirstThree(question);
  expect(
    found.filter((href) => answers.includes(href)),
    `found ${found.join(', ')}`,
  ).not.toEqual([]);
});

test.each(['', '?!', 'how do I', 'xyzzy'])('"%s" finds nothing', (question) => {
  expect(findFirstThree(question)).toEqual([]);
});

test('an excerpt begins at the word that matches, also in another form', () => {
  const [match] = search.find('deposing', 1);
  expect(match?.section.text.slice(match.position)).toMatch(/^depose/);
});

test('the notices of the console have the libraries of the search', () => {
  expect(notices.match(/(?<=^## )\S+/gm)).toEqual(['minisearch', 'stemmer']);
});

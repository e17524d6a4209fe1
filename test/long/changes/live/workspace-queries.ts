import { idOf, words, type Population } from './workspace-rows.js';

const quote = (value: unknown) => JSON.stringify(value);

/** Returns a selection of each form for one user. Each reads little, so that one watch cannot stand in for another. */
export function drawSelections(population: Population, userId: string): readonly string[] {
  const { dice, layout } = population;
  const channelId = () =>
    quote(population.draw('memberships', (row) => row['userId'] === userId)['channelId']);
  const rootId = quote(idOf(population.draw('folders', ({ owner }) => owner === userId)));
  const word = () => quote(dice.oneOf(words));
  const bound = () => `{ ${dice.pick(['gt', 'lte'])}: ${dice.between(30, 70)} }`;
  const by = (field: string) => `orderBy: { field: ${field}, direction: ${dice.pick(['ASC', 'DESC'])} }`;
  const page = (field: string) => `first: ${dice.pick([2, 5, 50])} ${by(field)}`;
  const all = 'first: 50';

  const ofAllLayouts = [
    // Derived fields
    `channels { nodes { id ${dice.pick(['pinCount', 'bestPin', 'worstPin'])} } }`,
    `memberships(filter: { userId: { eq: ${quote(userId)} } } ${page('BEST_PIN')}) { nodes { channel { name bestPin } } }`,
    // Lists across parents, counts, searches and groups
    `messages(${page(dice.pick(['ID', 'SCORE']))}) { nodes { id body score } }`,
    `messages(${all}) { nodes { id author { name } channel { name } } }`,
    `reactions(${all}) { nodes { emoji weight } }`,
    `${dice.pick(['messages', 'reactions', 'pins', 'memberships'])} { totalCount }`,
    `messages(${all} filter: { search: ${word()} }) { totalCount nodes { id } }`,
    `messages { groups(by: [CHANNEL_ID]) { by { channelId } count sum { score } } }`,
    // Filters by relations
    `channels(filter: { messages: { score: { gt: ${dice.between(60, 90)} } } }) { nodes { id } }`,
    `messages(${all} filter: { channel: { name: { startsWith: ${word()} } } }) { nodes { id } }`,
    `messages(${all} filter: { not: { reactions: { weight: ${bound()} } } }) { nodes { id } }`,
    `reactions(${all} filter: { message: { author: { name: { startsWith: ${word()} } } } }) { nodes { emoji } }`,
    // Nested lists and references
    `channel(id: ${channelId()}) { name pins { nodes { score } } memberships { nodes { user { name } } } }`,
    `channels { nodes { name messages(${page('SCORE')}) { totalCount nodes { score } } } }`,
    `messages(${page('ID')} filter: { channelId: { eq: ${channelId()} } }) {
      nodes { body parent { score } replies { totalCount } reactions(first: 3) { nodes { weight } } }
    }`,
    // Trees
    `folders(${all}) { nodes { id name } }`,
    `files(${all}) { nodes { id size } }`,
    `files { groups { count sum { size } } }`,
    `folder(id: ${rootId}) { ${dice.pick(['sizeBelow', 'fileSizeBelow'])} }`,
    `folder(id: ${rootId}) { descendants(${page('SIZE')}) { nodes { size } } }`,
    `folders(${page(dice.pick(['LEVEL', 'FILE_SIZE']))}) { nodes { id level } }`,
    `folders(${all} filter: { ${dice.pick(['ancestors', 'descendants'])}: { size: ${bound()} } }) { nodes { id } }`,
    `files(${page('FOLDER')}) { nodes { id } }`,
  ];
  if (layout.isSharded) return ofAllLayouts;

  return [
    ...ofAllLayouts,
    `channels { nodes { id totalScore } }`,
    `channel(id: ${channelId()}) { ${dice.pick(['bestScore', 'praisedCount'])} }`,
    `channels(${page('REACTION_WEIGHT')}) { nodes { id reactionWeight } }`,
    `messages(${all}) { nodes { id ${dice.pick(['replyCount', 'reactionWeight'])} } }`,
    `messages(${all} filter: { ${dice.pick(['replyCount: { gt: 0 }', `reactionWeight: ${bound()}`])} }) { totalCount }`,
    `messages(${page(dice.pick(['CHANNEL', 'CHANNEL_NAME', 'AUTHOR']))}) { nodes { id } }`,
  ];
}

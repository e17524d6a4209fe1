// One user's client. Its results have the shape of the model of the benchmark.
import { Zero } from '@rocicorp/zero';
import { mutators, queries, schema } from './chat.js';

const parsers = {
  sidebar: (rows) =>
    rows
      .map(({ channel: { id, name, messages } }) => ({ id, name, time: messages[0].createdAt }))
      .toSorted((a, b) => b.time - a.time),
  page: (rows) =>
    rows.map(({ id, body, author, reactions, replies }) => ({
      id,
      body,
      author: author.name,
      reactions: reactions.map(({ userId, emoji }) => ({ userId, emoji })),
      replyCount: replies.length,
    })),
  mentions: (rows) => rows.map(({ message }) => ({ id: message.id, body: message.body })),
};

export function connect({ url, userId, token, sizes, onError }) {
  const zero = new Zero({
    cacheURL: url,
    userID: userId,
    auth: token,
    context: { userId },
    schema,
    mutators,
    kvStore: 'mem',
    logLevel: 'error',
    logSink: { log: (_level, _context, ...details) => onError(details) },
  });
  return {
    watch({ name, channelId }, onResult) {
      const args = { sidebar: {}, page: { channelId, size: sizes.page }, mentions: { size: sizes.mentions } };
      // By default, the server would keep a closed query up to date for five more minutes.
      const view = zero.materialize(queries[name](args[name]), { ttl: 0 });
      view.addListener((rows, state, error) => {
        if (state === 'complete') onResult(parsers[name](rows));
        if (state === 'error') onError(error);
      });
      return () => view.destroy();
    },
    async send({ id, channelId, parentId, body, createdAt, mentionedId }) {
      const args = { id, channelId, parentId, body, createdAt: Date.parse(createdAt), mentionedId };
      const result = await zero.mutate(mutators.sendMessage(args)).server;
      if (result.type === 'error') throw new Error(JSON.stringify(result.error));
    },
    close: () => zero.close(),
  };
}

import { z } from 'zod';
import { type Result, type View, listSizes } from './model.js';

/* The operations of the chat, written the obvious way. Do not tune them. */

interface LiveQuery {
  readonly query: string;
  /** Turns the data into the shape of the model. */
  readonly schema: z.ZodType<Result>;
}

const id = z.string().transform(Number);
const listOf = <Node extends z.ZodType>(node: Node) => z.object({ nodes: z.array(node) });

const channel = z.object({ id, name: z.string(), time: z.string().transform(Date.parse) });
const message = z.object({
  id,
  body: z.string(),
  author: z.object({ name: z.string() }).transform(({ name }) => name),
  reactions: listOf(z.object({ userId: z.string(), emoji: z.string() })).transform(({ nodes }) => nodes),
  replyCount: z.number(),
});

export const liveQueries: Readonly<Record<View['name'], LiveQuery>> = {
  sidebar: {
    query: `query Sidebar($userId: ID!) @live {
      memberships(
        first: 100
        filter: { userId: { eq: $userId } }
        orderBy: { field: LAST_MESSAGE_AT, direction: DESC }
      ) { nodes { channel { id name time: lastMessageAt } } }
    }`,
    schema: z
      .object({ memberships: listOf(z.object({ channel })) })
      .transform(({ memberships }) => memberships.nodes.map((node) => node.channel)),
  },
  page: {
    query: `query Page($channelId: ID!) @live {
      messages(
        first: ${listSizes.page}
        filter: { channelId: { eq: $channelId }, parentId: { isNull: true } }
        orderBy: { field: ID, direction: DESC }
      ) { nodes { id body author { name } reactions(first: 10) { nodes { userId emoji } } replyCount } }
    }`,
    schema: z.object({ messages: listOf(message) }).transform(({ messages }) => messages.nodes),
  },
  mentions: {
    query: `query Mentions($userId: ID!) @live {
      mentions(
        first: ${listSizes.mentions}
        filter: { userId: { eq: $userId } }
        orderBy: { field: MESSAGE_ID, direction: DESC }
      ) { nodes { message { id body } } }
    }`,
    schema: z
      .object({ mentions: listOf(z.object({ message: z.object({ id, body: z.string() }) })) })
      .transform(({ mentions }) => mentions.nodes.map((node) => node.message)),
  },
};

export const sendMutation = `mutation Send(
  $id: ID!, $channelId: ID!, $parentId: ID, $body: String!, $createdAt: String!, $mentionedId: String
) {
  sendMessage(
    id: $id, channelId: $channelId, parentId: $parentId, body: $body, createdAt: $createdAt, mentionedId: $mentionedId
  )
}`;

export const customOperations = `import { mutation, t } from 'employee-gateway';

export const sendMessage = mutation(
  {
    args: {
      id: t.id,
      channelId: t.id,
      parentId: t.optional(t.id),
      body: t.string,
      createdAt: t.string,
      mentionedId: t.optional(t.string),
    },
    returns: t.id,
    writes: ['messages', 'mentions'],
    rows: { all: ['mentions'] },
    permission: 'chat:use',
  },
  async ({ mentionedId, ...message }, db) => {
    await db.messages.add(message);
    if (mentionedId != null) await db.mentions.add({ userId: mentionedId, messageId: message.id });
    return message.id;
  },
);
`;

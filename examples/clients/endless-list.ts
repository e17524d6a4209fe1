import { type Client, TerminatedCloseEvent } from 'graphql-ws';

export type Message = { id: string; body: string; likeCount: number; author: { name: string } };
type List = { edges: { cursor: string; node: Message }[]; pageInfo: { hasNextPage: boolean } };
type Page = { after: string | null; before: string | null; list?: List; stop: () => void };
type View = { show: (rows: Message[], hasMore: boolean) => void; fail: (error: unknown) => void };

const query = `query ($channelId: ID!, $after: String, $before: String) @live {
  list: messages(first: 200, after: $after, before: $before,
    filter: { channelId: { eq: $channelId } }, orderBy: { field: ID, direction: DESC }) {
    edges { cursor node { id body likeCount author { name } } } pageInfo { hasNextPage } } }`;

export function followMessages(socket: Client, channelId: string, { show, fail }: View) {
  const pages = [open(null, null)];
  const stopListening = socket.on('closed', (event) => {
    for (const page of pages) delete page.list; // The next connection can have another user.
    if (event instanceof TerminatedCloseEvent) show([], false);
  });

  function open(after: string | null, before: string | null): Page {
    const request = { query, variables: { channelId, after, before } };
    const stop = socket.subscribe<{ list: List }>(request, {
      next({ data, errors }) {
        if (errors) fail(errors);
        if (data) receive(page, data.list);
      },
      error: fail,
      complete() {},
    });
    const page: Page = { after, before, stop };
    return page;
  }

  function receive(page: Page, list: List) {
    page.list = list;
    if (page.before !== null && list.pageInfo.hasNextPage) return split(page, 100);
    if (pages.some((each) => !each.list)) return; // A page that is still loading would be a gap.
    const edges = pages.flatMap((each) => each.list?.edges ?? []);
    const rows = new Map(edges.map(({ node }) => [node.id, node]));
    show([...rows.values()], pages.at(-1)?.list?.pageInfo.hasNextPage ?? false);
  }

  function split(page: Page | undefined, rowCount: number) {
    const [last, next] = page?.list?.edges.slice(rowCount - 1) ?? [];
    if (!page?.list?.pageInfo.hasNextPage || !last || !next) return;
    page.stop();
    // A page excludes the rows of its cursors, so each part reaches to the nearest row of the other.
    pages.splice(pages.indexOf(page), 1, open(page.after, next.cursor), open(last.cursor, page.before));
  }

  return {
    loadMore: () => split(pages.at(-1), 180), // Leaves room for 20 inserts.
    stop() {
      stopListening();
      for (const page of pages.splice(0)) page.stop();
    },
  };
}

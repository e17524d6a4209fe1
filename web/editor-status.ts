/* The status line of the GraphQL editors. It shows the latest notice of each topic. */

const noticesByTopic = new Map<string, HTMLElement>();

/** Shows a notice in place of the previous notice of its topic. */
export function showNotice(topic: string, ...content: readonly (string | Node)[]): void {
  clearNotice(topic);
  const notice = document.createElement('span');
  notice.dataset['topic'] = topic;
  notice.append(...content);
  noticesByTopic.set(topic, notice);
  document.querySelector('#link')?.append(notice);
}

export function clearNotice(topic: string): void {
  noticesByTopic.get(topic)?.remove();
  noticesByTopic.delete(topic);
}

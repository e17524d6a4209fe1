/* The status line of the GraphQL editors. It shows the latest notice of each topic. */

import { watchRefusedSave } from './refused-save.js';
import { watchWriteOutage, writeOutageTexts } from './write-status.js';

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

/** Shows a notice with a button that removes it. */
export function showDismissibleNotice(topic: string, text: string, onDismiss: () => void): void {
  const button = document.createElement('button');
  button.textContent = 'Dismiss';
  button.addEventListener('click', () => {
    clearNotice(topic);
    onDismiss();
  });
  showNotice(topic, text, ' ', button);
}

/** Shows a notice whenever writes cannot happen, or `start` has refused a saved file, for as long as the page is open. */
export function reportGatewayProblems(): void {
  void watchRefusedSave((text) => (text === null ? clearNotice('save') : showNotice('save', text)));
  void watchWriteOutage((outage) => {
    if (outage === null) return clearNotice('writes');
    const { headline, details } = writeOutageTexts[outage];
    const liveQueries = outage === 'gateway' ? '' : ' Until then, a live query can show outdated results.';
    showNotice('writes', `${headline} ${details}${liveQueries}`);
  });
}

export function clearNotice(topic: string): void {
  noticesByTopic.get(topic)?.remove();
  noticesByTopic.delete(topic);
}

import { formatArrival } from '../editor-events.js';

/** The label within the element of an event. A single result has no label. */
const labelSelector = ':scope > :first-child:not(:only-child) > *';

/** Labels each event of a subscription with its time of arrival. Playground writes its age there, and does not keep that age current. */
export function showTimesOfEvents(): void {
  const observer = new MutationObserver(replaceAges);
  observer.observe(document.body, { childList: true, characterData: true, subtree: true });
}

function replaceAges(): void {
  const elements = window.g?.resultComponent?.children ?? [];
  for (const [index, element] of [...elements].entries()) {
    const label = element.querySelector(labelSelector);
    const time = window.session().responses.get(index)?.time;
    if (label === null || time == null) continue;

    // Each assignment calls the observer again.
    const text = formatArrival(time);
    if (label.textContent !== text) label.textContent = text;
  }
}

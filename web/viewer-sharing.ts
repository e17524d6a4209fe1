/*
 * Under `start`, a new browser tab begins as the viewer of the open tab that was used last. So the URL of a view shows that view, without
 * the private link. The other way round, the tab of the private link opens the view that a locked tab could not show.
 *
 * The tokens go directly from tab to tab. Unlike a cookie or `localStorage`, that leaves nothing in the browser after the last tab is
 * closed, and sends nothing to another port of this machine. Only development tokens are shared.
 */

import { toGatewayUrl } from './gateway-url.js';
import { fetchPageHeaders, loadPageAccess, loadPageHeaders } from './page-headers.js';
import { startResponseTimer } from './response-timer.js';
import { readStorage, writeStorage } from './tab-storage.js';
import { getTokenState, onTokenChange, saveToken } from './token-store.js';
import { decodeViewer, getUnrestrictedToken, setUnrestrictedToken } from './viewer.js';

/** What an open tab tells a new tab. */
interface TabReport {
  /** The development token of the viewer. Null for the gateway's default viewer, and for any other token. */
  readonly token: string | null;
  readonly unrestrictedToken: string | null;
  /** True if the tab needs the private link to choose a viewer. */
  readonly isLocked: boolean;
  /** The URL fragment that the user has asked for. */
  readonly view: string;
  /** The time of the last key or click, or else of the opening, by the wall clock. */
  readonly usedAt: number;
}

type Message =
  | { readonly kind: 'request'; readonly id: string }
  | { readonly kind: 'report'; readonly id: string; readonly report: TabReport };

interface SharingOptions {
  /** True if this tab was opened by the private link, and has no view yet. */
  readonly needsView?: boolean;
  /** Returns the URL fragment that the user has asked for in the console. */
  readonly getWantedView?: () => string;
}

/** Only a tab that hangs, such as in a debugger, takes this long. */
const reportTimeoutMs = 5_000;

const hasToken = (): boolean => getTokenState().token !== null || getUnrestrictedToken() !== null;

/**
 * Takes what this tab lacks from the other tabs of the gateway. From then on, this tab answers new tabs. Must be called before the first
 * use of a token. Does nothing unless the gateway offers "View as".
 */
export async function shareViewer({
  needsView = false,
  getWantedView = () => '',
}: SharingOptions = {}): Promise<void> {
  const { hasViewAs, withoutToken } = await loadPageAccess();
  // Locks need a secure context, which `localhost` and the loopback addresses are.
  if (!hasViewAs || !isSecureContext) return;

  const project = (await loadPageHeaders())?.get('x-project');
  const name = `view-as ${toGatewayUrl('').pathname} ${project}`;
  const channel = new BroadcastChannel(name);

  const isLocked = (): boolean => withoutToken !== 'unrestricted' && !hasToken();

  if (needsView) {
    const reports = await requestReports(channel);
    const view = reports.find((report) => report.isLocked && report.view !== '')?.view;
    if (view !== undefined) history.replaceState(null, '', view);
  } else if (!hasToken() && readStorage('has-viewer') === null) {
    const reports = await requestReports(channel);
    const donor = reports.find((report) => !report.isLocked);
    if (donor?.unrestrictedToken != null) setUnrestrictedToken(donor.unrestrictedToken);
    if (donor?.token != null) saveToken(donor.token);
  }

  // A reload must not replace the viewer of this tab, or undo a sign-out.
  function noteViewer(): void {
    if (!isLocked()) writeStorage('has-viewer', '1');
  }
  noteViewer();
  onTokenChange(noteViewer);

  let usedAt = Date.now();
  for (const type of ['keydown', 'pointerdown']) addEventListener(type, () => (usedAt = Date.now()), true);

  async function answer(id: string): Promise<void> {
    // Another program can have taken the port since this tab was opened.
    const headers = await fetchPageHeaders();
    if (headers?.has('x-view-as') !== true || headers.get('x-project') !== project) return;

    const { token } = getTokenState();
    const report = {
      token: token !== null && decodeViewer(token) !== null ? token : null,
      unrestrictedToken: getUnrestrictedToken(),
      isLocked: isLocked(),
      view: getWantedView(),
      usedAt,
    };
    send(channel, { kind: 'report', id, report });
  }
  channel.addEventListener('message', ({ data }: MessageEvent<Message>) => {
    if (data.kind === 'request') void answer(data.id);
  });
  // Each tab that answers holds this lock until it is closed, so a new tab knows how many reports to expect.
  void navigator.locks.request(name, { mode: 'shared' }, () => new Promise(() => {}));
}

/** Resolves to the reports of the other tabs, the most recently used tab first. */
async function requestReports(channel: BroadcastChannel): Promise<readonly TabReport[]> {
  const { held = [] } = await navigator.locks.query();
  const tabCount = held.filter(({ name }) => name === channel.name).length;
  if (tabCount === 0) return [];

  const id = crypto.randomUUID();
  const reports: TabReport[] = [];
  await new Promise<void>((resolve) => {
    startResponseTimer(reportTimeoutMs, resolve);
    channel.addEventListener('message', ({ data }: MessageEvent<Message>) => {
      if (data.kind === 'report' && data.id === id) reports.push(data.report);
      if (reports.length === tabCount) resolve();
    });
    send(channel, { kind: 'request', id });
  });
  return reports.toSorted((first, second) => second.usedAt - first.usedAt);
}

function send(channel: BroadcastChannel, message: Message): void {
  // oxlint-disable-next-line unicorn/require-post-message-target-origin -- A channel has no target but its own origin.
  channel.postMessage(message);
}

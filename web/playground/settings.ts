/* Playground's tab "Settings". The option `settings` of `init` is not used, because it overrides what the user saves, such as the theme. */

import { asObject, isObject, parseJson } from '../../src/base/json.js';
import { clearNotice, showNotice } from '../editor-status.js';
import { getTokenState } from '../token-store.js';
import { decodeViewer } from '../viewer.js';
import { dispatch, intercept } from './library.js';
import { headersAdvice, type TabRequest, toHeaders } from './request.js';

const defaults = {
  // Polling would load the schema every 2 s.
  'schema.polling.enable': false,
  'schema.polling.endpointFilter': '*',
  'request.credentials': 'same-origin',
};

const settingsWithoutEffect = new Set([
  'general.betaUpdates',
  'schema.disableComments',
  'tracing.hideTracingResponse',
  'tracing.tracingSupported',
]);

const getSettings = () => asObject(parseJson(window.s.getState().settingsString));

/** Returns the headers of every request: the token of "View as", and those of the settings. The headers of a tab replace them. */
export function getGlobalHeaders(): TabRequest['headers'] {
  const { token } = getTokenState();
  // The token of a user who has signed in at the console is not sent, because this page would not show that user.
  const isOfViewer = token !== null && decodeViewer(token) !== null;
  return {
    ...(isOfViewer && { authorization: `Bearer ${token}` }),
    ...toHeaders(getSettings()['request.globalHeaders']),
  };
}

export const getCredentials = (): RequestCredentials =>
  getSettings()['request.credentials'] === 'omit' ? 'omit' : 'same-origin';

export function applyDefaultSettings(): void {
  dispatch('SET_SETTINGS_STRING', { settingsString: JSON.stringify({ ...getSettings(), ...defaults }) });
}

/** Refuses invalid settings, which would leave an empty page, and tells page.css the theme. */
export function repairSettings(): void {
  let problem: string | null = null;

  intercept('SET_SETTINGS_STRING', ({ settingsString }, forward) => {
    const settings = parseJson(settingsString);
    problem = findProblem(settings);
    if (problem !== null) return;

    const entries = Object.entries(asObject(settings)).filter(([name]) => !settingsWithoutEffect.has(name));
    forward({ settingsString: JSON.stringify(Object.fromEntries(entries), null, 2) });
    document.documentElement.classList.toggle('light', getSettings()['editor.theme'] === 'light');
  });

  intercept('SAVE_SETTINGS', (payload, forward) => {
    if (problem === null) forward(payload);
    else showNotice('settings', `The settings were not saved. ${problem}`);
  });
  for (const type of ['keydown', 'mousedown']) addEventListener(type, () => clearNotice('settings'), true);
}

function findProblem(settings: unknown): string | null {
  if (!isObject(settings)) return 'They must be a JSON object: check the quotes and commas.';
  if (toHeaders(settings['request.globalHeaders'] ?? {}) === null) return headersAdvice;
  return null;
}

/* Under `start`, tells the pages that the gateway has refused a saved file of the project, and why. */

import { loadPageHeaders, onPageHeaders } from './page-headers.js';
import { callLocalRoute } from './viewer.js';

const headline = 'A saved file was refused. The last good version is still served.';

/** Calls `onChange` with the text to show after each refused save, and with null after the next good save. Relies on `watchSchema`. */
export async function watchRefusedSave(onChange: (text: string | null) => void): Promise<void> {
  let knownId: string | null = null;

  async function update(headers: Headers | null): Promise<void> {
    if (headers === null) return;
    const id = headers.get('x-refused-save');
    if (id === knownId) return;
    knownId = id;

    const text = id === null ? null : `${headline}\n${await fetchReason()}`;
    if (id === knownId) onChange(text);
  }

  onPageHeaders((headers) => void update(headers));
  await update(await loadPageHeaders());
}

/** The gateway tells only a developer with full access, because the reason can quote the project's files. */
async function fetchReason(): Promise<string> {
  const response = await callLocalRoute<{ reason?: string }>('local/refused-save').catch(() => null);
  return response?.reason ?? 'The terminal of start shows the reason.';
}

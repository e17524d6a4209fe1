import type { Viewer, ViewerChoices } from '../src/auth/viewer.js';
import { gatewayUrl } from './gateway-url.js';
import { readStorage, writeStorage } from './tab-storage.js';

export type { User, Viewer, ViewerChoices } from '../src/auth/viewer.js';

const timeoutMs = 10_000;
let unrestricted = readStorage('unrestricted-token');

/** The gateway needs an unrestricted token before it signs others. */
export class LockedError extends Error {}

export function setUnrestrictedToken(token: string | null): void {
  unrestricted = token;
  writeStorage('unrestricted-token', token);
}

/** The viewer that a development token stands for; null for any other token. Pure. */
export function viewerOf(token: string): Viewer | null {
  const [, claims = ''] = token.replaceAll('-', '+').replaceAll('_', '/').split('.');
  try {
    const bytes = Uint8Array.from(atob(claims), (character) => character.charCodeAt(0));
    return JSON.parse(new TextDecoder().decode(bytes)).view_as ?? null;
  } catch {
    return null;
  }
}

/** Rejects with an Error whose message is shown to the user. */
async function request<Result>(init: RequestInit): Promise<Result> {
  const token = unrestricted;
  const response = await fetch(gatewayUrl('local/token'), {
    ...init,
    headers: {
      'x-local-control': '1',
      'content-type': 'application/json',
      ...(token !== null && { authorization: `Bearer ${token}` }),
    },
    signal: AbortSignal.timeout(timeoutMs),
  }).catch(() => null);
  if (response === null) throw new Error('Gateway unreachable');
  if (response.status === 401) {
    setUnrestrictedToken(null);
    throw new LockedError(token === null ? '' : 'This is no unrestricted token of this project');
  }
  const body = await response.json();
  if (!response.ok) throw new Error(body.errors?.[0]?.message ?? 'Request rejected');
  return body;
}

export const fetchChoices = (): Promise<ViewerChoices> => request({});

export const fetchToken = async (viewer: Viewer): Promise<string> =>
  (await request<{ token: string }>({ method: 'POST', body: JSON.stringify(viewer) })).token;

/*
 * The API of "View as", with which a developer tries a local gateway under another identity: the viewer. The gateway signs a development
 * token for the chosen viewer. It can first demand an unrestricted token, as proof that the developer has full access anyway.
 */

import type { DevelopmentViewer, ViewerChoices } from '../src/auth/viewer.js';
import { toGatewayUrl } from './gateway-url.js';
import { readStorage, writeStorage } from './tab-storage.js';

export type {
  DevelopmentUser as User,
  DevelopmentViewer as Viewer,
  ViewerChoices,
} from '../src/auth/viewer.js';

const tokenPath = 'local/token';
const timeoutMs = 10_000;
let unrestrictedToken = readStorage('unrestricted-token');

/** Thrown if the gateway demands an unrestricted token. The message is empty if no token has been entered yet. */
export class LockedError extends Error {}

export const getUnrestrictedToken = (): string | null => unrestrictedToken;

export function setUnrestrictedToken(token: string | null): void {
  unrestrictedToken = token;
  writeStorage('unrestricted-token', token);
}

/** Returns the viewer in the claims of a development token (a JWT), without verifying the signature. Null for any other token. */
export function decodeViewer(token: string): DevelopmentViewer | null {
  const payload = token.split('.')[1] ?? '';
  try {
    const claims = JSON.parse(decodeBase64Url(payload));
    return claims.view_as ?? null;
  } catch {
    return null;
  }
}

function decodeBase64Url(encoded: string): string {
  const base64 = encoded.replaceAll('-', '+').replaceAll('_', '/');
  const bytes = Uint8Array.from(atob(base64), (character) => character.charCodeAt(0));
  return new TextDecoder().decode(bytes);
}

/** Calls a route for the developer. Resolves to the JSON body of the response. Rejects with an Error whose message is shown to the user. */
export async function callLocalRoute<Result>(path: string, init: RequestInit = {}): Promise<Result> {
  const token = unrestrictedToken;
  // The gateway requires `x-local-control` against CSRF: a page of another origin cannot send this header.
  const headers: Record<string, string> = { 'x-local-control': '1', 'content-type': 'application/json' };
  if (token !== null) headers['authorization'] = `Bearer ${token}`;

  const signal = AbortSignal.timeout(timeoutMs);
  const response = await fetch(toGatewayUrl(path), { ...init, headers, signal }).catch(() => null);
  if (response === null) throw new Error('Gateway unreachable');
  if (response.status === 401) {
    setUnrestrictedToken(null);
    throw new LockedError(token === null ? '' : 'This is not an unrestricted token of this project');
  }

  const body = await response.json();
  if (!response.ok) throw new Error(body.errors?.[0]?.message ?? 'Request rejected');
  return body;
}

/** Resolves to the roles and permissions that a viewer can have. */
export const fetchChoices = (): Promise<ViewerChoices> => callLocalRoute(tokenPath);

/** Resolves to a development token for the viewer. */
export async function fetchToken(viewer: DevelopmentViewer): Promise<string> {
  const body = JSON.stringify(viewer);
  const { token } = await callLocalRoute<{ token: string }>(tokenPath, { method: 'POST', body });
  return token;
}

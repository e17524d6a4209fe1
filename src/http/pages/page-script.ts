import { createHash } from 'node:crypto';

/**
 * Browser code that redirects to the same URL with a trailing slash.
 *
 * The web console uses relative URLs, so that a proxy can serve the gateway under any path, such as `/staff/`. At
 * `/staff` these URLs would resolve wrongly. The gateway cannot redirect, because the proxy has removed that path.
 */
const addTrailingSlashScript =
  "location.pathname.endsWith('/')||location.replace(location.pathname+'/'+location.search+location.hash);";

/**
 * Browser code that shows a banner if a script or style sheet fails to load. That happens during a rolling upgrade, when
 * the page and its files are requested from gateways of different versions.
 */
const reportMissingFilesScript = `{
  const notice = document.createElement('p');
  notice.role = 'alert';
  notice.textContent = 'A file of this page could not be loaded. The gateways may be in an upgrade: reload the page.';
  notice.style.cssText = 'position:fixed;inset:0 0 auto;z-index:9999;margin:0;padding:1em;font:1rem system-ui;color:#fff;background:#b3261e';
  const show = () => document.body ? document.body.prepend(notice) : addEventListener('DOMContentLoaded', show);
  addEventListener('error', ({ target }) => target.matches?.('script, [rel=stylesheet]') && show(), true);
  addEventListener('vite:preloadError', show);
}`;

/** Returns the script that the build puts inline into a page, where it runs even if the page's files are missing. */
export function buildPageScript(page: string): string {
  if (page === 'console') return addTrailingSlashScript + reportMissingFilesScript;
  return reportMissingFilesScript;
}

/** Returns the hash by which the Content-Security-Policy allows the inline script of a page, and no other. */
export function hashPageScript(page: string): string {
  return createHash('sha256').update(buildPageScript(page)).digest('base64');
}

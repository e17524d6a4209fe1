import { createHash } from 'node:crypto';

/**
 * The addresses of the console are relative, so that a proxy can serve the gateway under any path, such as `/staff/`.
 * Without the slash at the end they would lead elsewhere, and the gateway cannot see it: the proxy has removed the path.
 */
const addSlash =
  "location.pathname.endsWith('/')||location.replace(location.pathname+'/'+location.search+location.hash);";

/** During a rolling upgrade, the gateway that is asked for a file can have another version than the one that sent the page. */
const reportMissingFiles = `{
  const notice = document.createElement('p');
  notice.role = 'alert';
  notice.textContent = 'A file of this page could not be loaded. The gateways may be in an upgrade: reload the page.';
  notice.style.cssText = 'position:fixed;inset:0 0 auto;z-index:9999;margin:0;padding:1em;font:1rem system-ui;color:#fff;background:#b3261e';
  const show = () => document.body ? document.body.prepend(notice) : addEventListener('DOMContentLoaded', show);
  addEventListener('error', ({ target }) => target.matches?.('script, [rel=stylesheet]') && show(), true);
  addEventListener('vite:preloadError', show);
}`;

/** The inline script of a page, which works without its files. */
export const pageScriptOf = (page: string): string =>
  (page === 'console' ? addSlash : '') + reportMissingFiles;

/** For the Content-Security-Policy, which allows no other inline script. */
export const pageScriptHashOf = (page: string): string =>
  createHash('sha256').update(pageScriptOf(page)).digest('base64');

import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { type Browser, chromium, type Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, expect } from 'vitest';
import { findChromium } from './find-browser.js';

/** A page in a browser of its own profile, and all that went wrong in it. */
export interface Visit {
  readonly page: Page;
  /** Requests to other origins, errors of scripts, errors in the console, refusals by the policy of the page. */
  readonly problems: readonly string[];
  /** Sub-protocols of the WebSockets that were opened. */
  readonly socketProtocols: readonly string[];
  /** Opens another tab of the same profile, as from the address bar. Its problems count as those of this visit. */
  readonly openTab: (url: string) => Promise<Visit>;
}

export interface VisitOptions {
  readonly width?: number;
  readonly height?: number;
  readonly colorScheme?: 'light' | 'dark';
  /** True for a device with a touch screen. */
  readonly hasTouch?: boolean;
  /** The time zone of the browser. The default is UTC, whatever the zone of the machine. */
  readonly timezoneId?: string;
  /** Runs in the page before anything of its own. */
  readonly script?: string;
  /** What a browser complains of because the test makes it happen, such as a gateway that is stopped. */
  readonly forgives?: RegExp;
  /** Needed for `page.route`: a loaded page can send requests past its first route, which Chromium activates asynchronously. */
  readonly intercepts?: boolean;
}

// No sandbox: in a container, root may not make one. Nothing but our own pages is opened.
export const chromiumArgs = [
  '--no-sandbox',
  '--disable-gpu',
  '--disable-quic',
  '--disable-background-networking',
  '--no-first-run',
];

/**
 * A browser for the tests of a file. Every visit ends with its test, which fails if anything went wrong in a page. Where
 * the variable SCREENSHOTS names a folder, each leaves a picture there.
 */
export function useBrowser(): (url: string, options?: VisitOptions) => Promise<Visit> {
  let browser: Browser | null = null;
  let visits: Visit[] = [];
  beforeAll(async () => {
    const executablePath = await findChromium();
    if (executablePath === null)
      throw new Error('This test needs Chromium: put it on the PATH, or set CHROMIUM to the binary');
    browser = await chromium.launch({ executablePath, args: chromiumArgs });
  });
  afterEach(async ({ task }) => {
    const ended = visits;
    visits = [];
    for (const [index, { page }] of ended.entries()) {
      await savePicture(page, `${task.name}-${index + 1}`);
      await page.context().close();
    }
    expect(ended.flatMap(({ problems }) => problems)).toEqual([]);
  });
  afterAll(() => browser?.close());
  return async (url, options = {}) => {
    if (browser === null) throw new Error('The browser has not been started');
    const visit = await open(browser, { url, ...options });
    visits.push(visit);
    return visit;
  };
}

/** Leaves a picture where the variable SCREENSHOTS says; nothing without it. */
export async function savePicture(
  page: { screenshot(options: { path: string }): Promise<unknown> },
  name: string,
): Promise<void> {
  const folder = process.env['SCREENSHOTS'];
  if (folder === undefined || folder === '') return;
  await mkdir(folder, { recursive: true });
  await page.screenshot({ path: join(folder, `${name.replaceAll(/\W+/g, '-')}.png`) });
}

async function open(
  browser: Browser,
  {
    url,
    width = 1280,
    height = 800,
    colorScheme = 'light',
    hasTouch = false,
    timezoneId = 'UTC',
    script = '',
    forgives,
    intercepts = false,
  }: VisitOptions & { readonly url: string },
): Promise<Visit> {
  const context = await browser.newContext({
    viewport: { width, height },
    colorScheme,
    hasTouch,
    timezoneId,
  });
  const problems: string[] = [];
  const complain = (problem: string) => {
    if (forgives?.test(problem) !== true) problems.push(problem);
  };
  const socketProtocols: string[] = [];
  const { host } = new URL(url);
  const isOurs = (address: string) => /^(?:data|blob):/.test(address) || new URL(address).host === host;

  async function openTab(tabUrl: string): Promise<Visit> {
    const page = await context.newPage();
    page.on('request', (request) => {
      if (!isOurs(request.url())) complain(`request to ${request.url()}`);
    });
    page.on('response', (response) => {
      if (response.status() >= 400) complain(`${response.status()} for ${response.url()}`);
    });
    page.on('pageerror', (error) => complain(`page error: ${error.message}`));
    page.on('console', (message) => {
      if (message.type() === 'error') complain(`console: ${message.text()}`);
    });
    page.on('websocket', (socket) => {
      if (!isOurs(socket.url())) complain(`WebSocket to ${socket.url()}`);
    });
    await page.exposeFunction('noteSocketProtocol', (protocol: string) => socketProtocols.push(protocol));
    await page.addInitScript(noteSockets);
    await page.addInitScript(script);
    if (intercepts) await page.route('**/graphql', (route) => route.continue());
    await page.goto(tabUrl);
    return { page, problems, socketProtocols, openTab };
  }
  return openTab(url);
}

/** Runs in the page, before its scripts. */
const noteSockets = `{
  const Original = window.WebSocket;
  window.WebSocket = class extends Original {
    constructor(...args) {
      super(...args);
      this.addEventListener('open', () => window.noteSocketProtocol(this.protocol));
    }
  };
}`;

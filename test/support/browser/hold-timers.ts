import type { Page } from 'playwright-core';

/** Keeps the page's further timers of this delay from firing, so that keys arrive within a pause of typing on any machine. */
export async function holdTimers(page: Page, delayMs: number): Promise<void> {
  await page.evaluate(`{
    const original = window.setTimeout;
    window.setTimeout = (run, delayMs, ...args) => original(run, delayMs === ${delayMs} ? 3_600_000 : delayMs, ...args);
  }`);
}

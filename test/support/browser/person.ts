import type { KeyInput, Page } from 'puppeteer-core';
import { waitFor } from '../../../tools/testkit/wait-for.js';

/** Runs in the page. Returns the center of a text that is inside the window and not covered, or null. The text can span elements. */
const findVisibleText = `(selector, text) => {
  for (const element of document.querySelectorAll(selector)) {
    const start = element.textContent.replaceAll('\\u00A0', ' ').indexOf(text);
    if (start < 0) continue;

    const characters = [];
    const walker = document.createTreeWalker(element, NodeFilter.SHOW_TEXT);
    while (walker.nextNode()) {
      const node = walker.currentNode;
      for (let offset = 0; offset < node.length; offset++) characters.push({ node, offset });
    }
    const letters = characters.slice(start, start + text.length).filter(({ node, offset }) => node.data[offset].trim());
    const centers = letters.map(({ node, offset }) => {
      const range = new Range();
      range.setStart(node, offset);
      range.setEnd(node, offset + 1);
      const { x, y, width, height } = range.getBoundingClientRect();
      return [x + width / 2, y + height / 2];
    });
    const isVisible = centers.every(([x, y]) => element.contains(document.elementFromPoint(x, y)));
    if (isVisible) return centers[Math.floor(centers.length / 2)];
  }
  return null;
}`;

/** Uses a page by keys and mouse, and reads only what is on the screen. */
export class Person {
  readonly #page: Page;

  constructor(page: Page) {
    this.#page = page;
  }

  /** Waits until each character of a text is inside the window and not covered. Resolves to the center of the text. */
  see(selector: string, text: string): Promise<{ x: number; y: number }> {
    const call = `(${findVisibleText})(${JSON.stringify(selector)}, ${JSON.stringify(text)})`;
    return waitFor(`${text} is visible in ${selector}`, async () => {
      const center = await this.#page.evaluate(call);
      return Array.isArray(center) ? { x: Number(center[0]), y: Number(center[1]) } : null;
    });
  }

  async clickText(selector: string, text: string): Promise<void> {
    const { x, y } = await this.see(selector, text);
    await this.#page.mouse.click(x, y);
  }

  /** Clicks where an element is, without scrolling. If the element is covered, its cover gets the click. */
  async click(selector: string): Promise<void> {
    const element = await this.#page.waitForSelector(selector, { visible: true });
    if (element === null) throw new Error(`The page has no ${selector}`);
    const { x, y } = await element.clickablePoint();
    await this.#page.mouse.click(x, y);
  }

  async pressWithControl(key: KeyInput): Promise<void> {
    await this.#page.keyboard.down('Control');
    await this.#page.keyboard.press(key);
    await this.#page.keyboard.up('Control');
  }

  /** Replaces the text of an input, key by key. */
  async retype(selector: string, text: string): Promise<void> {
    await this.click(selector);
    await this.pressWithControl('a');
    await this.#page.keyboard.press('Backspace');
    await this.#page.keyboard.type(text);
  }
}

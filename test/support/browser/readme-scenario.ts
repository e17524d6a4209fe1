import { launch, type Page, type SupportedBrowser } from 'puppeteer-core';
import { expect, onTestFinished } from 'vitest';
import type { TestCluster } from '../cluster.js';
import { startGateway } from '../gateway.js';
import { chromiumArgs, savePicture } from './browser.js';
import { findChromium, findFirefox } from './find-browser.js';
import { Person } from './person.js';
import { removeIndentation } from './typed-queries.js';

const editor = '.CodeMirror';
const playButton = '[title^="Execute Query"]';
const line = '.CodeMirror-line';
const errorMark = '.CodeMirror-lint-mark-error';

interface ReadmeOptions {
  readonly browser: SupportedBrowser;
  /** Queries that are typed at the start, and must come out unchanged. */
  readonly firstQueries?: readonly string[];
}

/** Follows the README as a new user does. puppeteer drives the browser, because playwright cannot drive Debian's Firefox. */
export async function followReadme(
  cluster: TestCluster,
  { browser, firstQueries = [] }: ReadmeOptions,
): Promise<void> {
  const gateway = await startGateway(cluster);
  onTestFinished(() => gateway.stop());
  const page = await openPage(browser);
  const errors: unknown[] = [];
  page.on('pageerror', (error) => errors.push(error));
  const person = new Person(page);

  await page.goto(`${gateway.url}/playground`);
  // Hints and underlines need the schema.
  await page.waitForFunction('window.editor?.options.hintOptions.schema !== undefined');
  for (const query of firstQueries) {
    await person.retype(editor, query);
    expect(removeIndentation(await page.evaluate('editor.getValue()'))).toBe(query);
  }
  await queryWithMistake(page, person);

  // The editor closes the open braces.
  const input = '{ name: "Ann Lee", position: "Cook", salary: 4500 }';
  await person.retype(editor, `mutation { addEmployee(input: ${input}) { employee { name `);
  await person.pressWithControl('Enter');
  await person.see(line, '"name": "Ann Lee"');

  await watchLeaderDie(cluster, person);
  await savePicture(page, `readme-${browser}-failover`);

  await page.goto(gateway.url);
  await person.see('[data-testid=employees] tr', 'Ann Lee');
  expect(errors).toEqual([]);
}

async function openPage(name: SupportedBrowser): Promise<Page> {
  const executablePath = await (name === 'firefox' ? findFirefox() : findChromium());
  if (executablePath === null) throw new Error(`This test needs the browser ${name}`);
  const browser = await launch({
    browser: name,
    executablePath,
    args: name === 'firefox' ? [] : [...chromiumArgs],
    defaultViewport: { width: 1280, height: 720 },
  });
  onTestFinished(() => browser.close());
  const page = await browser.newPage();
  onTestFinished(() => savePicture(page, `readme-${name}-end`));
  return page;
}

async function queryWithMistake(page: Page, person: Person): Promise<void> {
  await person.retype(editor, '{ employees(first: 2) {\nnodes { name position sal');
  await person.clickText('.CodeMirror-hint', 'salary');
  await person.see(line, 'employees(first: 2)');
  await person.see(line, 'nodes { name position salary');
  expect(await page.$$('.CodeMirror-hints-wrapper')).toHaveLength(0);

  await person.pressWithControl('End');
  await page.keyboard.press('Backspace');
  await page.keyboard.press('Enter');
  await person.click(playButton);
  await person.see(line, 'Syntax Error');
  await page.waitForFunction(
    `[...document.querySelectorAll('${errorMark}')].some(
      (mark) => mark.textContent === '}' && getComputedStyle(mark).textDecorationLine === 'underline')`,
  );

  await person.click(editor);
  await page.keyboard.type('}');
  await person.click(playButton);
  await person.see(line, '"name": "John Doe"');
  await person.see(line, '"name": "Jane Smith"');
}

async function watchLeaderDie(cluster: TestCluster, person: Person): Promise<void> {
  await person.retype(editor, 'subscription { leadershipChanged { kind leader { name ');
  const leader = await cluster.waitForLeader();
  await person.click(playButton);
  await person.see(line, '"kind": "CURRENT"');
  await person.see(line, `"name": "${leader}"`);

  await cluster.kill(leader);
  const successor = await cluster.waitForLeader({ not: leader });
  await person.see(line, '"kind": "ELECTED"');
  await person.see(line, `"name": "${successor}"`);
  await person.see('span', 'Query Variables');
  await person.see('span', 'HTTP Headers');
}

/**
 * The page in Chromium. The server is the real one, and only the daemon behind it is played: it
 * answers with views that a test makes, or not at all.
 */

import {accessSync, constants} from 'node:fs';
import {delimiter, join} from 'node:path';
import {chromium, type Browser, type BrowserContextOptions, type Page} from 'playwright-core';
import type {DaemonView} from '../../../src/operator/control/daemon-view.ts';
import type {EventRecord} from '../../../src/operator/status/events.ts';
import {statusJson} from '../../../src/operator/status/json.ts';
import {fault, json} from '../../../src/operator/web/answers.ts';
import {Front} from '../../../src/operator/web/io/front.ts';
import {readPage} from '../../../src/operator/web/io/page-files.ts';
import type {Answer, Question} from '../../../src/operator/web/messages.ts';

/** Chromium must not look for hosts of its maker. */
const quiet = [
  '--disable-background-networking',
  '--disable-component-update',
  '--disable-quic',
  '--disable-sync',
  '--no-first-run',
];

/** The path of Chromium, or null if this machine has none. */
export function findChromium(): string | null {
  const folders = (process.env['PATH'] ?? '').split(delimiter);
  const paths = folders.map((folder) => join(folder, 'chromium'));
  return paths.find(isProgram) ?? null;
}

function isProgram(path: string): boolean {
  try {
    accessSync(path, constants.X_OK);
    return true;
  } catch {
    return false;
  }
}

/** For a machine that does other things. */
const patienceMs = 100_000;
/** Of a test, so that the page itself says what is missing. */
export const pageTest = {timeout: 2 * patienceMs} as const;

export class PageStage {
  view: DaemonView;
  /** Stored in the journals of all nodes. */
  records: readonly EventRecord[] = [];
  /** Answers orders. Null: they are off. */
  onOrder: ((question: Extract<Question, {readonly kind: 'order'}>) => Answer) | null = null;
  /** The daemon does not answer. */
  isDead = false;
  /** What the page asked for, and from whom. */
  readonly requests: string[] = [];
  /** Errors that Chromium reported, such as a refused script. */
  readonly errors: string[] = [];
  readonly #browser: Browser;
  #address = '';
  #front: Front | null = null;

  private constructor(browser: Browser, view: DaemonView) {
    this.#browser = browser;
    this.view = view;
  }

  static async open(browser: Browser, view: DaemonView): Promise<PageStage> {
    const stage = new PageStage(browser, view);
    const listen = [{host: '127.0.0.1', port: 0}];
    stage.#front = new Front(
      {listen, user: null, look: 'everyone', orders: true, names: [], tls: null, run: null},
      {
        ask: (question) => Promise.resolve(stage.#answer(question)),
        tell: (message) => {
          if ('open' in message) stage.#address = message.open[0]!;
        },
        page: await readPage(),
        serving: () => ({services: [], closeMs: 0}),
      },
    );
    await stage.#front.open();
    return stage;
  }

  /** A new page, which has shown its first status. */
  async visit(options: BrowserContextOptions = {}): Promise<Page> {
    const page = await this.#browser.newPage(options);
    page.setDefaultTimeout(patienceMs);
    page.on('request', (request) => this.requests.push(request.url()));
    page.on('console', (message) => {
      if (message.type() === 'error') this.errors.push(message.text());
    });
    page.on('pageerror', (error) => this.errors.push(String(error)));
    await page.goto(this.url);
    await page.getByRole('heading', {name: `cluster ${this.view.cluster}`}).waitFor();
    return page;
  }

  get url(): string {
    return `http://${this.#address}/`;
  }

  /** Something has happened: every page hears of it. */
  happen(record: EventRecord): void {
    this.records = [...this.records, record];
    this.#front?.record(this.#numbered().at(-1));
  }

  #numbered(): readonly (EventRecord & {readonly seq: number})[] {
    return this.records.map((record, index) => ({...record, seq: index + 1}));
  }

  #answer(question: Question): Answer {
    if (this.isDead) return fault(503, 'the daemon does not answer');
    switch (question.kind) {
      case 'status':
        return json(200, statusJson(this.view, null));
      case 'events':
        return json(
          200,
          this.#numbered().filter(
            ({node, seq}) => seq > question.since && node === (question.node ?? this.view.node),
          ),
        );
      case 'copies':
        return json(200, []);
      case 'explain': {
        const nodes = {[this.view.node]: statusJson(this.view, null)};
        return json(200, {service: question.service, verdicts: [], nodes});
      }
      case 'order':
        return this.onOrder?.(question) ?? fault(403, 'orders are off');
      default:
        return fault(404, 'not played');
    }
  }
}

export async function startChromium(): Promise<Browser> {
  const executablePath = findChromium();
  if (executablePath === null) throw new Error('expected chromium on PATH');
  return chromium.launch({executablePath, args: quiet});
}

/** The HTTP port of a daemon of a `Site` with `[web]`. */

import {expect} from 'vitest';
import type {TestDaemon} from '../daemon/harness.ts';
import {eventually} from '../eventually.ts';

/** Any free port, which the log names. */
export const webSection = '[web]\nlisten = 127.0.0.1:0\n';

/** The processes start one after the other, each from its sources. */
const openMsMax = 150_000;
/** For the hook that waits for a port. */
export const webHookMs = 200_000;

export class TestWeb {
  readonly port: string;

  private constructor(port: string) {
    this.port = port;
  }

  /** Waits until the port is open. */
  static async of(daemon: TestDaemon): Promise<TestWeb> {
    const port = await eventually(() => {
      const ports = [...daemon.stdout.matchAll(/listens on 127\.0\.0\.1:(\d+)/g)];
      expect(ports, daemon.stdout).not.toHaveLength(0);
      return ports.at(-1)![1]!;
    }, openMsMax);
    return new TestWeb(port);
  }

  get(path: string, init: RequestInit = {}): Promise<Response> {
    return fetch(`http://127.0.0.1:${this.port}${path}`, init);
  }

  async word(path: string): Promise<string> {
    const response = await this.get(path);
    return `${response.status} ${(await response.text()).trim()}`;
  }

  /** Waits for the answer: a busy machine may look like a daemon that has stalled. */
  async says(path: string, answer: RegExp): Promise<void> {
    await eventually(async () => expect(await this.word(path)).toMatch(answer));
  }

  async json<Value>(path: string): Promise<Value> {
    const response = await this.get(path);
    expect(response.status).toBe(200);
    return (await response.json()) as Value;
  }
}

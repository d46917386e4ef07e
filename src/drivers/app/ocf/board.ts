/**
 * The values that the instances of one resource share: the agent's attributes, and the role of each
 * instance. Any node may write any value, and the later write wins. No ownership depends on them.
 *
 * A line is `VERSION KIND NODE NAME =VALUE`, or ends in `-` for a deleted value. Values of the kind
 * `reboot` count only if they are newer than the `#boot` of their node.
 */

import {agentBytesMax, agentLineCharsMax, agentLinesMax} from '../../../base/common/agent-news.ts';

export type Role = 'Stopped' | 'Unpromoted' | 'Promoted';

interface Entry {
  readonly version: number;
  readonly value: string | null;
}

const linePattern =
  /^(\d{1,15}) ((?:cluster|forever|reboot) [\w.-]+ [\w.:#@-]+) (?:-|=(\P{Cc}*))$/u;

export class Board {
  readonly #entries = new Map<string, Entry>();

  /** `key` is `KIND NODE NAME`. The node of the kind `cluster` is `-`. */
  get(key: string): string | null {
    const [kind, node] = key.split(' ');
    const isOld =
      kind === 'reboot' && this.versionOf(key) < this.versionOf(`forever ${node} #boot`);
    return isOld ? null : (this.#entries.get(key)?.value ?? null);
  }

  versionOf(key: string): number {
    return this.#entries.get(key)?.version ?? 0;
  }

  roleOf(node: string): Role {
    const role = this.get(`reboot ${node} #role`);
    return role === 'Promoted' || role === 'Unpromoted' ? role : 'Stopped';
  }

  /** Returns false if the value is not valid, or has no room. */
  set(key: string, value: string | null): boolean {
    return this.get(key) === value || this.#take(this.draft(key, value));
  }

  /** The line that would set the value. */
  draft(key: string, value: string | null): string {
    const versions = [...this.#entries.values()].map(({version}) => version + 1);
    return lineOf(key, {version: Math.max(Date.now(), ...versions), value});
  }

  /** Takes what is newer. Whatever is not a line is left out. */
  merge(lines: unknown): void {
    for (const line of Array.isArray(lines) ? lines.slice(0, agentLinesMax) : []) {
      if (typeof line === 'string') this.#take(line);
    }
  }

  lines(): readonly string[] {
    return [...this.#entries].map(([key, entry]) => lineOf(key, entry));
  }

  /** The values for bin/ha-crm. Those until a reboot have gone with a node that is not heard. */
  visible(living: readonly string[]): readonly string[] {
    return [...this.#entries.keys()].flatMap((key) => {
      const [kind, node = ''] = key.split(' ');
      const value = kind === 'reboot' && !living.includes(node) ? null : this.get(key);
      return value === null ? [] : [`${key} =${value}`];
    });
  }

  #take(line: string): boolean {
    const match = line.length > agentLineCharsMax ? null : linePattern.exec(line);
    if (match === null) return false;
    const [key, version] = [match[2]!, Number(match[1])];
    const known = this.#entries.get(key);
    const old = known === undefined ? '' : lineOf(key, known);
    if (version < this.versionOf(key) || (version === known?.version && line <= old)) return false;
    const next = [...this.lines().filter((one) => one !== old), line];
    if (next.length > agentLinesMax || Buffer.byteLength(JSON.stringify(next)) > agentBytesMax)
      return false;
    this.#entries.set(key, {version, value: match[3] ?? null});
    return true;
  }
}

function lineOf(key: string, {version, value}: Entry): string {
  return `${version} ${key} ${value === null ? '-' : `=${value}`}`;
}

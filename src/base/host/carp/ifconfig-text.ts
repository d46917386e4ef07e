/**
 * Parses the lines about CARP in the output of FreeBSD's `ifconfig`, in the old and the new format.
 */

export type CarpState = 'MASTER' | 'BACKUP' | 'INIT';

export interface CarpLine {
  /** The interface: `em0`, or `carp0` before FreeBSD 10. */
  readonly device: string;
  readonly vhid: number;
  /** The state of the group. Null if ifconfig prints an unknown name for it. */
  readonly state: CarpState | null;
  readonly advbase: number;
  readonly advskew: number;
}

const states: readonly string[] = ['MASTER', 'BACKUP', 'INIT'] satisfies CarpState[];

/**
 * Parses the lines about CARP groups in the output of ifconfig. Lines in an unknown format are
 * skipped, so a group can exist although it is missing from the result. Check the output with
 * `isWhole` before you conclude that a group does not exist.
 */
export function parseCarpLines(text: string): readonly CarpLine[] {
  const found: CarpLine[] = [];
  let device = '';
  for (const line of text.split('\n')) {
    device = /^([A-Za-z][\w.-]*): flags=/.exec(line)?.[1] ?? device;
    const match = /^\s+carp: (\S+) vhid (\d+) advbase (\d+) advskew (\d+)/.exec(line);
    if (match === null) continue;
    const [, word = '', vhid, advbase, advskew] = match;
    found.push({
      device,
      vhid: Number(vhid),
      state: states.includes(word) ? (word as CarpState) : null,
      advbase: Number(advbase),
      advskew: Number(advskew),
    });
  }
  return found;
}

/**
 * True if `text` is the complete ifconfig output for the interface `device`. Only then does the
 * absence of a CARP group from the output prove that the group does not exist.
 */
export function isWhole(text: string, device: string): boolean {
  const [head = '', ...lines] = text.split('\n');
  return head.startsWith(`${device}: flags=`) && lines.every((line) => /^(?:\s|$)/.test(line));
}

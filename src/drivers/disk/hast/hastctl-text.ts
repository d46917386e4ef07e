/**
 * Parses the output of hastctl(8). `hastctl list` prints a block for each resource. FreeBSD 8.1 to
 * 9.0 has no `list`, but its `status` prints the same blocks.
 */

export const hastRoles = ['init', 'primary', 'secondary'] as const;
export type HastRole = (typeof hastRoles)[number];

/** One resource as hastd reports it. A value is null if it is missing or unknown. */
export interface HastReading {
  readonly name: string;
  readonly role: HastRole | null;
  /**
   * `complete` means that the nodes are connected, but the other node may still lack data. Null if
   * hastd has no process for the resource.
   */
  readonly status: 'complete' | 'degraded' | null;
  /** The name of the device in /dev/hast. */
  readonly device: string | null;
  readonly local: string | null;
  readonly remote: string | null;
  readonly replication: string | null;
  /**
   * How many bytes might be missing from the other node's replica. hastd only counts whole extents,
   * so this is a multiple of `extentBytes`.
   */
  readonly dirtyBytes: number | null;
  readonly extentBytes: number | null;
  /** The error number of hastd. 0 means no error. 1 means that hastd does not know the resource. */
  readonly error: number;
  /** How many writes the local disk has failed. Absent if none. */
  readonly failedWrites?: number;
}

/** Maximum number of resources that are read from the output. Further ones are ignored. */
const blocksMax = 256;

/**
 * Parses the output of `hastctl list`, which has one block of lines per resource. Returns the
 * resources by name, or an empty map if the text has no such block.
 */
export function parseHastList(text: string): ReadonlyMap<string, HastReading> {
  const readings = new Map<string, HastReading>();
  let name: string | null = null;
  let fields = new Map<string, string>();
  const close = (): void => {
    if (name !== null && readings.size < blocksMax) readings.set(name, readingOf(name, fields));
    fields = new Map();
  };
  for (const line of text.split('\n')) {
    const block = /^(\S+):\s*$/.exec(line);
    const field = /^ {2}([a-z]+): (.*)$/.exec(line);
    const errors = /^ {4}local errors: read: \d+, write: (\d+)/.exec(line)?.[1];
    if (errors !== undefined) fields.set('errors', errors);
    else if (block !== null) {
      close();
      name = block[1]!;
    } else if (field !== null && !fields.has(field[1]!)) fields.set(field[1]!, field[2]!.trim());
  }
  close();
  return readings;
}

function readingOf(name: string, fields: ReadonlyMap<string, string>): HastReading {
  const role = fields.get('role');
  const status = fields.get('status');
  const failedWrites = leadingNumber(fields.get('errors')) ?? 0;
  return {
    ...(failedWrites > 0 && {failedWrites}),
    name,
    role: hastRoles.find((one) => one === role) ?? null,
    status: status === 'complete' || status === 'degraded' ? status : null,
    device: wordOf(fields.get('provname')),
    local: wordOf(fields.get('localpath')),
    remote: wordOf(fields.get('remoteaddr')),
    replication: wordOf(fields.get('replication')),
    dirtyBytes: leadingNumber(fields.get('dirty')),
    extentBytes: leadingNumber(fields.get('extentsize')),
    error: leadingNumber(fields.get('error')) ?? 0,
  };
}

function wordOf(text: string | undefined): string | null {
  return text === undefined || !/^\S{1,1024}$/.test(text) ? null : text;
}

/** Parses the number at the beginning of a value, and ignores any text in brackets after it. */
function leadingNumber(text: string | undefined): number | null {
  const digits = /^(\d{1,18})(?:\s|$)/.exec(text ?? '')?.[1];
  return digits === undefined ? null : Number(digits);
}

/**
 * The peer's replica counts as up to date if it lacks at most this many extents. While a node
 * writes, there are always some extents that the other node has not received yet.
 */
const extentsInFlight = 16;

/** Describes the replication state, such as `connected, 40 MB to go`. */
export function describeSync({status, dirtyBytes, extentBytes}: HastReading): string {
  if (status === 'degraded') {
    return dirtyBytes === null
      ? 'degraded'
      : `degraded, ${megabytes(dirtyBytes)} not yet replicated`;
  }
  if (status === null) return 'not connected';
  if (dirtyBytes === null || extentBytes === null) return 'connected';
  return isBehind({dirtyBytes, extentBytes})
    ? `connected, ${megabytes(dirtyBytes)} to go`
    : 'connected';
}

/**
 * True if the other node's replica is up to date, apart from the blocks that are being sent right
 * now. Also true if no other node is configured (`remote` is `none`).
 */
export function isWhole({status, remote, dirtyBytes, extentBytes}: HastReading): boolean {
  if (remote === 'none') return true;
  if (status !== 'complete' || dirtyBytes === null || extentBytes === null) return false;
  return !isBehind({dirtyBytes, extentBytes});
}

function isBehind(sizes: {readonly dirtyBytes: number; readonly extentBytes: number}): boolean {
  return sizes.dirtyBytes > extentsInFlight * sizes.extentBytes;
}

function megabytes(bytes: number): string {
  return `${Math.ceil(bytes / 1_048_576)} MB`;
}

/** What some exit codes of hastctl(8) mean. */
export const hastctlTexts: Readonly<Record<number, string>> = {
  1: 'hastd does not know the resource: add it to hast.conf, and reload hastd',
  69: 'hastd does not answer on its control socket',
  70: 'hastd refused the command',
  71: 'hastd is not running. To start it, run: service hastd onestart',
  72: 'hast.conf cannot be read',
  77: 'hastctl must be run as root',
  78: 'hast.conf has an error',
};

/**
 * Two arrays with remote copy, as data: what each believes of its groups, the links between them,
 * the tasks that are under way. A group has a natural role and a current one; `-Rev` is shown where
 * they differ. What is due by a given time has happened when `settle` was called with it.
 */

export type Part = 'primary' | 'secondary';

export interface Volume {
  readonly name: string;
  readonly id: number;
  /** New, NotSynced, Syncing, Synced, Stale or Stopped. */
  status: string;
  /** null: it was never in step, or the group is synchronous. */
  lastSyncMs: number | null;
  /** Of the side that sends: what the other one lacks. */
  behindMb: number;
  /** File with its data, where there is one. */
  readonly image?: string;
}

export interface Group {
  natural: Part;
  current: Part;
  status: string;
  readonly mode: 'Sync' | 'Periodic' | 'Async';
  readonly options: string[];
  readonly target: string;
  /** Its name on the other array. */
  readonly other: string;
  readonly volumes: Volume[];
  /** A copy began and is complete then; null: none is under way. */
  syncSinceMs: number | null;
  syncedAtMs: number | null;
  /** Its second copy, on an array of which nothing else is emulated. */
  second: {readonly target: string; readonly status: string; readonly mode: string} | null;
  task: {readonly id: number; readonly dueMs: number; readonly words: readonly string[]} | null;
}

export interface ArrayState {
  readonly model: string;
  readonly serial: string;
  /** By the name of the user. */
  readonly users: Readonly<Record<string, string>>;
  readonly groups: Record<string, Group>;
}

export interface State {
  readonly arrays: Record<string, ArrayState>;
  links: 'up' | 'down';
  /** Of a task, and of a megabyte that is sent, ms. */
  taskMs: number;
  msPerMb: number;
  nextTask: number;
  /** Logins that are turned away before one is let in. */
  tooMany: number;
  /** Words on stderr beside every answer. */
  noise: string;
  /** Prints its prompt before the lines of an answer. */
  prompt: boolean;
  /** Says this instead of the answer to a question that begins so. */
  garbage: {readonly begins: string; readonly text: string} | null;
  /** The connection breaks before or after this command has begun. */
  cut: {readonly begins: string; readonly when: 'before' | 'after'} | null;
  /** What was asked for, `ARRAY: WORDS`. */
  log: string[];
  /** Images whose data have gone over to the other one, and are still to be copied. */
  sent: {readonly from: string; readonly to: string}[];
}

export interface PairFacts {
  readonly names?: readonly [string, string];
  /** Of the first volume, on either array. */
  readonly images?: readonly [string, string];
  readonly mode?: Group['mode'];
  /** A third array: both have a row for it, and that of the second one stands by. */
  readonly third?: string;
  readonly volumes?: readonly string[];
  readonly nowMs: number;
}

/** MYRCG on array1, sent to MYRCG.r12345 on array2, started and in step. */
export function pairOfArrays(facts: PairFacts): State {
  const {mode = 'Periodic', volumes = ['vv1'], nowMs, images, third} = facts;
  const [first, second] = facts.names ?? ['array1', 'array2'];
  const group = (part: Part, target: string, other: string): Group => ({
    natural: part,
    current: part,
    status: 'Started',
    mode,
    options:
      mode !== 'Periodic' ? ['auto_recover'] : ['Period 5m', 'auto_recover', 'over_per_alert'],
    target,
    other,
    volumes: volumes.map((name, at) => ({
      name,
      id: (part === 'primary' ? 2_700 : 2_800) + at,
      status: 'Synced',
      lastSyncMs: mode === 'Periodic' ? nowMs : null,
      behindMb: 0,
      ...(images !== undefined && at === 0 ? {image: images[part === 'primary' ? 0 : 1]} : {}),
    })),
    syncSinceMs: null,
    syncedAtMs: null,
    second:
      third === undefined
        ? null
        : {target: third, status: part === 'primary' ? 'Started' : 'Backup', mode: 'Periodic'},
    task: null,
  });
  const users = {understudy: 'super', viewer: 'browse'};
  const array = (serial: string, name: string, one: Group): ArrayState => ({
    model: 'HPE_3PAR 8200',
    serial,
    users,
    groups: {[name]: one},
  });
  return {
    arrays: {
      [first]: array('1600001', 'MYRCG', group('primary', second, 'MYRCG.r12345')),
      [second]: array('1600002', 'MYRCG.r12345', group('secondary', first, 'MYRCG')),
    },
    links: 'up',
    taskMs: 0,
    msPerMb: 0,
    nextTask: 2_572,
    tooMany: 0,
    noise: '',
    prompt: false,
    garbage: null,
    cut: null,
    log: [],
    sent: [],
  };
}

/** The other end, where the links reach it. */
export function partnerOf(state: State, group: Group): Group | null {
  return state.links === 'up' ? (state.arrays[group.target]?.groups[group.other] ?? null) : null;
}

export function roleOf({natural, current}: Group): string {
  const word = current === 'primary' ? 'Primary' : 'Secondary';
  return natural === current ? word : `${word}-Rev`;
}

/**
 * Cuts or mends the links. A cut stops what is started, as in table 110 of HP's CIM API reference
 * (QL226-97015). `auto_recover` is not emulated.
 */
export function setLinks(state: State, links: State['links']): void {
  state.links = links;
  if (links === 'up') return;
  for (const {groups} of Object.values(state.arrays)) {
    for (const group of Object.values(groups)) stopSide(group);
  }
}

/** The words are in table 106 of QL226-96591. That an interrupted copy is stale is assumed. */
export function stopSide(group: Group): void {
  if (group.status === 'Stopped') return;
  group.status = 'Stopped';
  group.syncedAtMs = null;
  for (const volume of group.volumes) {
    if (volume.status === 'Synced') volume.status = 'Stopped';
    else if (volume.status === 'Syncing') volume.status = 'Stale';
  }
}

/** Both sides copy until what is behind has been sent. */
export function beginCopy(state: State, group: Group, nowMs: number): void {
  const behindMb = group.volumes.reduce((sum, one) => sum + one.behindMb, 0);
  const dueMs = nowMs + behindMb * state.msPerMb;
  for (const side of [group, partnerOf(state, group)]) {
    if (side === null) continue;
    side.syncSinceMs = nowMs;
    side.syncedAtMs = dueMs;
    for (const volume of side.volumes) volume.status = 'Syncing';
  }
}

export function settle(state: State, nowMs: number): void {
  for (const {groups} of Object.values(state.arrays)) {
    for (const group of Object.values(groups)) {
      settleCopy(state, group, nowMs);
      if (group.task !== null && group.task.dueMs <= nowMs) {
        const {words} = group.task;
        group.task = null;
        turn(state, group, words);
      }
    }
  }
}

function settleCopy(state: State, group: Group, nowMs: number): void {
  if (group.syncedAtMs === null || group.syncedAtMs > nowMs) return;
  if (group.current === 'primary') send(state, group);
  for (const volume of group.volumes) {
    volume.status = 'Synced';
    volume.behindMb = 0;
    if (group.mode === 'Periodic') volume.lastSyncMs = group.syncedAtMs;
  }
  group.syncedAtMs = null;
}

function send(state: State, group: Group): void {
  for (const [at, {image: from}] of group.volumes.entries()) {
    const to = partnerOf(state, group)?.volumes[at]?.image;
    if (from !== undefined && to !== undefined) state.sent.push({from, to});
  }
}

const opposite = (part: Part): Part => (part === 'primary' ? 'secondary' : 'primary');

/**
 * The end of a task that changes roles. `Primary-Rev` after a failover is in table 110. What
 * `-local` and `-current` do is inferred from their use in OpenSVC's drivers.
 */
function turn(state: State, group: Group, words: readonly string[]): void {
  if (words.includes('failover')) {
    group.current = 'primary';
    return;
  }
  const sides = words.includes('-local') ? [group] : [group, partnerOf(state, group)];
  for (const side of sides) {
    if (side === null) continue;
    side.current = opposite(side.current);
    if (!words.includes('-current')) side.natural = opposite(side.natural);
  }
}

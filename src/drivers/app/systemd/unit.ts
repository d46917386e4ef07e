/**
 * Parses the output of `systemctl show` and determines the state of a unit
 * (org.freedesktop.systemd1(5), systemd 230 to 257). A unit is down only if systemd reports it as
 * stopped, and no process is left in its control group.
 */

import {answer, printable, type ProbeOutcome} from '../../kit.ts';

export interface Unit {
  readonly name: string;
  /**
   * Whether systemd has loaded the unit: `loaded`, `not-found`, `masked`, `error`, `bad-setting`.
   */
  readonly load: string;
  readonly active: string;
  readonly sub: string;
  /** Why the unit failed: `exit-code`, `timeout`, `signal` ...; `success` if it did not. */
  readonly result: string;
  /** The pid of the main process. 0 if there is none. */
  readonly mainPid: number;
  /**
   * How the main process ended: 1 = exited, 2 = killed, 3 = dumped core. `mainStatus` has its exit
   * code or signal.
   */
  readonly mainCode: number;
  readonly mainStatus: number;
  /**
   * How many times systemd has restarted the unit (`Restart=`). 0 if systemd is too old to count
   * this.
   */
  readonly restarts: number;
  /** The control group. Empty if no process of the unit is left. */
  readonly controlGroup: string;
  /** True while systemd is starting or stopping the unit. */
  readonly hasJob: boolean;
  /** The units that stop before this one during a shutdown. */
  readonly before: readonly string[];
  /** `Type=` of a service. */
  readonly type: string;
  /** True if the unit stays active without a process (`RemainAfterExit=`). */
  readonly remains: boolean;
  /** True if no socket, timer or other unit starts it again, and no other unit is a part of it. */
  readonly isAlone: boolean;
  /** True if systemd kills it when it stands still (`WatchdogSec=`, `RuntimeMaxSec=`). */
  readonly isTimed: boolean;
}

export const shownProperties = [
  'LoadState',
  'ActiveState',
  'SubState',
  'Result',
  'MainPID',
  'ExecMainCode',
  'ExecMainStatus',
  'NRestarts',
  'ControlGroup',
  'Job',
  'Before',
  'Type',
  'RemainAfterExit',
  'TriggeredBy',
  'UpheldBy',
  'ConsistsOf',
  'BusName',
  'WatchdogUSec',
  'RuntimeMaxUSec',
] as const;

const ties = ['TriggeredBy', 'UpheldBy', 'ConsistsOf', 'BusName'] as const;
const timers = ['WatchdogUSec', 'RuntimeMaxUSec'] as const;

/** Parses the output of `systemctl show`. Null if the output can not be parsed. */
export function readUnit(name: string, output: string): Unit | null {
  const found = new Map<string, string>();
  for (const line of output.split('\n')) {
    const split = line.indexOf('=');
    if (split > 0) found.set(line.slice(0, split), line.slice(split + 1).trim());
  }
  const text = (key: (typeof shownProperties)[number]): string =>
    printable(found.get(key) ?? '', 100);
  const count = (key: (typeof shownProperties)[number]): number => Number(found.get(key)) || 0;
  if (text('LoadState') === '' || text('ActiveState') === '') return null;
  return {
    name,
    load: text('LoadState'),
    active: text('ActiveState'),
    sub: text('SubState'),
    result: text('Result'),
    mainPid: count('MainPID'),
    mainCode: count('ExecMainCode'),
    mainStatus: count('ExecMainStatus'),
    restarts: count('NRestarts'),
    controlGroup: text('ControlGroup'),
    hasJob: !['', '0'].includes(text('Job')),
    before: (found.get('Before') ?? '').split(' '),
    type: text('Type'),
    remains: text('RemainAfterExit') === 'yes',
    isAlone: ties.every((key) => text(key) === ''),
    isTimed: timers.some((key) => !['', '0', 'infinity'].includes(text(key))),
  };
}

/** Why systemd can not start the unit. Null if there is no known reason. */
export function loadFault(unit: Unit): string | null {
  switch (unit.load) {
    case 'not-found':
      return `${unit.name}: no such unit`;
    case 'masked':
      return `${unit.name}: the unit is masked. To unmask it, run: systemctl unmask ${unit.name}`;
    case 'error':
    case 'bad-setting':
      return (
        `${unit.name}: its unit file has an error (${unit.load}): ` +
        `see systemctl status ${unit.name}`
      );
    default:
      return null;
  }
}

/** A description of the state: `web.service: active (running), main process 40`. */
export function unitText(unit: Unit): string {
  const {active, sub, mainPid, hasJob} = unit;
  const state = sub === '' || sub === active ? active : `${active} (${sub})`;
  const process = mainPid === 0 ? '' : `, main process ${mainPid}`;
  const job = hasJob ? ', a start or stop is running' : '';
  return `${unit.name}: ${state}${reasonOf(unit)}${process}${job}`;
}

function reasonOf({active, result, mainCode, mainStatus}: Unit): string {
  if (active !== 'failed' && result === 'success') return '';
  if (result === '') return '';
  const end = mainCode === 1 ? `, exit code ${mainStatus}` : '';
  const signal = mainCode === 2 || mainCode === 3 ? `, signal ${mainStatus}` : '';
  return `, result ${result}${end}${signal}`;
}

export function unitVerdict(unit: Unit): ProbeOutcome {
  const text = unitText(unit);
  switch (unit.active) {
    case 'active':
    case 'reloading':
    case 'refreshing':
      return answer('up', text);
    case 'inactive':
    case 'failed':
      return restingVerdict(unit, text);
    case 'activating':
      return answer('unknown', `${text}${activatingText(unit)}`);
    case 'deactivating':
      return answer('unknown', `${text}: it is still being stopped`);
    case 'maintenance':
      return answer('unknown', `${text}: systemd is cleaning up the unit's files`);
    default:
      return answer('unknown', `${text}: ha does not know this state`);
  }
}

/**
 * Returns the probe result for a unit that systemd reports as stopped. The unit is down only if no
 * process is left. Processes can remain with KillMode=process or none, or after a failed kill.
 */
function restingVerdict(unit: Unit, text: string): ProbeOutcome {
  const fault = loadFault(unit);
  if (unit.controlGroup !== '') {
    const left = `${text}, but some of its processes still run in ${unit.controlGroup}`;
    const outcome = answer('unknown', left, 'busy');
    return unit.active === 'failed' ? {...outcome, broken: true} : outcome;
  }
  return answer('down', fault === null ? text : `${text}; ${fault}`);
}

function activatingText({sub}: Unit): string {
  if (!sub.startsWith('auto-restart')) return ': it is still being started';
  return ': it ended, and systemd will restart it because the unit sets Restart=';
}

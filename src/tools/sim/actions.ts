/**
 * The actions that can be applied to a simulated cluster, such as faults and repairs, and their
 * text form. Both random runs and hand-written scenarios consist of actions. The actions of a
 * failed run are printed as a scenario.
 */

import type {WitnessMode} from './witness.ts';
import type {BmcMode} from './bmc.ts';
import type {CopyAction} from './copies/copy.ts';
import type {PathMode} from './disk.ts';
import {formatEdit, type Edit} from './files.ts';
import type {GuardFault} from './guard/guards.ts';
import {formatStoreAction, type StoreAction} from './store-faults.ts';
import type {Version} from './other-version.ts';
import type {ProbeMode, ScriptMode} from './resource.ts';
import type {SkewKind} from './skew.ts';
import type {StorageMode} from './storage.ts';

export type Action =
  /**
   * `boot`: switches the power of a node on, which also starts its daemon. `crash`: switches the
   * power off. `panic`: the same, but the fence device says "on". `pause`, `resume`: pauses the
   * daemon, and lets it continue.
   */
  | {readonly verb: 'boot' | 'crash' | 'panic' | 'pause' | 'resume'; readonly node: string}
  /** Ends or starts only the daemon. The services of the node continue to run. */
  | {readonly verb: 'kill-daemon' | 'start-daemon'; readonly node: string}
  | {readonly verb: 'guard'; readonly node: string; readonly fault: GuardFault}
  /** Cuts or repairs one direction of a link. `*` means all links or nodes. */
  | {
      readonly verb: 'cut' | 'heal';
      readonly link: string;
      readonly from: string;
      readonly to: string;
    }
  | {
      readonly verb: 'weather';
      readonly link: string;
      readonly lossPercent: number;
      readonly duplicatePercent: number;
      readonly delayMs: number;
      readonly jitterMs: number;
    }
  /**
   * `unplug` disconnects the node from a link in a way that the node can detect, like a pulled
   * cable. `plug` reconnects the node.
   */
  | {readonly verb: 'unplug' | 'plug'; readonly node: string; readonly link: string}
  | {
      readonly verb: 'disk';
      readonly node: string;
      readonly disk: string;
      readonly mode: PathMode | 'tear';
    }
  /** Sets the quality of the connection to etcd for one node, or for all nodes (`*`). */
  | {readonly verb: 'etcd'; readonly node: string; readonly mode: WitnessMode}
  /** The members of etcd lose their majority, regain it, elect a new leader, or are made anew. */
  | {readonly verb: 'etcd-members'; readonly state: EtcdState}
  /** Sets how the fence device of a node behaves. */
  | {readonly verb: 'bmc'; readonly node: string; readonly mode: BmcMode}
  /** Sets whether the ping target answers a node, or all nodes (`*`). */
  | {readonly verb: 'ping'; readonly node: string; readonly mode: PingMode}
  /** Cuts or repairs the network over which clients reach a node, or all nodes (`*`). */
  | {readonly verb: 'clients'; readonly node: string; readonly mode: ClientsMode}
  /** `suspend`: the whole machine pauses, including its watchdog. `wake`: the machine continues. */
  | {readonly verb: 'suspend' | 'wake'; readonly node: string}
  /** From now on, the node's clock runs fast by `ppm` parts per million. */
  | {readonly verb: 'clock'; readonly node: string; readonly ppm: number}
  /** The wall clock of the node jumps by `stepMs`. */
  | {readonly verb: 'date'; readonly node: string; readonly stepMs: number}
  /** Sets the 15-minute load average of the node. */
  | {readonly verb: 'load'; readonly node: string; readonly average: number}
  /**
   * `state-tear` damages the state directory of a node. `state-back` replaces the directory by an
   * older copy. Neither action has any effect while the node's daemon is running.
   */
  | {readonly verb: 'state-tear'; readonly node: string}
  | {readonly verb: 'state-back'; readonly node: string; readonly ageMs: number}
  /**
   * Makes the node send and parse heartbeats as another version of understudy would, such as the
   * previous or the next release.
   */
  | {readonly verb: 'speaks'; readonly node: string; readonly version: Version}
  /** A disk, or `etcd`, gets the content that it had `ageMs` ago. */
  | {readonly verb: 'rollback'; readonly disk: string; readonly ageMs: number}
  | {readonly verb: 'storage'; readonly node: string; readonly mode: StorageMode}
  | {
      readonly verb: 'script';
      readonly node: string;
      readonly service: string;
      readonly action: 'start' | 'stop';
      readonly mode: ScriptMode;
    }
  | {
      readonly verb: 'probe-answers';
      readonly node: string;
      readonly service: string;
      readonly mode: ProbeMode;
    }
  /** `hang`: the processes of the service wait in the kernel for their storage, and can not end. */
  | {readonly verb: 'io'; readonly node: string; readonly service: string; readonly mode: IoMode}
  /**
   * `die`: the resources of the service fail. `appear`: somebody starts them by hand. `restart`:
   * somebody restarts its programs, which then run outside their cgroups.
   */
  | {
      readonly verb: 'die' | 'appear' | 'restart';
      readonly node: string;
      readonly service: string;
      /** Limits the action to one resource. */
      readonly rid?: string;
    }
  | {readonly verb: 'inject'; readonly kind: ForgeryKind; readonly node: string}
  | {readonly verb: 'skew'; readonly node: string; readonly kind: SkewKind}
  | {readonly verb: 'unskew'; readonly node: string}
  | Maintenance
  | CopyAction
  | StoreAction
  /**
   * A command of the operator. `ha` gives it to the engine of one node. `ha-all` gives it to each
   * node that this node hears, as a daemon does with `stop`, `freeze` and `unfreeze`.
   */
  | {readonly verb: 'ha' | 'ha-all'; readonly node: string; readonly command: string}
  /** Repairs everything, and switches everything on. */
  | {readonly verb: 'repair-all'};

/** What an operator does to the files and machines of the cluster. */
export type Maintenance =
  /**
   * `write` edits files on this node: its own service files, or else the newest files of the
   * cluster. They are the newest from then on. `edit` also reloads them, on this node alone.
   */
  | {readonly verb: 'edit' | 'write'; readonly node: string; readonly edit: Edit}
  /**
   * `reload`: the node gets the newest files, and reloads them. `reinstall`: a node without power
   * gets an empty state directory and the newest files. `copy-disks`: the node continues on copies
   * of the shared disks, as after a move of its machine to other storage. `apply`: all nodes that
   * run get the files of this one, unless one of them is silent or refuses.
   */
  | {readonly verb: 'reload' | 'apply' | 'reinstall' | 'copy-disks'; readonly node: string}
  /** `ha daemon reload`, with the files that are in force on the node. */
  | {readonly verb: 'daemon-reload'; readonly node: string}
  /** A node without power gets the state directory and the files that it had `ageMs` ago. */
  | {readonly verb: 'restore'; readonly node: string; readonly ageMs: number}
  /**
   * `clone` boots a copy of the machine, with copies of its state and its shared disks. The clone
   * ends by a clean shutdown or by a loss of power.
   */
  | {readonly verb: 'clone' | 'clone-leaves' | 'clone-crashes'; readonly node: string};

export const ioModes = ['ok', 'hang'] as const;
export type IoMode = (typeof ioModes)[number];

export const pingModes = ['ok', 'none'] as const;
export type PingMode = (typeof pingModes)[number];

export const clientsModes = ['ok', 'cut'] as const;
export type ClientsMode = (typeof clientsModes)[number];

export const etcdStates = ['minority', 'majority', 'new-leader', 'empty'] as const;
export type EtcdState = (typeof etcdStates)[number];

export const forgeryKinds = [
  'noise',
  'wrong-key',
  'bit-flip',
  'replay',
  'other-link',
  'other-cluster',
  'truncated',
] as const;
export type ForgeryKind = (typeof forgeryKinds)[number];

/** Writes an action as a line of a scenario. `parseAction` can read it. */
export function formatAction(action: Action): string {
  switch (action.verb) {
    case 'cut':
    case 'heal':
      return `${action.verb} ${action.link} ${action.from}>${action.to}`;
    case 'weather':
      return (
        `weather ${action.link} loss=${action.lossPercent} duplicate=${action.duplicatePercent} ` +
        `delay=${action.delayMs} jitter=${action.jitterMs}`
      );
    case 'unplug':
    case 'plug':
      return `${action.verb} ${action.node} ${action.link}`;
    case 'disk':
      return `disk ${action.node} ${action.disk} ${action.mode}`;
    case 'etcd':
    case 'bmc':
    case 'ping':
    case 'clients':
    case 'copy':
      return `${action.verb} ${action.node} ${action.mode}`;
    case 'crash-after':
      return `crash-after ${action.node} ${action.moment} ${action.ms}`;
    case 'etcd-members':
      return `etcd-members ${action.state}`;
    case 'clock':
      return `clock ${action.node} ${action.ppm}`;
    case 'date':
      return `date ${action.node} ${action.stepMs}`;
    case 'load':
      return `load ${action.node} ${action.average}`;
    case 'data-back':
    case 'state-back':
    case 'restore':
      return `${action.verb} ${action.node} ${action.ageMs}`;
    case 'edit':
    case 'write':
      return `${action.verb} ${action.node} ${formatEdit(action.edit)}`;
    case 'guard':
      return `guard ${action.node} ${action.fault}`;
    case 'speaks':
      return `speaks ${action.node} ${action.version}`;
    case 'skew':
      return `skew ${action.node}${action.kind === 'digest' ? '' : ` ${action.kind}`}`;
    case 'medium':
    case 'replace':
      return formatStoreAction(action);
    case 'rollback':
      return `rollback ${action.disk} ${action.ageMs}`;
    case 'storage':
      return `storage ${action.node} ${action.mode}`;
    case 'script':
      return `script ${action.node} ${action.service} ${action.action} ${action.mode}`;
    case 'io':
    case 'probe-answers':
      return `${action.verb} ${action.node} ${action.service} ${action.mode}`;
    case 'die':
    case 'appear':
    case 'restart':
      return `${action.verb} ${action.node} ${action.service} ${action.rid ?? ''}`.trimEnd();
    case 'inject':
      return `inject ${action.kind} ${action.node}`;
    case 'ha':
    case 'ha-all':
      return `${action.verb} ${action.node} ${action.command}`;
    default:
      return action.verb === 'repair-all' ? action.verb : `${action.verb} ${action.node}`;
  }
}

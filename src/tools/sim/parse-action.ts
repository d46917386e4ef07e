/** Reads the lines of a scenario that `formatAction` writes. */

import {clientsModes, etcdStates, forgeryKinds, ioModes, pingModes} from './actions.ts';
import type {Action} from './actions.ts';
import {arbiterModes} from './arbiter.ts';
import {bmcModes} from './bmc.ts';
import {moments, supplies} from './copies/copy.ts';
import {pathModes} from './disk.ts';
import {parseEdit} from './files.ts';
import {guardFaults} from './guard/guards.ts';
import {parseMediumAction} from './medium-faults.ts';
import {versions} from './other-version.ts';
import {probeModes, scriptModes} from './resource.ts';
import {skewKinds} from './skew.ts';

const nodeVerbs = [
  'boot',
  'crash',
  'panic',
  'pause',
  'resume',
  'kill-daemon',
  'start-daemon',
  'suspend',
  'wake',
  'state-tear',
  'unskew',
  'reload',
  'daemon-reload',
  'apply',
  'reinstall',
  'copy-disks',
  'clone',
  'clone-leaves',
  'clone-crashes',
] as const;
const diskModes = [...pathModes, 'tear'] as const;
const storageModes = ['ok', 'full', 'slow'] as const;

/** Parses one line of a scenario. Returns null if the line is not a valid action. */
export function parseAction(line: string): Action | null {
  const [verb = '', first = '', second = '', third = '', fourth = ''] = line.trim().split(/\s+/);
  const nodeVerb = nodeVerbs.find((one) => one === verb);
  if (nodeVerb !== undefined) return {verb: nodeVerb, node: first};
  switch (verb) {
    case 'cut':
    case 'heal': {
      const [from = '', to = ''] = second.split('>');
      return {verb, link: first, from, to};
    }
    case 'weather':
      return {verb, link: first, ...parseWeather(line)};
    case 'unplug':
    case 'plug':
      return {verb, node: first, link: second};
    case 'die':
    case 'appear':
    case 'restart':
      return {verb, node: first, service: second};
    case 'clock':
      return {verb, node: first, ppm: Number(second)};
    case 'date':
      return {verb, node: first, stepMs: Number(second)};
    case 'load':
      return {verb, node: first, average: Number(second)};
    case 'state-back':
    case 'restore':
      return {verb, node: first, ageMs: Number(second)};
    case 'rollback':
      return {verb, disk: first, ageMs: Number(second)};
    case 'edit':
    case 'write': {
      const edit = parseEdit(line.trim().split(/\s+/).slice(2));
      return edit === null ? null : {verb, node: first, edit};
    }
    case 'ha':
    case 'ha-all':
      return {verb, node: first, command: line.trim().split(/\s+/).slice(2).join(' ')};
    case 'guard': {
      const fault = guardFaults.find((one) => one === second);
      return fault === undefined ? null : {verb, node: first, fault};
    }
    case 'io': {
      const mode = ioModes.find((one) => one === third);
      return mode === undefined ? null : {verb, node: first, service: second, mode};
    }
    case 'copy': {
      const mode = supplies.find((one) => one === second);
      return mode === undefined ? null : {verb, node: first, mode};
    }
    case 'crash-after': {
      const moment = moments.find((one) => one === second);
      return moment === undefined ? null : {verb, node: first, moment, ms: Number(third)};
    }
    case 'medium':
    case 'replace':
      return parseMediumAction([verb, first, second, third, fourth]);
    case 'repair-all':
      return {verb};
    default:
      return parseMode([verb, first, second, third, fourth]);
  }
}

/** Reads actions that end with the name of a mode. Returns null if the mode is unknown. */
function parseMode([verb, first, second, third, fourth]: readonly [
  string,
  string,
  string,
  string,
  string,
]): Action | null {
  switch (verb) {
    case 'disk': {
      const mode = diskModes.find((one) => one === third);
      return mode === undefined ? null : {verb, node: first, disk: second, mode};
    }
    case 'etcd': {
      const mode = arbiterModes.find((one) => one === second);
      return mode === undefined ? null : {verb, node: first, mode};
    }
    case 'bmc': {
      const mode = bmcModes.find((one) => one === second);
      return mode === undefined ? null : {verb, node: first, mode};
    }
    case 'ping': {
      const mode = pingModes.find((one) => one === second);
      return mode === undefined ? null : {verb, node: first, mode};
    }
    case 'clients': {
      const mode = clientsModes.find((one) => one === second);
      return mode === undefined ? null : {verb, node: first, mode};
    }
    case 'etcd-members': {
      const state = etcdStates.find((one) => one === first);
      return state === undefined ? null : {verb, state};
    }
    case 'speaks': {
      const version = versions.find((one) => one === second);
      return version === undefined ? null : {verb, node: first, version};
    }
    case 'skew': {
      const kind = skewKinds.find((one) => one === (second || 'digest'));
      return kind === undefined ? null : {verb, node: first, kind};
    }
    case 'storage': {
      const mode = storageModes.find((one) => one === second);
      return mode === undefined ? null : {verb, node: first, mode};
    }
    case 'script': {
      const mode = scriptModes.find((one) => one === fourth);
      if (mode === undefined || (third !== 'start' && third !== 'stop')) return null;
      return {verb, node: first, service: second, action: third, mode};
    }
    case 'probe-answers': {
      const mode = probeModes.find((one) => one === third);
      return mode === undefined ? null : {verb, node: first, service: second, mode};
    }
    case 'inject': {
      const kind = forgeryKinds.find((one) => one === first);
      return kind === undefined ? null : {verb, kind, node: second};
    }
    default:
      return null;
  }
}

function parseWeather(line: string): {
  readonly lossPercent: number;
  readonly duplicatePercent: number;
  readonly delayMs: number;
  readonly jitterMs: number;
} {
  const value = (name: string): number =>
    Number(new RegExp(`\\b${name}=([\\d.]+)`).exec(line)?.[1] ?? 0);
  return {
    lossPercent: value('loss'),
    duplicatePercent: value('duplicate'),
    delayMs: value('delay'),
    jitterMs: value('jitter'),
  };
}

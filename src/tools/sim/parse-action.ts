/** Reads the lines of a scenario that `formatAction` writes. */

import {clientsModes, etcdStates, forgeryKinds, ioModes, pingModes} from './actions.ts';
import type {Action} from './actions.ts';
import {witnessModes} from './witness.ts';
import {bmcModes} from './bmc.ts';
import {moments, supplies} from './copies/copy.ts';
import {pathModes} from './disk.ts';
import {parseEdit} from './files.ts';
import {guardFaults} from './guard/guards.ts';
import {parseStoreAction} from './store-faults.ts';
import {versions} from './other-version.ts';
import {parseMs} from './parse-ms.ts';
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
      return parseWeather(first, line);
    case 'unplug':
    case 'plug':
      return {verb, node: first, link: second};
    case 'die':
    case 'appear':
    case 'restart':
      return {verb, node: first, service: second, ...(third !== '' && {rid: third})};
    case 'clock':
    case 'load':
    case 'date':
    case 'data-back':
    case 'state-back':
    case 'restore':
    case 'rollback':
      return parseAmount(verb, first, second);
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
      const ms = parseMs(third);
      return moment === undefined || ms === null ? null : {verb, node: first, moment, ms};
    }
    case 'medium':
    case 'replace':
      return parseStoreAction([verb, first, second, third, fourth]);
    case 'repair-all':
      return {verb};
    default:
      return parseMode([verb, first, second, third, fourth]);
  }
}

/** Reads actions that end with a number or a time. Returns null if that word is neither. */
function parseAmount(
  verb: 'clock' | 'load' | 'date' | 'data-back' | 'state-back' | 'restore' | 'rollback',
  target: string,
  text: string,
): Action | null {
  if (verb === 'clock' || verb === 'load') {
    const value = parseNumber(text);
    if (value === null) return null;
    return verb === 'clock'
      ? {verb, node: target, ppm: value}
      : {verb, node: target, average: value};
  }
  // Only the wall clock can be stepped in both directions.
  const ms = parseMs(verb === 'date' ? text.replace(/^[+-]/, '') : text);
  if (ms === null) return null;
  if (verb === 'date') return {verb, node: target, stepMs: text.startsWith('-') ? -ms : ms};
  return verb === 'rollback' ? {verb, disk: target, ageMs: ms} : {verb, node: target, ageMs: ms};
}

function parseNumber(text: string): number | null {
  return text !== '' && Number.isFinite(Number(text)) ? Number(text) : null;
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
      const mode = witnessModes.find((one) => one === second);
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

function parseWeather(link: string, line: string): Action | null {
  const field = (name: string): string => new RegExp(`\\b${name}=(\\S*)`).exec(line)?.[1] ?? '0';
  const lossPercent = parseNumber(field('loss'));
  const duplicatePercent = parseNumber(field('duplicate'));
  const delayMs = parseMs(field('delay'));
  const jitterMs = parseMs(field('jitter'));
  if (lossPercent === null || duplicatePercent === null) return null;
  if (delayMs === null || jitterMs === null) return null;
  return {verb: 'weather', link, lossPercent, duplicatePercent, delayMs, jitterMs};
}

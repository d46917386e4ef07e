/** `ha config rename` and `ha config remove`: a service and all that names it, on all nodes. */

import {lstat} from 'node:fs/promises';
import {readBundle} from '../../config/io/service-bundle.ts';
import {rootNames} from '../../config/edit/bundle.ts';
import {removeService, renameService, type Refusal} from '../../config/edit/services.ts';
import {nearest} from '../../config/read/nearest.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import {applyChange, tryChange} from '../apply/apply-change.ts';
import {confirm} from '../ask-daemon/confirm.ts';
import type {Invocation} from '../command-line/invocation.ts';
import {usableConfig, type UsableConfig} from '../config/usable-config.ts';
import {stop} from './change.ts';
import {handBack, planHandBack} from './hand-back.ts';
import {liveView, quietly, refuse, say} from '../apply/edits.ts';
import {tellTrial, withFlags, writesOf} from '../apply/edits.ts';

async function configWith(invocation: Invocation, service: string): Promise<UsableConfig | number> {
  const loaded = await usableConfig(invocation);
  if (typeof loaded === 'number') return loaded;
  const names: readonly string[] = loaded.config.services.map(({name}) => name);
  if (names.includes(service)) return loaded;
  const near = nearest(service, names);
  const hint = near === null ? 'To list the services, run: ha status' : `Did you mean "${near}"?`;
  return refuse(invocation, {message: `no service is called "${service}"`, hint}, exitCodes.noSuch);
}

/** Those of `NAME.conf`, `NAME.env` and `NAME.d` that exist. */
async function filesOf(directory: string, service: string): Promise<readonly string[]> {
  const names = rootNames(service);
  const facts = await Promise.all(
    names.map((name) => lstat(`${directory}/${name}`).catch(() => null)),
  );
  return names.filter((_, at) => facts[at] !== null);
}

export async function rename(invocation: Invocation): Promise<number> {
  const [, from = '', to = ''] = invocation.operands;
  const loaded = await configWith(invocation, from);
  if (typeof loaded === 'number') return loaded;
  const {directory} = loaded.files;
  const edit = renameService(loaded, {from, to});
  if (!edit.ok) return refuse(invocation, edit.error);
  const own = await filesOf(directory, from);
  const move = new Map(own.map((name) => [name, to + name.slice(from.length)]));
  const refusal = await hindrance(directory, from, to);
  if (refusal !== null) return refuse(invocation, refusal);
  const what = `rename the service ${from} to ${to}`;
  const change = {what, move, write: writesOf(edit.value)};
  const tried = await tryChange(invocation, change);
  if (typeof tried === 'number') return tried;
  if (tried.report.services.some((one) => one.service === from && one.change === 'removed')) {
    const message =
      `the configuration has unapplied edits, so ${to} would differ from the current service ` +
      from;
    const hint = 'Run "ha apply" and "ha daemon reload", then repeat this command.';
    return refuse(invocation, {message, hint}, exitCodes.unsafe);
  }
  return applyChange(invocation, change);
}

/** A file in the way, or a script that would no longer find its folder. Scripts are not edited. */
async function hindrance(directory: string, from: string, to: string): Promise<Refusal | null> {
  const [taken] = await filesOf(directory, to);
  if (taken !== undefined) {
    return {message: `${directory}/${taken} exists already`, hint: 'Move it away first.'};
  }
  const bundle = await readBundle(directory, from);
  const folder = `${directory}/${from}.d/`;
  const script = (bundle.ok ? (bundle.value?.entries ?? []) : []).find(
    ({path, kind, content}) =>
      path.includes('/') &&
      (kind === 'link' ? content : Buffer.from(content, 'base64').toString()).includes(folder),
  );
  if (script === undefined) return null;
  return {
    message: `${directory}/${script.path} refers to ${folder}, which would no longer exist`,
    hint:
      'Use a relative link, or "$(dirname "$0")" in a script. Run "ha apply", then repeat ' +
      'this command.',
  };
}

export async function remove(invocation: Invocation): Promise<number> {
  const [, service = ''] = invocation.operands;
  const loaded = await configWith(invocation, service);
  if (typeof loaded === 'number') return loaded;
  const edit = removeService(loaded.files, service);
  if (!edit.ok) return refuse(invocation, edit.error);
  const write = writesOf(edit.value);
  for (const name of await filesOf(loaded.files.directory, service)) write.set(name, null);
  const change = {what: `remove the service ${service}`, write};
  const view = await liveView(invocation);
  if (typeof view === 'number') return view;
  const handsBack = invocation.flags['hand-back'] === true;
  const plan = handsBack ? await planHandBack(invocation, service) : [];
  if (typeof plan === 'number') return plan;
  if (view.services.every(({name}) => name !== service)) return applyChange(invocation, change);
  // No service is stopped for a change that a node would refuse.
  const tried = await tryChange(invocation, change);
  if (typeof tried === 'number') return tried;
  if (tried.exit !== exitCodes.done || invocation.flags['dry-run'] === true) {
    const services = tried.report.services.map((one) =>
      one.service === service ? {...one, text: 'stopped, then removed', isDangerous: false} : one,
    );
    if (tried.exit === exitCodes.done)
      for (const {node, text} of plan) say(invocation, `${node}: ${text}`);
    return tellTrial(invocation, {...tried, report: {...tried.report, services}});
  }
  const warning =
    `This stops ${service}, and removes its configuration files ` +
    'on all nodes. Its data is kept.';
  const refused = await confirm(invocation, {flag: 'yes', warning});
  if (refused !== null) return refused;
  // With `force` the standby resources stop too. Nothing would stop them later.
  const stopping = {...withFlags(invocation, {force: true}), operands: [service]};
  const stopped = await quietly(stopping, stop);
  if (stopped !== exitCodes.done) return stopped;
  say(invocation, `${service} is stopped`);
  const failed = handsBack ? await handBack(invocation, service) : null;
  return failed ?? applyChange(invocation, change);
}

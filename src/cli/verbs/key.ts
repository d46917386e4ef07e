/** `ha key change` gives all nodes a new cluster key, in rounds that keep them in contact. */

import {randomBytes} from 'node:crypto';
import {existsSync} from 'node:fs';
import {readFile} from 'node:fs/promises';
import {setTimeout as delay} from 'node:timers/promises';
import type {Refusal} from '../../config/edit/services.ts';
import {keyRounds, type KeyRound} from '../../config/cluster/key-rounds.ts';
import {isKeyText} from '../../config/cluster/key-text.ts';
import type {ClusterConfig} from '../../config/types.ts';
import type {DaemonView} from '../../operator/control/daemon-view.ts';
import {formatDuration} from '../../base/common/duration.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import {isPresent} from '../../operator/status/model.ts';
import {authorityFile} from '../../operator/web/io/tls-watch.ts';
import {applyChange, tryChange, type Change} from '../apply/apply-change.ts';
import {confirm} from '../ask-daemon/confirm.ts';
import type {Invocation} from '../command-line/invocation.ts';
import {misuse} from '../command-line/usage.ts';
import {usableConfig} from '../config/usable-config.ts';
import {printJson} from '../terminal/print.ts';
import {liveView, quietly, refuse, say, tellTrial} from '../apply/edits.ts';
import {storesOf} from '../../lease/groups.ts';

const keyFile = 'secret.key';
const keyBytes = 32;
const effects: Readonly<Record<KeyRound['step'], string>> = {
  'accept-new': 'accept the new key',
  'sign-new': 'sign with the new key',
  'drop-old': 'refuse the old key',
};
const newTrust = 'Clients of the HTTP port must trust a new certificate';
const again = 'run "ha key change" again. It resumes where it stopped.';

export async function key(invocation: Invocation): Promise<number> {
  const {world, command, operands, flags} = invocation;
  if (operands[0] !== 'change') {
    return misuse(world, command, `expected change, found "${operands[0]}"`);
  }
  const loaded = await usableConfig(invocation);
  if (typeof loaded === 'number') return loaded;
  const view = await liveView(invocation);
  if (typeof view === 'number') return view;
  const away = awayOf(view, view);
  if (away !== null) return refuse(invocation, away, exitCodes.unsafe);
  const text = await keyText(invocation);
  if (!isKeyText(text)) {
    return refuse(invocation, {message: `${keyFile} is not usable`, hint: 'For details: ha check'});
  }
  const rounds = keyRounds(text, randomBytes(keyBytes).toString('hex'));
  const tried = await tryChange(invocation, changeOf(rounds[0]!));
  if (typeof tried === 'number') return tried;
  if (tried.exit !== exitCodes.done) return tellTrial(invocation, tried);
  const edited = tried.report.files.find(({path}) => path !== keyFile);
  if (edited !== undefined) {
    const found = `${edited.path} was edited,`;
    const message = `${found} and that change would be applied together with the new key`;
    return refuse(invocation, {message, hint: 'First run: ha apply'}, exitCodes.unsafe);
  }
  const isTrial = flags['dry-run'] === true;
  const isDerived =
    [...(loaded.config.web?.values() ?? [])].some(({tls}) => tls === 'own') &&
    !existsSync(`${invocation.paths.conf}/${authorityFile}`);
  const also = isDerived ? ` ${newTrust}.` : '';
  const warning = `This replaces the cluster key on all nodes. Services keep running.${also}`;
  const exit = isTrial
    ? exitCodes.done
    : ((await confirm(invocation, {flag: 'yes', warning})) ??
      (await play(invocation, rounds, {view, text, config: loaded.config})));
  if (exit !== exitCodes.done) return exit;
  const steps = rounds.map(({step}) => step);
  if (isTrial)
    say(invocation, `All nodes would ${steps.map((one) => effects[one]).join(', then ')}.`);
  else if (isDerived) say(invocation, `${newTrust}: ha web certificate`);
  if (flags['json'] === true) {
    printJson(world, {exit, dryRun: isTrial, steps, nodes: view.nodes.map(({name}) => name)});
  }
  return exit;
}

function keyText({paths}: Invocation): Promise<string> {
  return readFile(`${paths.conf}/${keyFile}`, 'utf8').catch(() => '');
}

/** Finds a node that is not heard, or has been away since `first` and may have missed a round. */
function awayOf(view: DaemonView, first: DaemonView): Refusal | null {
  const away = view.nodes.find(
    (node) =>
      !isPresent(node) ||
      first.nodes.find(({name}) => name === node.name)?.incarnation !== node.incarnation,
  );
  if (away === undefined) return null;
  const {name, state} = away;
  if (isPresent(away)) return {message: `${name} has restarted meanwhile`, hint: `Just ${again}`};
  return {
    message: `${name} is unavailable (${state}), and a new key would lock it out`,
    hint: `Start its daemon, or run "ha node remove ${name}". Then repeat this command.`,
  };
}

function changeOf({step, text}: KeyRound): Change {
  const write = new Map([[keyFile, {text, mode: 0o600}]]);
  return {what: `change the key: ${effects[step]}`, write};
}

interface Begin {
  readonly view: DaemonView;
  readonly text: string;
  readonly config: ClusterConfig;
}

async function play(
  invocation: Invocation,
  rounds: readonly KeyRound[],
  begin: Begin,
): Promise<number> {
  let expected = begin.text;
  for (const round of rounds) {
    if (round.step === 'drop-old') {
      const waitMs = resignMs(begin.config);
      say(invocation, `waiting ${formatDuration(waitMs)} until nothing is signed with the old key`);
      await delay(waitMs);
    }
    const view = await liveView(invocation);
    if (typeof view === 'number') return view;
    const away = awayOf(view, begin.view);
    if (away !== null) return refuse(invocation, away, exitCodes.unsafe);
    if ((await keyText(invocation)) !== expected) {
      const message = `someone else has changed ${keyFile} in the meantime`;
      return refuse(invocation, {message, hint: `When they are done, ${again}`}, exitCodes.busy);
    }
    const exit = await quietly(invocation, (quiet) => applyChange(quiet, changeOf(round)));
    if (exit !== exitCodes.done) {
      invocation.world.stderr.write(
        `The key has not been changed yet. Fix the problem, then ${again}\n`,
      );
      return exit;
    }
    say(invocation, `all nodes ${effects[round.step]}`);
    expected = round.text;
  }
  return exitCodes.done;
}

/**
 * Slots keep their signature until they are written again.
 * A node that works has done that within its lease.
 */
function resignMs(config: ClusterConfig): number {
  return Math.max(config.timing.beatMs, ...storesOf(config).map(({leaseMs}) => leaseMs));
}

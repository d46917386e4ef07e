/**
 * `ha explain SVC` shows why a service is in its current state. It asks each of the service's
 * nodes, because only a node's own daemon knows why it acts or waits.
 */

import type {DaemonView} from '../../operator/control/daemon-view.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import type {NodeName} from '../../base/common/ids.ts';
import type {ServiceView} from '../../state/view-services.ts';
import {explain as explanation} from '../../operator/status/explain.ts';
import {statusJson} from '../../operator/status/json.ts';
import {askPart, askView, viewOf} from '../ask-daemon/ask.ts';
import {findService} from '../config/find-service.ts';
import type {Invocation} from '../command-line/invocation.ts';
import {printJson, printLines} from '../terminal/print.ts';

/** How long to wait for the other nodes. The explanation is useful without their answers too. */
const othersMs = 3_000;

export async function explain(invocation: Invocation): Promise<number> {
  const [name] = invocation.operands;
  // With `--json`, request the full status instead of just this service. This keeps the JSON output
  // compatible with version 0.1, where it also had data of the other services, such as their
  // alarms.
  const about = invocation.flags['json'] === true ? undefined : name;
  const seen = await askView(invocation, about);
  if (typeof seen === 'number') return seen;
  const {view, stale} = seen;
  const service = findService(invocation.world, view, name!);
  if (typeof service === 'number') return service;
  const heard =
    stale === null
      ? await askOthers(invocation, view, service)
      : {others: new Map<string, DaemonView>(), silent: new Map<string, string>()};
  if (invocation.flags['json'] === true) {
    const only = (one: DaemonView): DaemonView => ({
      ...one,
      services: one.services.filter((candidate) => candidate.name === service.name),
    });
    const views = [view, ...heard.others.values()].map((one) => [
      one.node,
      statusJson(only(one), stale),
    ]);
    const verdicts = service.instances.flatMap((instance) => instance.local?.verdicts ?? []);
    printJson(invocation.world, {
      service: service.name,
      verdicts,
      nodes: Object.fromEntries(views),
    });
  } else {
    const all = invocation.flags['all'] === true;
    printLines(invocation.world, explanation({view, service, stale, all, ...heard}));
  }
  return stale === null ? exitCodes.done : exitCodes.unreachable;
}

async function askOthers(
  invocation: Invocation,
  view: DaemonView,
  service: ServiceView,
): Promise<{others: ReadonlyMap<string, DaemonView>; silent: ReadonlyMap<string, string>}> {
  const others = new Map<string, DaemonView>();
  const silent = new Map<string, string>();
  const about = invocation.flags['json'] === true ? undefined : service.name;
  const askOne = async (node: NodeName): Promise<void> => {
    const answer = await askPart(invocation, {node, about}, {silenceMs: othersMs});
    const theirs = answer.ok ? viewOf(answer.value) : null;
    if (theirs !== null) others.set(node, theirs);
    else silent.set(node, answer.ok ? answer.value.text : answer.error.message);
  };
  await Promise.all(service.nodes.filter((node) => node !== view.node).map(askOne));
  return {others, silent};
}

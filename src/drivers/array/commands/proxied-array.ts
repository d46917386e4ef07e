/**
 * `ha array check` for an array behind a proxy. It sends the queries that the services of this node
 * would send, which reveals any rule that is missing in the proxy's configuration.
 */

import {groupIn} from '../rules/find-group.ts';
import {createArrayClient} from '../io/array-client.ts';
import {arrayQuestions} from '../io/array-questions.ts';
import type {ArrayConfig} from '../config/array.ts';
import type {ClusterConfig} from '../../../config/types.ts';
import {exitCodes} from '../../../base/common/exit-codes.ts';
import {printable} from '../../../operator/status/text.ts';
import type {Invocation} from '../../../cli/command-line/invocation.ts';
import {printJson, printLines} from '../../../cli/terminal/print.ts';

interface Asked {
  readonly service: string;
  readonly group: string;
}

interface Said extends Asked {
  readonly text: string;
  readonly isRefused: boolean;
}

export async function checkProxied(
  {world, flags}: Invocation,
  config: ArrayConfig,
  services: ClusterConfig['services'],
): Promise<number> {
  const {name} = config;
  const asked = groupsOn(services, name);
  if (asked.length === 0) {
    const text =
      `${name} cannot be checked from this node, because no service here uses this array. ` +
      "The array's proxy accepts a request only if it is made for a service";
    world.stderr.write(`ha: ${text}\n`);
    return exitCodes.failed;
  }
  const said: Said[] = [];
  for (const one of asked) said.push(await ask(config, one));
  if (flags['json'] === true) printJson(world, {array: name, groups: said});
  else {
    const rows = said.map(({service, group, text}) => [`${service} ${group}: ${printable(text)}`]);
    printLines(world, [[`${name} (proxy)`], ...rows]);
  }
  return said.some(({isRefused}) => isRefused) ? exitCodes.failed : exitCodes.done;
}

/**
 * Returns the remote copy (replication) groups that the services have on this array, including the
 * groups that are configured for other nodes. This node sends commands for those groups too: before
 * it can start a service, it must stop their replication.
 */
function groupsOn(services: ClusterConfig['services'], array: string): readonly Asked[] {
  return services.flatMap(({name, resources}) =>
    resources.flatMap((resource) =>
      resource.type === 'sync.hp3par'
        ? [resource.here, ...resource.others]
            .filter((end) => end.array === array)
            .map(({group}) => ({service: name, group}))
        : [],
    ),
  );
}

async function ask(config: ArrayConfig, {service, group}: Asked): Promise<Said> {
  const questions = arrayQuestions(createArrayClient(config, {service}), group);
  const {signal} = new AbortController();
  const groups = await questions.groups(0, signal);
  const links = await questions.links(signal);
  const sight = groupIn(groups, {name: group, targets: []});
  const state =
    sight.kind === 'group'
      ? `${sight.group.role.text} ${sight.group.status.text}`
      : 'the array has no such group';
  const faults = [
    ...(sight.kind === 'unreadable' ? [sight.why] : []),
    ...(links.ok ? [] : [links.error]),
  ];
  const text = faults.length === 0 ? state : faults.join('; ');
  return {service, group, text, isRefused: faults.length > 0 || sight.kind !== 'group'};
}

/** OpenSVC's `svcmon`: the tables of threads, nodes and services, with a column for each node. */

import {exitCodes} from '../../base/common/exit-codes.ts';
import {toText} from '../../operator/status/lines.ts';
import {table} from '../../operator/status/table.ts';
import {askView} from '../ask-daemon/ask.ts';
import {needDaemon} from '../ask-daemon/need-daemon.ts';
import {pathsOf} from '../terminal/paths.ts';
import type {World} from '../terminal/process-context.ts';
import {roleWord} from '../../operator/status/instances.ts';

export async function svcmon(world: World): Promise<number> {
  const line = {world, paths: pathsOf(world, {}), flags: {}};
  const view = await needDaemon(line, () => askView(line, null));
  if (typeof view === 'number') return view;
  const names = view.nodes.map(({name}) => name);
  const threads = view.media.flatMap(({id, label, fault, peers}) =>
    (['rx', 'tx'] as const).map((way) => [
      ` ${id}.${way}`,
      `${fault === null ? 'running' : 'failed'} ${way === 'rx' ? label : ''}`,
      ...names.map((name) => peers.find(({node}) => node === name)?.[way] ?? '/'),
    ]),
  );
  const services = view.services.map(({name, flex, instances}) => [
    ` ${name}`,
    flex === undefined ? '' : `${flex.up}/${flex.target}`,
    ...names.map((one) => {
      const {state = '/', role} = instances.find(({node}) => node === one) ?? {};
      return [state, roleWord(role, state) ?? []].flat().join(', ');
    }),
  ]);
  const rows = [
    ['Threads', '', ...names],
    ...threads,
    [' monitor', 'running'],
    [''],
    ['Nodes', '', ...names],
    [' state', '', ...view.nodes.map(({state, frozen}) => (frozen ? `${state}, frozen` : state))],
    [''],
    ['Services', '', ...names],
    ...services,
  ];
  world.stdout.write(toText(table(rows), {colour: false}));
  return exitCodes.done;
}

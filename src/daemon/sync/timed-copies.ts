/** The timetable of the transfers. Each runs on the node where its service is up. */

import type {ServiceConfig} from '../../config/types.ts';
import {exitCodes} from '../../base/common/exit-codes.ts';
import {Timetable, type Entry} from '../tasks/timetable.ts';
import type {End, SyncPorts} from './ports.ts';

export interface TimedCopy extends Omit<Entry, 'id'> {
  readonly run: () => Promise<End>;
}

export function timeCopies(
  ports: SyncPorts,
  copiesIn: (services: readonly ServiceConfig[]) => readonly TimedCopy[],
) {
  // The list is kept for each configuration, because every change of a state asks for it.
  let listed: readonly ServiceConfig[] | null = null;
  let entries: readonly (TimedCopy & Entry)[] = [];
  const all = (): typeof entries => {
    const {services} = ports.config();
    if (listed === services) return entries;
    entries = copiesIn(services)
      .filter(({schedule}) => schedule.entries.some(({isExclusion}) => !isExclusion))
      .map((copy) => ({...copy, id: `${copy.service.name}/${copy.rid}`}));
    listed = services;
    return entries;
  };
  const timetable = new Timetable<TimedCopy & Entry>({
    ...ports,
    fileName: 'copies.json',
    // Transfers share the disks and the network.
    parallelMax: 1,
    mayRun: ports.isUp,
    entries: () => all().filter(({service}) => ports.isUp(service.name)),
    async begin({run}) {
      const {exit, text} = await run();
      return {ok: exit === exitCodes.done, detail: text.split('\n', 1)[0] ?? ''};
    },
    log: ({service, rid}, text) => ports.log(service.name, rid, text),
  });
  return {timetable, schedules: () => all().map((one) => timetable.viewOf(one))};
}

/** Actions that change the clock, the date, the load or the state directory of a machine. */

import {nodeLoad} from '../../base/common/node-load.ts';
import type {Action} from './actions.ts';
import type {Machine} from './machine.ts';

export type MachineAction = Extract<
  Action,
  {readonly verb: 'storage' | 'clock' | 'date' | 'load' | 'state-tear' | 'state-back'}
>;

export function applyToMachine(machine: Machine, action: MachineAction): void {
  switch (action.verb) {
    case 'storage':
      machine.storage.mode = action.mode;
      return;
    case 'clock':
      machine.setRate(1 + action.ppm / 1e6);
      return;
    case 'date':
      machine.dateOffMs += action.stepMs;
      return;
    case 'load':
      machine.load = nodeLoad({average: action.average, memoryFree: 1, swapFree: 1});
      return;
    case 'state-tear':
      machine.storage.tear(machine.bootId);
      return;
    case 'state-back':
      machine.storage.goBack(action.ageMs);
  }
}

/** Translates the fault that the user has typed into requests to the nodes. */

import {drillMsMax, type DrillCommand} from '../../base/common/drill.ts';
import {formatDuration} from '../../base/common/duration.ts';
import type {NodeName} from '../../base/common/ids.ts';
import {err, ok, type Result} from '../../base/common/result.ts';
import type {Fault} from './fault-options.ts';

export interface DrillPlan {
  /**
   * The fault that the forecast simulates. Its duration is how long the fault will really last,
   * which can differ from what the user typed: systemd restarts a killed daemon within `restartMs`,
   * and a powered-off node stays off.
   */
  readonly fault: Fault;
  readonly orders: readonly (DrillCommand & {readonly node: NodeName})[];
  /** The node whose power or kernel the operator ends by hand. Null in other drills. */
  readonly dark: NodeName | null;
  /** Time from the beginning of the fault to its end, in ms. */
  readonly forMs: number;
}

/** The usual and the longest time that systemd needs to restart a daemon, in ms. */
const restartMs = 1_000;
const restartMsMax = 5_000;

/** Plans a drill with exactly one fault. Returns an error message for bad input. */
export function planDrill(
  faults: readonly Fault[],
  {nodes, local}: {readonly nodes: readonly NodeName[]; readonly local: NodeName},
): Result<DrillPlan, string> {
  const [fault, second] = faults;
  if (fault === undefined) return err('no fault was given: add one, such as --cut hb#1=30s');
  if (second !== undefined) return err('a drill causes one fault at a time: give only one');
  const {option, id, node, forMs, atMs} = fault;
  if (atMs > 0) return err('a drill cannot schedule a fault for later: remove @TIME');
  const isByHand = option === 'power-off' || option === 'panic';
  const isOfNode = option === 'kill' || option === 'pause' || isByHand;
  if (isOfNode && id === local) {
    return err(`${local} cannot observe its own failure: run this drill from another node`);
  }
  if (isByHand) {
    return ok({fault: {...fault, forMs: null}, orders: [], dark: id as NodeName, forMs: 0});
  }
  if (option === 'kill') {
    const orders = [{fault: option, medium: null, forMs: 0, node: id as NodeName}];
    return ok({fault: {...fault, forMs: restartMs}, orders, dark: null, forMs: restartMsMax});
  }
  if (option !== 'cut' && option !== 'deafen' && option !== 'disk-fail' && option !== 'pause') {
    return err(
      `a drill cannot cause this fault; it can only be simulated: ha simulate --${option} ${id}`,
    );
  }
  if (forMs === null || forMs > drillMsMax) {
    const longest = formatDuration(drillMsMax);
    return err(`--${option} needs a duration of at most ${longest}, such as ${id}=30s`);
  }
  const isMedium = option === 'cut' || option === 'disk-fail';
  const medium = isMedium && id !== 'all' ? id : null;
  const where = isMedium ? (node === '*' ? nodes : [node as NodeName]) : [id as NodeName];
  const orders = where.map((one) => ({fault: option, medium, forMs, node: one}));
  return ok({fault, orders, dark: null, forMs});
}

/**
 * Lets the driver of addresses bring routes and rules. They never fail a start or a stop, and never
 * make an address count as down: one that can not be set makes it impaired.
 */

import {actOf, Deadline, isFault, notReady} from '../../../kit.ts';
import type {DefinedDriver, DriverContext, DriverHost} from '../../../kit.ts';
import {interfaceReady} from '../../ready.ts';
import type {Routing} from '../config/routes.ts';
import type {IpResource} from '../type.ts';
import {commandOf} from './commands.ts';
import {RouteKeeper, type Wish} from './keeper.ts';

type IpDriver = DefinedDriver<IpResource>;

/** So long a start or stop waits for its routes, ms. The work goes on after that. */
const waitMsMax = 5_000;

const allOf = ({routes = [], rules = []}: IpResource): readonly Routing[] => [...routes, ...rules];

export function withRoutes(host: DriverHost, driver: IpDriver): IpDriver {
  const {announcer, environment} = host;
  const ports = {folder: environment?.['HA_STATE'], mayHold: announcer?.mayHold.bind(announcer)};
  const lasting = announcer && new RouteKeeper(ports);
  announcer?.follow(() => lasting?.check());

  /** Null if the address has nothing to do with routes. */
  async function open(resource: IpResource, context: DriverContext) {
    // Another process than the daemon must read anew what the daemon has set.
    const keeper = lasting ?? new RouteKeeper(ports);
    await keeper.loaded;
    const all = allOf(resource);
    if (resource.encap || (all.length === 0 && !keeper.knows(resource.name))) return null;
    const address =
      resource.address?.text ??
      (await driver.killTarget?.(resource, context))?.addresses?.[0]?.address;
    if (address === undefined) return null;
    const {service, log} = context;
    const wish: Wish = {address, all, service: service.name, standby: resource.standby, log};
    return {keeper, wish};
  }

  return {
    ...driver,
    ...foreseeing(host, driver),
    async start(resource, context) {
      const deadline = Deadline.in(context.deadlineMs / 2);
      const ended = await driver.start(resource, context);
      const opened = ended.kind === 'done' ? await open(resource, context) : null;
      await deadline
        .atMost(waitMsMax)
        .race(opened?.keeper.started(resource.name, opened.wish), null);
      return ended;
    },
    async stop(resource, context) {
      const deadline = Deadline.in(context.deadlineMs / 2);
      // After the stop a name may stand for another address. The file must not delay the stop.
      const early = resource.address === null ? await open(resource, context) : null;
      const ended = await driver.stop(resource, context);
      const opened = resource.address === null ? early : await open(resource, context);
      if (opened === null || ended.kind !== 'done') return ended;
      const {address, all, log} = opened.wish;
      const removing = opened.keeper.stopped(resource.name, {address, all}, log);
      await deadline.atMost(waitMsMax).race(removing);
      return ended;
    },
    async probe(resource, context) {
      const seen = await driver.probe(resource, context);
      if (seen.state === 'down' && lasting?.knows(resource.name) === true) lasting.check();
      const opened = lasting && seen.state === 'up' ? await open(resource, context) : null;
      const missing = opened?.keeper.found(resource.name, opened.wish) ?? [];
      if (missing.length === 0) return seen;
      return {...seen, impaired: true, detail: [seen.detail, ...missing].join('; ')};
    },
  };
}

function foreseeing(host: DriverHost, driver: IpDriver): Partial<IpDriver> {
  const linesOf = (resource: IpResource, action: 'start' | 'stop'): readonly string[] => {
    const lines = allOf(resource).map((one) => commandOf(one, action).join(' '));
    if (action === 'start' || lines.length === 0) return lines;
    return ['# unless another address on this node needs them:', ...lines.toReversed()];
  };
  return {
    describe: (resource, action) => [
      ...driver.describe(resource, action),
      ...linesOf(resource, action),
    ],
    foresee: async (resource, action, context) => [
      ...(await driver.foresee!(resource, action, context)),
      ...linesOf(resource, action),
    ],
    async ready(resource, context) {
      const own = await driver.ready(resource, context);
      const devices = (resource.routes ?? []).flatMap(({words}) =>
        words.filter((_, at) => words[at - 1] === 'dev' && words[at] !== resource.device),
      );
      if (isFault(own) || devices.length === 0) return own;
      return interfaceReady(actOf(host, resource, context), (interfaces) => {
        const lacked = devices.find((one) => !interfaces.some(({name}) => name === one));
        return lacked === undefined ? own : notReady(`interface ${lacked} of a route not found`);
      });
    },
  };
}

/** Finds a `post_start` that may be meant to route an address, which fails after a split. */

import {isPlainAddress} from '../../drivers/traits.ts';
import type {Trigger} from '../declare/base.ts';
import type {Report} from '../findings/findings.ts';
import type {ServiceConfig} from '../types.ts';

const followsStart = ({action, moment}: Trigger): boolean =>
  action === 'start' && moment.endsWith('post');

/** With a proof a service never starts beside another owner, so its last start is the owner's. */
export function checkPostStarts(services: readonly ServiceConfig[], report: Report): void {
  for (const {name, nodes, serviceClass, orchestrate, resources, triggers = []} of services) {
    const mayRunTwice = serviceClass === 'address' || serviceClass === 'none';
    if (!mayRunTwice || nodes.length < 2 || orchestrate !== 'ha') continue;
    const address = resources
      .filter(isPlainAddress)
      .filter(({claim, disabled, standby}) => claim === undefined && !disabled && !standby)
      .find((one) => [...triggers, ...one.triggers].some(followsStart));
    if (address === undefined) continue;
    const message =
      `${name}: post_start is not run again after a split brain, so what it has published ` +
      `about ${address.name} may come from the node that gave up the service`;
    report('HA_CONF_NOT_REPEATED', address.place, message);
  }
}

/** A command such as `blocking_pre_start` that can not run prevents the start of its resource. */

import type {Driver} from '../../../failover/types.ts';
import type {Readiness} from '../../../base/common/readiness.ts';
import type {DriverHost} from '../call.ts';
import {isFault} from './answers.ts';
import {programReady} from './programs.ts';
import {actOf, type Act} from '../act.ts';

export function withBlockingTriggers(host: DriverHost, driver: Driver): Driver {
  return {
    ...driver,
    async ready(resource, context) {
      const own = await driver.ready(resource, context);
      if (own.word === 'not-ready') return own;
      const fault = await triggerFault(actOf(host, resource, context));
      return fault === undefined ? own : {...fault, ...(own.copy && {copy: own.copy})};
    },
  };
}

/** The commands of the whole service count for its first resource. */
async function triggerFault(act: Act): Promise<Readiness | undefined> {
  const {resource, context} = act;
  const {resources, triggers = []} = context.service;
  const first = resources.find(({disabled, optional}) => !disabled && !optional);
  const blocking = [...(first?.rid === resource.rid ? triggers : []), ...resource.triggers].filter(
    ({action, moment}) => action === 'start' && moment === 'blocking_pre',
  );
  const asked = blocking.map(({command: [program = '']}) => programReady(act, program));
  const fault = (await Promise.all(asked)).find(isFault);
  return fault && {...fault, detail: `blocking_pre_start: ${fault.detail}`};
}

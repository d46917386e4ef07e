/** `[systemd#N]`: a systemd unit that ha starts and stops with this service. */

import {quote} from '../../../config/findings/findings.ts';
import type {Fault} from '../../../config/read/key-spec.ts';
import {defineType, type Resource, type ResourceKind} from '../../../config/declare/kind.ts';
import {readyInsideFault} from '../forking/type.ts';
import {isPath} from '../../../config/read/value.ts';
import {key} from '../../../config/read/key.ts';
import {checkUnits} from './config/check-host.ts';

const keys = {
  unit: key.word('The name of the unit. It must not be enabled.', {
    scoped: true,
    required: 'nginx.service',
    agree: true,
    check: unitFault,
  }),
  ready: key.command(
    'A command that checks [readiness](reference/readiness.md), as for the type ' +
      '[`app`](reference/types/app.md).',
    {scoped: true, ownOnly: true},
  ),
};

/** `unit` has its suffix, as in `nginx.service`. */
export type SystemdResource = Resource<'app.systemd', Pick<typeof keys, 'unit'>>;

/** Kinds of units that can be started and stopped (systemd.unit(5)). */
const kinds = ['service', 'socket', 'mount', 'automount', 'swap', 'target', 'path', 'timer'];
const unitPattern = new RegExp(`^[\\w:.\\\\-]+(?:@[\\w:.\\\\-]*)?\\.(?:${kinds.join('|')})$`);
/** The maximum length of a unit name (UNIT_NAME_MAX of systemd). */
const unitCharsMax = 255;

export const systemdKind: ResourceKind<SystemdResource> = defineType({
  type: 'app.systemd',
  sections: [{section: 'systemd', types: ['']}],
  holdsData: false,
  keys,
  read: ({unit, ready}) => ({unit: withSuffix(unit), ...(ready !== null && {readyCommand: ready})}),
  mayStandBy: () => true,
  faultInside: ({readyCommand}) => (readyCommand === undefined ? null : readyInsideFault),
  needs: ({unit, readyCommand: [program] = []}) => ({
    units: [unit],
    ...(program !== undefined && (isPath(program) ? {scripts: [program]} : {programs: [program]})),
  }),
  checkHost: checkUnits,
});

function withSuffix(unit: string): string {
  return /\.[a-z]+$/.test(unit) ? unit : `${unit}.service`;
}

function unitFault(written: string): Fault | null {
  const unit = withSuffix(written);
  if (unitPattern.test(unit) && unit.length <= unitCharsMax && !unit.startsWith('-')) return null;
  const message = `${quote(written)} is not a valid name for a systemd unit`;
  return {message, hint: 'Write unit = nginx.service.'};
}

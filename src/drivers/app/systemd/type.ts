/** `[systemd#N]`: a systemd unit that ha starts and stops with this service. */

import {quote} from '../../../config/findings/findings.ts';
import type {KeyTable} from '../../../config/read/key-spec.ts';
import type {ResourceBase} from '../../../config/resources/base.ts';
import {defineKind} from '../../../config/resources/kind.ts';
import {readyInsideFault} from '../forking/type.ts';
import {isPath} from '../../../config/read/value.ts';

export interface SystemdResource extends ResourceBase {
  readonly type: 'app.systemd';
  /** Unit name with its suffix, such as `nginx.service`. */
  readonly unit: string;
}

export const systemdKeys = {
  unit: {type: 'word', fallback: '-', scoped: true},
  ready: {type: 'command', fallback: '-', scoped: true, ownOnly: true},
} as const satisfies KeyTable;

/** Kinds of units that can be started and stopped (systemd.unit(5)). */
const kinds = ['service', 'socket', 'mount', 'automount', 'swap', 'target', 'path', 'timer'];
const unitPattern = new RegExp(`^[\\w:.\\\\-]+(?:@[\\w:.\\\\-]*)?\\.(?:${kinds.join('|')})$`);
/** The maximum length of a unit name (UNIT_NAME_MAX of systemd). */
const unitCharsMax = 255;

export const systemdKind = defineKind<SystemdResource, typeof systemdKeys>({
  type: 'app.systemd',
  sections: [{section: 'systemd', types: ['']}],
  holdsData: false,
  keys: systemdKeys,
  thing: ({unit}) => unit,
  read(values, base, {report}) {
    const written = values.get('unit');
    if (written === null) {
      if (values.has('unit')) return null;
      const message = `[${values.name}] lacks the key "unit"`;
      report('HA_CONF_MISSING_KEY', values.place, message, 'Write unit = nginx.service.');
      return null;
    }
    const unit = /\.[a-z]+$/.test(written) ? written : `${written}.service`;
    if (!unitPattern.test(unit) || unit.length > unitCharsMax || unit.startsWith('-')) {
      const message = `${quote(written)} is not a valid name for a systemd unit`;
      report('HA_CONF_BAD_VALUE', values.placeOf('unit'), message, 'Write unit = nginx.service.');
      return null;
    }
    const readyCommand = values.get('ready');
    const own = {unit, ...(readyCommand !== null && {readyCommand})};
    const resource: SystemdResource = {...base, type: 'app.systemd', ...own};
    return {resource, startOrder: null, stopOrder: null};
  },
  mayStandBy: () => true,
  faultInside: ({readyCommand}) => (readyCommand === undefined ? null : readyInsideFault),
  needs: ({unit, readyCommand: [program] = []}) => ({
    units: [unit],
    ...(program !== undefined && (isPath(program) ? {scripts: [program]} : {programs: [program]})),
  }),
  digest: ({unit}) => [unit],
});

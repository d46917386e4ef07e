/** `ha status -c` prints one line per service, without aligned columns, for `grep` and `cut`. */

import type {DaemonView} from '../control/daemon-view.ts';
import {firstLine} from './overview.ts';
import type {Line} from './lines.ts';
import {stateTones} from './matrix.ts';
import type {Stale} from './model.ts';

export function compact(view: DaemonView, stale: Stale | null): readonly Line[] {
  return [
    [firstLine(view, stale)],
    ...view.services.map((service): Line => [
      service.name,
      ...service.instances.flatMap((instance): Line => [
        ` ${instance.node}=`,
        {text: instance.state, tone: stateTones[instance.state]},
      ]),
    ]),
  ];
}

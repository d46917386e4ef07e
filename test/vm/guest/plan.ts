/** Starts or stops a service as the daemon does, with its holds. Arguments: file, then actions. */

import {readFileSync} from 'node:fs';
import {withHolds} from '../../../src/daemon/process/held-clients.ts';
import {createRegistry} from '../../drivers/all-drivers.ts';
import {createRunner} from '../../../src/failover/io/runner.ts';
import {buildPlan} from '../../../src/failover/plan.ts';
import type {PlanOutcome} from '../../../src/failover/types.ts';
import {nodeName} from '../../../src/base/common/ids.ts';
import {serviceOf} from '../../cluster/kit/carry-out.ts';

const [file = '', ...actions] = process.argv.slice(2);
const service = serviceOf({node: 'node1', conf: readFileSync(file, 'utf8')});
let ended: (outcome: PlanOutcome) => void;
const ports = withHolds(
  {
    driverFor: createRegistry({node: nodeName('node1')}).driverFor,
    onProgress: () => undefined,
    onResult: (_, outcome) => ended(outcome),
    onLog: ({line}) => console.error(line),
  },
  // Everything is slow here, and a deadline is no part of the test.
  {lastsMs: 120_000, waitMsMax: 60_000},
);
const runner = createRunner(ports);
for (const [count, action] of actions.entries()) {
  const plan = buildPlan(service, {kind: action === 'stop' ? 'stop' : 'start', epoch: 1, count});
  if (!plan.ok) throw new Error(plan.error.message);
  const {kind, detail} = await new Promise<PlanOutcome>((resolve) => {
    ended = resolve;
    runner.run(plan.value, service);
  });
  if (kind !== 'done') throw new Error(detail);
}

/** The parts of the status that describe a service, and its scheduled copies. */

import {z} from 'zod';
import type {CopyView} from '../../../base/common/copy-view.ts';
import type {ServiceProcesses} from '../../../base/common/process-view.ts';
import type {FlexView} from '../../../state/view.ts';
import type {StatusJson} from '../../status/json.ts';
import {treeStates} from '../../status/merge.ts';
import {count, flag, keys, ms, of, onlyTrue, text, texts, withKeysOf} from '../schema-of.ts';
import {servingWords} from '../../status/serving.ts';
import {avail, cause, instance, rid} from './instance.ts';

const treeState = z.enum(treeStates);

const flex = of<FlexView>()(
  keys({
    min: [count, 'The fewest instances that it needs.'],
    max: [count, 'The most that may run.'],
    target: [count, 'How many should run.'],
    up: [count, 'How many run.'],
    starting: [count, 'How many are starting.'],
    unknown: [count, 'Nodes on which one may run, such as silent ones.'],
  }),
).meta({id: 'Flex'});

const resource = keys({
  status: [treeState, 'Its state on this node.'],
  label: [text, 'What it is, such as its address or its path.'],
  log: [texts, 'Remarks on its state.'],
  monitor: [flag, 'It is monitored.'],
  disable: [flag, 'It is disabled.'],
  optional: [flag, 'It is optional.'],
  encap: [flag, 'It runs inside a container.'],
  standby: [onlyTrue, 'It also runs where the service does not.'],
  stopped: [onlyTrue, 'An operator has stopped it.'],
}).meta({id: 'Resource'});

export const service = withKeysOf<StatusJson['services'][string]>()(
  keys({
    class: [z.enum(['none', 'address', 'exclusive', 'data']), 'What a takeover needs.'],
    owner: [text.nullable(), 'The node that runs it. Null if none does, and for a clone.'],
    frozen: [flag, 'The service is frozen.'],
    avail: [avail, 'Whether it is up in the cluster.'],
    serves: [z.enum(servingWords), 'Whether it serves its clients. Only `no` can be `DOWN`.'],
    epoch: [count, 'Grows with each new owner.'],
    orchestrate: [z.enum(['ha', 'start', 'no']), 'As configured.'],
    nodes: [texts, 'The nodes that may run it.'],
    drpnodes: [texts.exactOptional(), 'Only with a disaster site: its nodes.'],
    failback: [
      keys({
        to: [text, 'That node.'],
        cause: [cause.nullable(), 'On the node that runs it: why it has not moved yet.'],
        leftMs: [ms.nullable(), 'The time until the move, if it waits only for that.'],
      }).exactOptional(),
      'Only with `failback = auto`, while it runs and prefers another node.',
    ],
    flex: [flex.exactOptional(), 'Only of a clone.'],
    instances: [z.record(text, instance), 'The service on each node, by the name of the node.'],
    tree: [
      keys({
        overall: [treeState, 'All resources together.'],
        avail: [treeState, 'Those that make up the service.'],
        sync: [treeState, 'Its scheduled copies.'],
        hb: [treeState, 'The heartbeats.'],
        resources: [z.record(text, resource), 'Each resource, by its id.'],
      }),
      'Its resources on this node.',
    ],
  }),
).meta({id: 'Service'});

const lag = keys({
  node: [text, 'The node that holds the copy.'],
  ageMs: [ms.nullable(), 'The age of its data. Null: it has never received any.'],
  maxMs: [ms, 'The age that is allowed.'],
  fault: [text.nullable(), 'Why the last transfer has failed.'],
  refusal: [
    z.enum(['foreign-data', 'no-source', 'last-failed']).exactOptional(),
    'Only if that fault needs an operator.',
  ],
  datasets: [
    z
      .array(
        keys({
          name: [text, 'Its name on the active node.'],
          ageMs: [ms.nullable(), 'The age of its data.'],
        }),
      )
      .exactOptional(),
    'Only with several datasets: the oldest ones, then the newest.',
  ],
}).meta({id: 'Lag'});

export const copy = of<CopyView>()(
  keys({
    service: [text, 'Its service.'],
    rid: [text, 'Its section, such as `sync#1`.'],
    label: [text, 'What it copies.'],
    state: [avail, 'Whether it is up to date.'],
    logs: [texts, 'Why it is not `up`.'],
    optional: [flag, 'It is optional.'],
    disabled: [flag, 'It is disabled.'],
    lags: [z.array(lag).exactOptional(), 'How old the copy on each node is.'],
  }),
).meta({id: 'Copy'});

export const processes = of<ServiceProcesses>()(
  keys({
    node: [text, 'The node on which they run.'],
    count: [count, 'How many there are.'],
    faults: [texts, 'Why those of a resource could not be listed.'],
    noCgroups: [
      text.exactOptional(),
      'Only if the node has no cgroups: why. `list` may lack some.',
    ],
    list: [
      z.array(
        keys({
          rid,
          pid: [count, 'Its number.'],
          name: [text, 'Its program, without the arguments.'],
          cpuMs: [ms.nullable(), 'Its processor time, with that of its ended children.'],
          memoryBytes: [z.number().nullable(), 'Its resident memory.'],
        }),
      ),
      'At most 100 of them.',
    ],
  }),
);

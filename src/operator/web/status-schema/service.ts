/** The parts of the status that describe a service, and its scheduled copies. */

import {z} from 'zod';
import type {CopyView} from '../../../base/common/copy-view.ts';
import type {ServiceProcesses} from '../../../base/common/process-view.ts';
import type {FlexView} from '../../../state/view-services.ts';
import type {StatusJson} from '../../status/json.ts';
import {treeStates} from '../../status/merge.ts';
import {count, flag, keys, ms, of, onlyTrue, text, texts, withKeysOf} from '../schema-of.ts';
import {servingWords} from '../../status/serving.ts';
import {avail, cause, instance, rid} from './instance.ts';

const treeState = z.enum(treeStates);

const flex = of<FlexView>()(
  keys({
    min: [count, 'The minimum number of instances.'],
    max: [count, 'The maximum number of instances.'],
    target: [count, 'The number of instances that should be running.'],
    up: [count, 'The number of instances that are running.'],
    starting: [count, 'The number of instances that are starting.'],
    unknown: [
      count,
      'The number of nodes on which an instance might be running, such as unreachable nodes.',
    ],
  }),
).meta({id: 'Flex'});

const resource = keys({
  status: [treeState, 'The state of the resource on this node.'],
  label: [text, 'A short description of the resource, such as its address or path.'],
  log: [texts, 'Remarks on the state of the resource.'],
  monitor: [flag, 'True if the resource is monitored.'],
  disable: [flag, 'True if the resource is disabled.'],
  optional: [flag, 'True if the resource is optional.'],
  encap: [flag, 'True if the resource runs inside a container.'],
  standby: [onlyTrue, 'True if the resource also runs on nodes where the service is stopped.'],
  stopped: [onlyTrue, 'True if an operator has stopped the resource.'],
}).meta({id: 'Resource'});

export const service = withKeysOf<StatusJson['services'][string]>()(
  keys({
    class: [
      z.enum(['none', 'address', 'exclusive', 'data']),
      'The class of the service, which determines the proof that a takeover requires.',
    ],
    owner: [
      text.nullable(),
      'The node that runs the service. Null if no node does, and always null for a clone.',
    ],
    frozen: [flag, 'True if the service is frozen.'],
    avail: [avail, 'Whether the service is up anywhere in the cluster.'],
    serves: [
      z.enum(servingWords),
      'Whether the service is serving its clients. It is shown as `DOWN` only if this is `no`.',
    ],
    epoch: [
      count,
      'A number that increases with each start of the service, even on the same node, like ' +
        'a term in Raft.',
    ],
    forecast: [
      keys({
        by: [text, 'The node that would take the service over, which has made this forecast.'],
        source: [text, 'The mechanism that would permit the takeover, such as `fencing`.'],
        usualMs: [ms, 'The typical time from a hang of the active node until the start begins.'],
        worstMs: [ms, 'The longest time from the failure until the start begins.'],
        dampedMs: [ms, 'The time for which `damping` still applies, or 0. Both times include it.'],
        startMs: [
          ms,
          'The median duration of the start itself, which follows these times. It is measured on ' +
            'the node `by`, or else on the active node. 0 if neither has started the service.',
        ],
      }).exactOptional(),
      'How long a takeover would take. Absent if no node would take the service over, or if that ' +
        'node has announced no forecast.',
    ],
    orchestrate: [
      z.enum(['ha', 'start', 'no']),
      'The configured value of `orchestrate`. With `ha`, the service starts and fails over ' +
        'automatically. With `start`, it is started once when the daemon starts. With `no`, ' +
        'only an operator starts it.',
    ],
    nodes: [texts, 'The nodes that may run the service.'],
    addresses: [
      texts,
      'The IP addresses or host names at which clients reach the service. Empty if the service ' +
        'has no address, or is not configured on the node that answers.',
    ],
    drpnodes: [
      texts.exactOptional(),
      'The nodes of the disaster site. Present only if the service has such a site.',
    ],
    failback: [
      keys({
        to: [text, 'The preferred node, to which the service will move.'],
        cause: [
          cause.nullable(),
          'Why the service has not moved yet. Only the node that runs the service reports this.',
        ],
        leftMs: [
          ms.nullable(),
          'The time until the move, if the service is only waiting for time to pass.',
        ],
      }).exactOptional(),
      'The pending failback. Present only with `failback = auto`, while the service is ' +
        'running and prefers another node.',
    ],
    flex: [flex.exactOptional(), 'The instance counts. Present only for a clone.'],
    instances: [
      z.record(text, instance),
      'The state of the service on each node, keyed by node name.',
    ],
    tree: [
      keys({
        overall: [treeState, 'The combined state of all resources.'],
        avail: [treeState, 'The combined state of the resources that provide the service.'],
        sync: [treeState, "The combined state of the service's scheduled replication jobs."],
        hb: [treeState, 'The combined state of the heartbeats.'],
        resources: [z.record(text, resource), 'The resources, keyed by resource ID.'],
      }),
      "The service's resources on this node.",
    ],
  }),
).meta({id: 'Service'});

const lag = keys({
  node: [text, 'The node that holds the replica.'],
  ageMs: [ms.nullable(), "The age of the replica's data, or null if it has never received any."],
  maxMs: [ms, 'The maximum age that is allowed.'],
  fault: [text.nullable(), 'Why the last transfer failed.'],
  refusal: [
    z.enum(['foreign-data', 'no-source', 'last-failed']).exactOptional(),
    'The kind of fault. Present only if the fault requires an operator. `foreign-data` ' +
      'means that the replica has data that did not come from the source, `no-source` that ' +
      'the source is missing, and `last-failed` that the final transfer after a stop has ' +
      'failed.',
  ],
  datasets: [
    z
      .array(
        keys({
          name: [text, 'The name of the dataset on the active node.'],
          ageMs: [ms.nullable(), "The age of the dataset's data."],
        }),
      )
      .exactOptional(),
    'The oldest datasets, followed by the newest one. Present only if there are several.',
  ],
}).meta({id: 'Lag'});

export const copy = of<CopyView>()(
  keys({
    service: [text, 'The service to which the replication job belongs.'],
    rid: [text, "The job's section, such as `sync#1`."],
    label: [text, 'What the job replicates.'],
    state: [avail, 'Whether the replicas are up to date.'],
    logs: [texts, 'The reasons why the state is not `up`.'],
    optional: [flag, 'True if the job is optional.'],
    disabled: [flag, 'True if the job is disabled.'],
    lags: [z.array(lag).exactOptional(), 'The age of the replica on each node.'],
  }),
).meta({id: 'Copy'});

export const processes = of<ServiceProcesses>()(
  keys({
    node: [text, 'The node on which the processes run.'],
    count: [count, 'The number of processes.'],
    faults: [texts, 'The reasons why the processes of a resource could not be listed.'],
    noCgroups: [
      text.exactOptional(),
      'Why the node has no cgroups. If this key is present, `list` may be incomplete.',
    ],
    list: [
      z.array(
        keys({
          rid,
          pid: [count, 'The process ID.'],
          name: [text, 'The name of the program, without its arguments.'],
          cpuMs: [
            ms.nullable(),
            'The CPU time of the process, including that of its terminated children.',
          ],
          memoryBytes: [z.number().nullable(), 'The resident memory of the process.'],
        }),
      ),
      'Up to 100 of the processes.',
    ],
  }),
);

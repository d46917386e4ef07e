/** `ha status --json` of one node, as far as tests look at it. */

import {viewOf} from '../../../src/cli/ask-daemon/ask.ts';
import type {MediumView} from '../../../src/state/view-nodes.ts';
import type {DaemonView} from '../../../src/operator/control/daemon-view.ts';
import {call} from '../../../src/operator/control/io/client.ts';
import {controlSocketPath} from '../../../src/operator/control/paths.ts';
import {protocolVersion} from '../../../src/operator/control/types.ts';
import {statusJson} from '../../../src/operator/status/json.ts';
import type {CommandResult} from '../harness/command.ts';
import type {ClusterNode} from '../harness/node.ts';

/** What is asked by a command of its own: a virtual machine. */
interface Asked {
  readonly name: string;
  readonly exec: (words: readonly string[]) => Promise<CommandResult>;
}

interface InstanceJson {
  readonly state: string;
  readonly epoch?: number;
  readonly reason?: string;
  readonly waiting?: {readonly reason: string; readonly detail: string} | null;
  readonly tries?: number;
  readonly nextTryAt?: string | null;
}

export interface StatusJson {
  readonly summary: string;
  /** RFC 3339 by the wall clock of the daemon. */
  readonly at: string;
  readonly level: string;
  readonly nodes: Readonly<
    Record<
      string,
      {
        readonly state: string;
        readonly incarnation: number;
        readonly drained: boolean;
        readonly heardAgeMs: number | null;
        readonly fence?: {readonly state: string; readonly seenOn?: boolean | null} | null;
      }
    >
  >;
  readonly services: Readonly<
    Record<
      string,
      {readonly owner: string | null; readonly instances: Readonly<Record<string, InstanceJson>>}
    >
  >;
  readonly links: readonly MediumView[];
  readonly alarms: readonly {readonly code: string; readonly text: string}[];
  readonly stale: unknown;
}

export interface Status extends StatusJson {
  /** State of the service on a node, UNKNOWN where the asked one does not know it. */
  readonly stateOf: (service: string, node: string) => string;
  /** Reason of what the service waits for on a node, else of its state; `` where there is none. */
  readonly reasonOf: (service: string, node: string) => string;
  /** Codes of the standing alarms. */
  readonly codes: readonly string[];
}

/** Fails where the daemon does not answer: what it last wrote down is not its status. */
export async function readStatus(node: Asked): Promise<Status> {
  const {code, stdout, stderr} = await node.exec(['ha', 'status', '--json']);
  let json: StatusJson;
  try {
    json = JSON.parse(stdout) as StatusJson;
  } catch {
    throw new Error(`ha status --json: exit ${String(code)}: ${stderr}${stdout}`);
  }
  if (json.stale !== null) throw new Error(`the daemon of ${node.name} does not answer`);
  return withLookups(json);
}

/**
 * The same without a process for each look: tests wait by looking again and again, and would keep a
 * core busy with it, beside daemons whose silence is measured.
 */
export async function askStatus(node: ClusterNode): Promise<Status> {
  const json = JSON.stringify(statusJson(await askView(node), null));
  return withLookups(JSON.parse(json) as StatusJson);
}

/** All that the daemon tells a command. */
export async function askView(node: ClusterNode): Promise<DaemonView> {
  const answer = await call({
    socketPath: controlSocketPath(node.path('/run/ha')),
    request: {v: protocolVersion, id: 1, actor: 'reader', op: 'view', node: null},
    silenceMs: 5_000,
  });
  const view = answer.ok ? viewOf(answer.value) : null;
  if (view === null) throw new Error(`the daemon of ${node.name} does not answer`);
  return view;
}

function withLookups(json: StatusJson): Status {
  const instance = (service: string, name: string): InstanceJson | undefined =>
    json.services[service]?.instances[name];
  return {
    ...json,
    stateOf: (service, name) => instance(service, name)?.state ?? 'UNKNOWN',
    reasonOf: (service, name) => {
      const found = instance(service, name);
      return found?.waiting?.reason ?? found?.reason ?? '';
    },
    codes: json.alarms.map((alarm) => alarm.code),
  };
}

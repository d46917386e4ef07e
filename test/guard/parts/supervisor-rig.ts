/** A supervisor whose guards the test plays. The guard's clock is 1,000 ms ahead. */

import {ok, type Result} from '../../../src/base/common/result.ts';
import type {Hello, ToGuard} from '../../../src/guard/messages.ts';
import type {SharedMemory} from '../../../src/guard/renewals.ts';
import {Supervisor} from '../../../src/guard/supervisor.ts';
import type {GuardConnection} from '../../../src/guard/supervisor-ports.ts';
import type {DeadlineMessage, GuardReport, ServiceDeadline} from '../../../src/guard/types.ts';
import {clusterConfig, node1} from '../../engine/rig.ts';
import {program, web} from '../rig.ts';
import {machine, orderAt} from './host.ts';

export const config = clusterConfig({serviceClass: 'exclusive', disk: true});

export function site() {
  const {host, world, file, log, runTo} = machine();
  file.saved = {deadlines: [], isAlone: false};
  const [sent, reports] = [[] as ToGuard[], [] as GuardReport[]];
  const starts: ((line: Result<GuardConnection, string>) => void)[] = [];
  const files = {
    service: config.services[0]!,
    askCount: 0,
    config,
    lookout: 'first',
    isAnswering: true,
    isConfigured: true,
  };
  const supervisor = new Supervisor({
    host,
    offsetMs: 1_000,
    version: '1',
    service: (name) =>
      name === web && files.isConfigured ? {config: files.service, epoch: 3} : undefined,
    ask: (_service, _resources, done) => {
      files.askCount += 1;
      if (files.isAnswering) done([program]);
    },
    pack: ({epoch}) => `stop ${epoch}`,
    watch: () => 'watch',
    request: () => ({node: node1, config: files.config}),
    packRequest: ({config: {name}}) => `request ${name}`,
    lookout: () => files.lookout,
    prepare: () => log('prepare'),
    start: (done) => (log('start'), void starts.push(done)),
    resetFault: () => 'EPERM',
    dropNotes: () => log('drop'),
    saved: () => file.saved,
    report: (one) => (reports.push(one), one.kind === 'kill-targets' ? undefined : log(one.kind)),
  });
  const lineOf = (pid: number, hello: Hello | null = null): GuardConnection => ({
    pid,
    hello,
    memory: null,
    send: (one) => (sent.push(one), log(`${pid} gets ${Object.keys(one).join()}`)),
    kill: () => log(`${pid} killed`),
    close: () => (log(`${pid} closed`), pid),
  });
  const answer = (line: GuardConnection): void => supervisor.hear(line, {alive: true});
  const order = (
    term: Partial<ServiceDeadline> | null = {},
    rest: Partial<DeadlineMessage> = {},
  ): void => supervisor.order(orderAt(host.nowMs(), term, rest));
  const begin = (pid: number, memory: SharedMemory | null = null): GuardConnection => {
    const line = {...lineOf(pid), memory};
    starts.pop()!(ok(line));
    return line;
  };
  return {
    supervisor,
    world,
    file,
    files,
    sent,
    reports,
    starts,
    log,
    runTo,
    lineOf,
    answer,
    order,
    begin,
  };
}

/** With a guard that has answered its first order. */
export function holding(term: Partial<ServiceDeadline> = {}) {
  const all = site();
  all.supervisor.open(config, []);
  const line = all.begin(2);
  all.order(term);
  all.answer(line);
  all.runTo(0);
  return {...all, line};
}

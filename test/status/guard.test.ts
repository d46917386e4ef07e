import {describe, expect, test} from 'vitest';
import type {DaemonView} from '../../src/operator/control/daemon-view.ts';
import {abnormal} from '../../src/operator/status/abnormal.ts';
import {guardText, holdSentences} from '../../src/operator/status/guard.ts';
import {headline} from '../../src/operator/status/headline.ts';
import {metricsText} from '../../src/operator/status/metrics.ts';
import {naming} from '../naming.ts';
import {healthy, holding, local, node, other, own, peerNode, service} from './views.ts';

const hold = {leftMs: 6_500, loose: ['fs#1']};
const web = service('web', {instances: [own('STARTED', {local: local({hold})}), other('STOPPED')]});
const guarded: DaemonView = {
  ...healthy(),
  guard: holding,
  nodes: [node({guard: 'whole'}), peerNode({guard: 'whole'})],
  services: [web],
};
const kinds = (view: DaemonView): readonly string[] => abnormal(view).map(({code}) => code);

describe('the guard in the status', () => {
  test('is no problem while it holds', () => {
    expect(abnormal(guarded)).toEqual([]);
    expect(kinds(guarded)).toEqual([]);
  });

  test('tells what it holds, and what it did last', () => {
    const remains = ['fs#1: only its own stop ends it'];
    const last = {service: web.name, kind: 'reset', remains, lateMs: 2, ageMs: 90_000} as const;
    const view = {...guarded, guard: {...holding, replacedCount: 2, last}};
    expect([guardText(view), ...holdSentences(view, web)]).toMatchSnapshot();
    expect(metricsText(view).match(/^ha_\w*guard.*/gm)).toEqual([
      'ha_guard_up 1',
      'ha_guard_replaced_total 2',
      'ha_guard_action_age_seconds{service="web",kind="reset"} 90',
      'ha_service_guard_seconds{service="web"} 6.5',
    ]);
  });

  test('reports an unguarded service of another node, unless fencing makes up for it', () => {
    const instances = [own('STOPPED'), other('STARTED', {unguarded: true})];
    const fenced = {...guarded, services: [service('web', {instances})]};
    const view = {...fenced, takeover: {...fenced.takeover, except: [web.name]}};
    expect(headline(view, null).level).toBe('UNPROTECTED');
    expect(kinds(view)).toEqual(['UNGUARDED']);
    expect(kinds(fenced)).toEqual([]);
    expect(metricsText(view)).toContain('ha_service_unguarded{service="web",node="node2"} 1');
  });

  test('does not deny that a silent node serves if the start fails here', () => {
    const instances = [own('START_FAILED'), other('UNKNOWN', {owner: true})];
    const nodes = [guarded.nodes[0]!, peerNode({state: 'silent'})];
    const view = {...guarded, nodes, services: [service('web', {instances})]};
    expect(headline(view, null).text).toEqual(naming('node2', 'failed to start'));
  });
});

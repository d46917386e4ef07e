/** The table of the rules of time. */

import {describe, expect, it} from 'vitest';
import {inequalityFaults} from '../../src/config/check/rule-faults.ts';
import {ruleIds} from '../../src/config/times/inequalities.ts';
import {absentRules, inequalities, safetyRules} from '../../src/config/times/rules.ts';
import {accept, openhaFiles, twoLinks, withDisk} from './support.ts';

const place = {file: 'cluster.conf', line: 0};

describe('the rules of time', () => {
  it.each([
    ['no disk', {'cluster.conf': twoLinks}],
    ['a disk', {'cluster.conf': withDisk}],
    ['a watchdog', {'cluster.conf': `${withDisk}[watchdog]\nmode = required\n`}],
    ["OpenHA's files", openhaFiles],
  ])('are all sixteen computed, or absent with a reason, with %s', (_, texts) => {
    const config = {...accept(texts), place};
    const computed = new Set(inequalities(config).map(({id}) => id));
    const absent = absentRules(config);
    expect(ruleIds.filter((id) => !computed.has(id))).toEqual(absent.map(({id}) => id));
    expect(absent.filter(({why}) => why === '')).toEqual([]);
  });

  it('refuse with a finding of their own whatever a configuration can break', () => {
    const config = {...accept({'cluster.conf': `${withDisk}[watchdog]\nmode = required\n`}), place};
    const ids = inequalities(config).map(({id}) => id);
    const musts = [...new Set(ids)].filter((id) => safetyRules[id].duty === 'must');
    // W is computed from the lease: no file can break I5.
    expect(musts.filter((id) => inequalityFaults[id] === undefined)).toEqual(['I5']);
  });

  it('let nobody start before etcd or a majority has turned the owner down', () => {
    const etcd = '[arbitrator#1]\ntype = etcd\nendpoints = http://10.0.0.9:2379\n';
    const three =
      '[cluster]\nname = blue\nnodes = node1 node2 node3\nno_quorum = stop\n' +
      '[hb#1]\ntype = multicast\n[hb#2]\ntype = multicast\ngroup = 239.1.1.2\n';
    const slack = [`${twoLinks}${etcd}`, three].map((text) => {
      const list = inequalities({...accept({'cluster.conf': text}), place});
      const found = list.filter(({id}) => id === 'I5' || id === 'I8');
      return found.map(({id, subject, slackMs, status}) => [
        id,
        subject,
        Math.round(slackMs),
        status,
      ]);
    });
    expect(slack).toEqual([[['I5', 'arbitrator#1', 0, 'OK']], [['I8', 'no_quorum', 6_003, 'OK']]]);
  });
});

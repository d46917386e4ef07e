/** The section `[accept]`, which acknowledges a finding with a reason. */

import {expect, test} from 'vitest';
import {parse, twoLinks, webService, type Texts} from './support.ts';

const oneLink = '[cluster]\nnodes = node1 node2\n[hb#1]\ntype = multicast\n';
const noProof = '[accept]\nHA_CONF_PROOF_MISSING = We fail over by hand.\n';

const found = (texts: Texts): readonly string[] =>
  parse(texts).findings.map(({file, severity, code}) => `${file} ${severity} ${code}`);

test('an accepted warning becomes a note that shows the reason', () => {
  const accepted = `${oneLink}[accept]\nHA_CONF_SINGLE_LINK = There is only one network.\n`;
  expect(found({'cluster.conf': oneLink})).toEqual(['cluster.conf warning HA_CONF_SINGLE_LINK']);
  expect(parse({'cluster.conf': accepted}).findings).toMatchObject([
    {severity: 'note', hint: 'Accepted: There is only one network.'},
  ]);
});

test('a service that accepts a warning does not hide that of another service', () => {
  const other = webService.replace('/opt/web', '/opt/shop');
  const texts = {'cluster.conf': twoLinks + noProof, 'a.conf': webService + noProof};
  expect(found({...texts, 'b.conf': other})).toEqual([
    'a.conf note HA_CONF_PROOF_MISSING',
    'b.conf warning HA_CONF_PROOF_MISSING',
  ]);
});

test('a finding of the cluster that a service file accepts says where the line belongs', () => {
  const misplaced = `${webService}[accept]\nHA_CONF_SINGLE_LINK = There is only one network.\n`;
  const {findings} = parse({'cluster.conf': oneLink, 'web.conf': misplaced});
  expect(findings.find(({code}) => code === 'HA_CONF_SINGLE_LINK')).toMatchObject({
    severity: 'warning',
    hint: expect.stringContaining('from web.conf to cluster.conf'),
  });
});

test('a service with one node has nothing to accept, because it never fails over', () => {
  const alone = '[DEFAULT]\nnodes = node1\n[app#1]\nstart = /opt/web\ncheck = /bin/true\n';
  expect(found({'cluster.conf': twoLinks, 'a.conf': alone})).toEqual([]);
});

test.each([
  ['a mistyped code', 'HA_CONF_SINGLE_LNK = Yes.', 'HA_CONF_IGNORED_LINE', 'HA_CONF_SINGLE_LINK'],
  ['a key of another section', 'dead = 3s', 'HA_CONF_IGNORED_LINE', 'own section'],
  ['no reason', 'HA_CONF_SINGLE_LINK =', 'HA_CONF_BAD_VALUE', '= REASON'],
  ['an ordinary error', 'HA_CONF_SYNTAX = Never mind.', 'HA_CONF_BAD_VALUE', 'Correct'],
])('a line with %s is refused', (...[, line, code, hint]) => {
  const {config, findings} = parse({'cluster.conf': `${oneLink}[accept]\n${line}\n`});
  expect(config).toBeNull();
  expect(findings.find(({severity}) => severity === 'error')).toMatchObject({
    code,
    line: 6,
    hint: expect.stringContaining(hint),
  });
});

/** Metrics, alert rules and the dashboard, loaded by Prometheus' own tool. */

import {spawnSync} from 'node:child_process';
import {existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {fileURLToPath} from 'node:url';
import {afterAll, beforeAll, describe, expect, test} from 'vitest';
import {metrics, metricsText} from '../../src/operator/status/metrics.ts';
import {healthy, jeopardy, takeoverWaiting} from '../status/views.ts';

const conf = fileURLToPath(new URL('../../conf/', import.meta.url));
const rules = join(conf, 'prometheus/alerts.yml');
const rulesText = readFileSync(rules, 'utf8');
const dashboard = JSON.parse(readFileSync(join(conf, 'grafana/dashboard.json'), 'utf8')) as {
  readonly panels: readonly {
    readonly title: string;
    readonly targets: readonly {readonly expr: string}[];
  }[];
};
const expressions = dashboard.panels.flatMap(({targets}) => targets.map(({expr}) => expr));
const known = new Set(metrics.map(({name}) => name));

test('alert rules and dashboard use only metrics that exist', () => {
  const used = [rulesText, ...expressions].flatMap((text) => text.match(/\bha_\w+/g) ?? []);
  expect(used.length).toBeGreaterThan(20);
  expect(used.filter((name) => !known.has(name))).toEqual([]);
  expect(dashboard.panels.filter(({targets}) => targets.length === 0)).toEqual([]);
});

describe.skipIf(!existsSync('/usr/bin/promtool'))('promtool', () => {
  let folder = '';
  beforeAll(() => {
    folder = mkdtempSync(join(tmpdir(), 'ha-promtool-'));
  });
  afterAll(() => rmSync(folder, {recursive: true, force: true}));

  /** What it says; it says more than its exit code. */
  function promtool(words: readonly string[], input = ''): string {
    const {status, stdout, stderr} = spawnSync('promtool', words, {input, encoding: 'utf8'});
    return `${stdout}${stderr}exit ${status}`;
  }

  test.each([
    ['a healthy node', healthy()],
    ['a node with alarms', jeopardy()],
    ['a node that waits', takeoverWaiting()],
    ['a daemon that does not answer', null],
  ])('has no complaint about the metrics of %s', (_title, view) => {
    expect(promtool(['check', 'metrics'], metricsText(view))).toBe('exit 0');
  });

  test('loads the alert rules', () => {
    expect(promtool(['check', 'rules', rules])).toMatch(/SUCCESS: \d+ rules found\s+exit 0$/);
  });

  test('understands each expression of the dashboard', () => {
    const file = join(folder, 'dashboard.json');
    // JSON is YAML as well.
    const own = expressions.map((expr, index) => ({record: `panel:${index}`, expr}));
    writeFileSync(file, JSON.stringify({groups: [{name: 'dashboard', rules: own}]}));
    const found = `SUCCESS: ${own.length} rules found`;
    expect(promtool(['check', 'rules', file])).toContain(found);
  });

  test('does not take a clone for a service that runs twice', () => {
    const file = join(folder, 'clone.json');
    const series = [
      'ha_service_running_nodes{service="db"}',
      'ha_service_running_nodes{service="web"}',
      'ha_clone_limit{service="web", limit="max"}',
    ].map((one) => ({series: one, values: '2 2'}));
    const firing = {
      expr: 'count by (service) (ALERTS{alertname="HaServiceRunsTwice"})',
      eval_time: '1m',
      exp_samples: [{labels: '{service="db"}', value: 1}],
    };
    const tests = [{interval: '1m', input_series: series, promql_expr_test: [firing]}];
    writeFileSync(file, JSON.stringify({rule_files: [rules], evaluation_interval: '1m', tests}));
    expect(promtool(['test', 'rules', file])).toMatch(/SUCCESS\s+exit 0$/);
  });

  test.each(['job', 'cluster'])('raises one alert for the %s whose service is down', (label) => {
    const file = join(folder, 'test.json');
    const series = ['node1', 'node2'].map((instance) => ({
      series: `ha_service_running_nodes{instance="${instance}", service="web", ${label}="red"}`,
      values: '1 0 0 0 0',
    }));
    series.push({
      series: `ha_service_running_nodes{instance="node3", service="web", ${label}="blue"}`,
      values: '1 1 1 1 1',
    });
    const alert = {
      exp_labels: {severity: 'critical', service: 'web', [label]: 'red'},
      exp_annotations: {summary: 'web runs on no node.', command: 'ha explain web'},
    };
    const at = (time: string, alerts: readonly unknown[]): unknown => ({
      eval_time: time,
      alertname: 'HaServiceDown',
      exp_alerts: alerts,
    });
    const tests = [
      {interval: '1m', input_series: series, alert_rule_test: [at('1m', []), at('3m', [alert])]},
    ];
    writeFileSync(file, JSON.stringify({rule_files: [rules], evaluation_interval: '1m', tests}));
    expect(promtool(['test', 'rules', file])).toMatch(/SUCCESS\s+exit 0$/);
  });
});

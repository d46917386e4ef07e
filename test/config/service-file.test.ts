import {isDeepStrictEqual} from 'node:util';
import {describe, expect, it} from 'vitest';
import type {ServiceConfig} from '../../src/config/types.ts';
import {accept, parse, render, twoLinks, webService, type Texts} from './support.ts';

function service(texts: Texts, nodeName = 'node1'): ServiceConfig {
  return accept({'cluster.conf': twoLinks, ...texts}, {nodeName}).services[0]!;
}

/** Without what a resource has where nothing of it was written. */
function written(one: ServiceConfig): unknown {
  const plain = new Map<string, unknown>(
    Object.entries(service({'web.conf': webService}).resources[0]!),
  );
  const resources = one.resources.map((resource) =>
    Object.fromEntries(
      Object.entries(resource).filter(([key, value]) => !isDeepStrictEqual(value, plain.get(key))),
    ),
  );
  return {...one, resources};
}

function complaints(text: string, extra: Texts = {}): string {
  const {findings} = parse({'cluster.conf': twoLinks, 'web.conf': text, ...extra});
  return render(findings.filter(({file}) => file.startsWith('web')));
}

describe('a service file', () => {
  it('gives a service with its defaults filled in', () => {
    expect(service({'web.conf': webService})).toMatchInlineSnapshot(`
      {
        "digest": "d3d04d879c6d673a",
        "drpnodes": [],
        "filesCopy": {
          "disabled": false,
          "optional": false,
          "postsync": null,
          "schedule": {
            "entries": [],
          },
          "triggers": [],
        },
        "monitorActions": [],
        "monitorMs": 10000,
        "name": "web",
        "nodes": [
          "node1",
          "node2",
        ],
        "orchestrate": "ha",
        "origin": "service",
        "place": {
          "file": "web.conf",
          "line": 1,
        },
        "placement": {
          "hardAffinity": [],
          "hardAntiAffinity": [],
          "parents": [],
          "policy": "last start",
          "softAffinity": [],
          "softAntiAffinity": [],
        },
        "resources": [
          {
            "check": [
              "/opt/web/ctl",
              "status",
            ],
            "disabled": false,
            "encap": false,
            "launchers": null,
            "monitor": false,
            "neutral": false,
            "optional": false,
            "parallel": false,
            "place": {
              "file": "web.conf",
              "line": 3,
            },
            "probeMs": 10000,
            "requires": [],
            "restart": null,
            "restartDelayMs": 0,
            "retcodes": null,
            "rid": "app#1",
            "runAs": {
              "cwd": null,
              "environment": Map {},
              "group": null,
              "limits": Map {},
              "umask": null,
              "user": null,
            },
            "settleMs": 60000,
            "standby": false,
            "start": [
              "/opt/web/ctl",
              "start",
            ],
            "startMs": 300000,
            "starts": true,
            "stop": [
              "/opt/web/ctl",
              "stop",
            ],
            "stopMs": 300000,
            "stopRequires": [],
            "subset": null,
            "tags": [],
            "triggers": [],
            "type": "app",
            "workRequires": [],
          },
        ],
        "restarts": 1,
        "retry": {
          "retryDelayMaxMs": 300000,
          "retryDelayMs": 10000,
          "startRetries": 1,
        },
        "serviceClass": "exclusive",
      }
    `);
  });

  it('takes every key of ours', () => {
    const text = `[DEFAULT]
nodes = node2 node1
class = address
orchestrate = start
monitor_schedule = @2
timeout = 40s
stop_timeout = 50s
check_timeout = 3s
restart = 2
failure_memory = 10m
topology = failover
app = MyApp
env = PRD
[app#2]
script = ctl
start = 20
stop = 10
check = /usr/bin/pgrep -x "my server"
timeout = 7s
optional = true
[app#1]
start = /opt/x --start
stop@node1 = /opt/x --stop "one node"
stop@node2 = /opt/x --stop other
check = no
start_timeout = 8s
stop_timeout = 9s
check_timeout = 1500ms
disable@node2 = yes
[app#3]
script = /opt/three
start = 10
stop = 20
`;
    const {variants, ...own} = service({'web.conf': text});
    expect([...variants!.keys()]).toEqual(own.nodes);
    expect(written(own)).toMatchInlineSnapshot(`
      {
        "digest": "778851f179c99622",
        "drpnodes": [],
        "filesCopy": {
          "disabled": false,
          "optional": false,
          "postsync": null,
          "schedule": {
            "entries": [],
          },
          "triggers": [],
        },
        "monitorActions": [],
        "monitorMs": 120000,
        "name": "web",
        "nodes": [
          "node2",
          "node1",
        ],
        "orchestrate": "start",
        "origin": "service",
        "place": {
          "file": "web.conf",
          "line": 1,
        },
        "placement": {
          "hardAffinity": [],
          "hardAntiAffinity": [],
          "parents": [],
          "policy": "last start",
          "softAffinity": [],
          "softAntiAffinity": [],
        },
        "repairDelays": {
          "retryDelayMaxMs": 300000,
          "retryDelayMs": 10000,
        },
        "resources": [
          {
            "check": null,
            "place": {
              "file": "web.conf",
              "line": 30,
            },
            "probeMs": 3000,
            "rid": "app#3",
            "start": [
              "/opt/three",
              "start",
            ],
            "startMs": 40000,
            "stop": [
              "/opt/three",
              "stop",
            ],
            "stopMs": 50000,
          },
          {
            "check": [
              "/usr/bin/pgrep",
              "-x",
              "my server",
            ],
            "optional": true,
            "place": {
              "file": "web.conf",
              "line": 14,
            },
            "probeMs": 3000,
            "rid": "app#2",
            "start": [
              "/etc/ha/web.d/ctl",
              "start",
            ],
            "startMs": 7000,
            "stop": [
              "/etc/ha/web.d/ctl",
              "stop",
            ],
            "stopMs": 7000,
          },
          {
            "check": null,
            "place": {
              "file": "web.conf",
              "line": 21,
            },
            "probeMs": 1500,
            "start": [
              "/opt/x",
              "--start",
            ],
            "startMs": 8000,
            "stop": [
              "/opt/x",
              "--stop",
              "one node",
            ],
            "stopMs": 9000,
          },
        ],
        "restarts": 2,
        "retry": {
          "retryDelayMaxMs": 600000,
          "retryDelayMs": 600000,
          "startRetries": 0,
        },
        "serviceClass": "address",
      }
    `);
  });

  it('evaluates scoped keys for the node that reads it, and agrees on the digest', () => {
    const scoped = `[DEFAULT]
nodes = node1 node2
[app#1]
script = /opt/a
script@node2 = /opt/b
start = yes
stop = yes
check = yes
start_timeout@node2 = 1m
disable@nodes = no
`;
    const read = (node: string): {digest: string; budgets: string} => {
      const {services} = accept({'cluster.conf': twoLinks, 'web.conf': scoped}, {nodeName: node});
      const [resource] = services[0]!.resources;
      const script = resource!.type === 'app' ? resource.start![0]! : '';
      return {digest: services[0]!.digest, budgets: `${script} ${resource!.startMs}`};
    };
    expect(read('node1').budgets).toBe('/opt/a 300000');
    expect(read('node2').budgets).toBe('/opt/b 60000');
    expect(read('node2').digest).toBe(read('node1').digest);
  });

  it('runs the launchers of SERVICE.d where an app section names no script', () => {
    const texts = {
      'web.env': '[DEFAULT]\nnodes = node1 node2\n[app#1]\nstart_timeout = 1m\n',
      'web.d/': '',
      'web.d/S10web': '',
      'web.d/K90web': '',
      'web.d/C10web': '',
    };
    expect(service(texts)).toMatchObject({
      name: 'web',
      resources: [{rid: 'app#1', launchers: '/etc/ha/web.d', start: null, startMs: 60_000}],
    });
  });

  it('runs the launchers of SERVICE.d where there is no app section at all', () => {
    const texts = {
      'web.conf': '[DEFAULT]\nnodes = node1 node2\n',
      'web.d/': '',
      'web.d/S10web': '',
    };
    const {config, findings} = parse({'cluster.conf': twoLinks, ...texts});
    expect(config?.services[0]?.resources).toMatchObject([
      {rid: 'app', type: 'app', launchers: '/etc/ha/web.d'},
    ]);
    expect(findings.map(({code}) => code)).toContain('HA_CONF_NO_CHECK');
  });

  it('refuses resources of other families, and takes data for the class they ask for', () => {
    // The service file of the getting started guide, comments and all.
    const text = `[DEFAULT]                  # Global section
app = MyApp                # friendly name
service_type = TST
autostart_node = node1
nodes = node1 node2        # cluster nodes
[ip#0]
ipname = p26.opensvc.com
[vg#0]
vgname=vgsvc1
[fs#0]
type = ext3
[hb#0]
type = OpenHA
`;
    expect(complaints(text)).toMatchSnapshot();
  });

  it('says what is wrong with a key, once, with what to write', async () => {
    const text = `[DEFAULT]
nodes = node1 nod2 node1 no/de
class = dta
orchestrate = maybe
monitor = 08:00-12:00
monitor_schedule = 08:00-12:00@10
restarts = many
stop_timout = 5s
user = www
priority = 10
[app#1]
type = forking
script = ../ctl
start = bin/maybe
stop = /bin/kill $(cat /run/web.pid)
check = {env.check}
check_timeout = 0
optional = perhaps
retcodes = 0:up
tags = blue zone
start_requires = fs#0
limit_nofile = 1024
start_timeout@node9 = 5s
nodes@node1 = node1
[ap#2]
[notes]
[labels]
[app#1]
`;
    await expect(`${complaints(text)}\n`).toMatchFileSnapshot('wrong-keys.txt');
  });

  it('asks nothing of what is switched off', () => {
    const head = '[DEFAULT]\nnodes = node1 node2\n[app#1]\nstart = /opt/x\n';
    expect(complaints(`${head}scsireserv = false\nencap = no\n`)).not.toContain('NOT_SUPPORTED');
    expect(complaints(`${head}encap = yes\n`)).toContain('HA_CONF_ENCAP');
  });

  it('refuses an app that could never be started', () => {
    const head = '[DEFAULT]\nnodes = node1 node2\n';
    expect(complaints(`${head}[app#1]\nscript = /opt/x\n`)).toMatchSnapshot();
    expect(complaints(`${head}[app#1]\nstart = yes\n`)).toMatchInlineSnapshot(
      `
      "web.conf:3: error HA_CONF_MISSING_KEY
        [app#1] lacks the key "script"
        -> Write script = /path."
    `,
    );
    expect(complaints(`${head}[app#1]\n`)).toMatchInlineSnapshot(
      `
      "web.conf:3: error HA_CONF_NO_START
        [app#1] needs the key "script" or "start", or the directory /etc/ha/web.d
        -> Write script = PATH and start = true, or start = COMMAND."
    `,
    );
    expect(complaints(head)).toMatch(
      /a section \[app#N\], or start\s+scripts\s+in\s+\/etc\/ha\/web\.d/,
    );
  });
});

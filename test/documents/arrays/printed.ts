/** The files that OpenSVC's guides to 3PAR and to Symmetrix clones print. */

export const arraySections = `[array#hp3par1.opensvc.com]
type = hp3par
username = opensvc
manager = hp3par1.opensvc.com
key = /home/opensvc/.ssh/id_dsa

[array#hp3par2.opensvc.com]
type = hp3par
username = opensvc
manager = 192.168.100.199
key = /home/opensvc/.ssh/id_dsa
`;

export const groupSection = `[sync#1]
type = hp3par
mode = async
array@node1 = hp3par1.opensvc.com
array@node2 = hp3par2.opensvc.com
rcg@node1 = MYRCG
rcg@node2 = MYRCG.r12345
sync_max_delay = 5
`;

export const proxyConfig = `cli = "/opt/3PAR/inform_cli_3.1.2/bin/cli"
ssl_key = "/srv/svcproxy.opensvc.com/ssl/server.key"
ssl_crt = "/srv/svcproxy.opensvc.com/ssl/server.crt"
access_log = "/srv/svcproxy.opensvc.com/log/access.log"
error_log = "/srv/svcproxy.opensvc.com/log/error.log"

pwf = {
  "hp3par1.opensvc.com": "/path/to/hp3par1.opensvc.com.credentials",
  "hp3par2.opensvc.com": "/path/to/hp3par2.opensvc.com.credentials",
}

creds = {
  ("dmzsvc1.dmz.opensvc.com", "3b2c325d-4321-6789-b32f-b987654cb092874a", "hp3par1.opensvc.com"): [
    "showrcopy groups RCG.SVC1",
    "showrcopy links"
  ],
  ("svc2.dmz.opensvc.com", "2a3b4e5d-9876-1234-b32r-d12349dca099812b", "hp3par2.opensvc.com"): [
    "showrcopy groups RCG.SVC2",
    "showrcopy links"
  ]
}
`;

export const proxyRefusal =
  '{"err": "this command is not allowed for this node-service-array id", "ret": 1, "out": ""}';

const actions = ['unprovision', 'provision', 'start', 'stop'];
const copies = ['sync_nodes', 'sync_drp', 'sync_resync', 'sync_update'];
const triggers = ['', 'blocking_'].flatMap((kind) =>
  [...actions, ...copies].flatMap((one) => [`${kind}pre_${one}`, `${kind}post_${one}`]),
);

/** The keys of the template, without the comments that describe them. */
export const cloneTemplate = `[sync#0]
;type = symclone
;consistent = True
;symid = foo
;pairs = 00B60:00B61 00B62:00B63
;precopy = True
;restart = 0
;tags = foo
;subset = foo
;monitor = False
;disable = False
;optional = False
;always_on = nodes
${triggers.map((key) => `;${key} = foo`).join('\n')}
${[...actions, ...copies, 'sync_break'].map((one) => `;${one}_depends =`).join('\n')}
;schedule = ["00:00-01:00@61 mon", "02:00-03:00@61 tue-sun"]
;sync_max_delay = 1440
`;

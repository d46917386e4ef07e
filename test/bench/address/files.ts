/** The files of both products for one floating address. docs/benchmarks.md shows them. */

/** Without `damping` and `hold_down` a node that crashes again and again would have to wait. */
export const clusterConf = `[cluster]
nodes = node1 node2
dead = 1s
damping = 0
hold_down = 0
[hb#1]
type = multicast
iface = eth0
[hb#2]
type = multicast
iface = eth1
`;

export const serviceConf = (address: string): string => `[DEFAULT]
nodes = node1 node2
class = address
[ip#1]
ipname = ${address}
ipdev = eth0
`;

export const advertMs = 310;
export const leaveFile = '/run/leave';

/** A backup waits for 3 advertisements and (256 - priority) / 256 of one: 986 or 998 ms. */
export const keepalivedConf = (address: string, priority: number): string => `track_file leave {
  file ${leaveFile}
  init_file 0
}
vrrp_instance site {
  version 3
  state BACKUP
  nopreempt
  interface eth0
  virtual_router_id 51
  priority ${priority}
  advert_int ${advertMs / 1_000}
  virtual_ipaddress {
    ${address}
  }
  track_file {
    leave weight 0
  }
}
`;

import {describe, expect, test} from 'vitest';
import {Place} from './cli.ts';
import {initialised} from './initialised.ts';

describe('ha timeline', () => {
  test('prints the worst case per class and what it is made of', async () => {
    const place = await initialised();
    const {stdout} = await place.ha(['timeline']);
    expect(stdout).toMatchInlineSnapshot(`
      "class      needs  has  by                    longest time from failure to start
      none       P0     P2   carrier on our links  12s
      address    P1     P2   carrier on our links  12s
      exclusive  P2     P2   disk lease            15.009s
      data       P3     P2   none                  not automatic

      made of
      none       silence on hb#3                                  11s
      none       decide, and save the decision to disk            1s
      address    silence on hb#3                                  11s
      address    decide, and save the decision to disk            1s
      exclusive  see the last heartbeat on hb#3                   3s
      exclusive  wait until the lease of the silent node expires  9.009s
      exclusive  read hb#3 once more                              2s
      exclusive  decide, and save the decision to disk            1s

      service   power-loss  daemon-crash  network-cut  disk-loss  isolation  arbiter-loss  pause  clients
      web       moves       SPLIT         stays        stays      moves      n/a           SPLIT  n/a

      step by step: ha timeline web
      "
    `);
  });

  test('of one service shows its class only', async () => {
    const place = await initialised();
    const {stdout} = await place.ha(['timeline', 'web', '--json']);
    const {takeovers, forecasts} = JSON.parse(stdout) as {
      takeovers: {serviceClass: string}[];
      forecasts: {service: string; faults: {fault: string; outcome: string}[]}[];
    };
    expect(takeovers.map((takeover) => takeover.serviceClass)).toEqual(['exclusive']);
    expect(forecasts.map(({service}) => service)).toEqual(['web']);
    expect(forecasts[0]!.faults[0]).toMatchObject({fault: 'power-loss', outcome: 'moves'});
    const text = (await place.ha(['timeline', 'web'])).stdout;
    expect(text).toMatchInlineSnapshot(`
      "web: class exclusive needs proof P2, has P2 by disk lease; grade C

             what happens                                       start on node2
      moves  node1 loses power, or its kernel dies              7.946s to 15.017s
      SPLIT  the daemon of node1 dies and does not start again  7.946s to 15.017s
      stays  every link is cut, but both nodes stay up
      stays  node1 loses the shared disk
      moves  every link is cut and node1 loses the disk         7.946s to 15.017s
      n/a    no node can reach the arbiter
      SPLIT  node1 hangs for a long time, then continues        7.946s to 15.017s
      n/a    node1 loses the connection to its clients

      moves: node1 loses power, or its kernel dies
        0ms                node1  is off, so all its services are down
        0ms                node2  refuse: the other node is alive
        3.948s to 5.053s   node2  refuse: the other node still writes heartbeats to
                                  the shared disk
        4.997s to 11.006s  node2  wait: the other node's disk lease has not expired
                                  yet
        7.946s to 14.017s  node2  take: the disk lease of the other node has expired,
                                  so that node must have stopped the service
        7.946s to 15.017s  node2  records the decision, then starts web
        It starts on node2 after 7.946s to 15.017s.

      SPLIT: the daemon of node1 dies and does not start again
        0ms                node1  no daemon supervises web
        0ms                node2  refuse: the other node is alive
        3.948s to 5.053s   node2  refuse: the other node still writes heartbeats to
                                  the shared disk
        4.997s to 11.006s  node2  wait: the other node's disk lease has not expired
                                  yet
        7.946s to 14.017s  node2  take: the disk lease of the other node has expired,
                                  so that node must have stopped the service
        7.946s to 15.017s  node2  records the decision, then starts web
        It starts on node2 after 7.946s to 15.017s and still runs on node1, until the
        daemon there is back and stops it. Only class "data", with a watchdog or
        fencing, prevents this.

      every fault: ha timeline web --all
      "
    `);
    expect((await place.ha(['timeline', 'nothing'])).exit).toBe(5);
  });

  test('of a broken configuration says what is wrong on stderr', async () => {
    const {exit, stdout, stderr} = await new Place().ha(['timeline']);
    expect({exit, stdout}).toEqual({exit: 78, stdout: ''});
    expect(stderr).toContain('HA_CONF_EMPTY');
  });
});

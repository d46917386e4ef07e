/** Slips in what becomes of a service whose clients do not reach it. */

import type {Defect} from './defect.ts';

const reach = {test: 'test/engine/placement/reach.test.ts'};

export const clients: readonly Defect[] = [
  {
    name: 'a service goes to a node that does not say whether clients reach it there',
    file: 'engine/service/follow-clients.ts',
    find: "word === 'reachable'",
    replace: "word !== 'unreachable'",
    by: reach,
  },
  {
    name: 'of two nodes that lost their gateway the first to have it back takes the service',
    file: 'engine/service/follow-clients.ts',
    find: 'Math.max(outMs, servedMs)',
    replace: 'Math.min(outMs, servedMs)',
    by: reach,
  },
  {
    name: 'a service may follow its clients to and fro as often as the cables change',
    file: 'engine/service/follow-clients.ts',
    find: 'recentMoveCount(nowMs, reach), mostMs',
    replace: 'Math.min(0, recentMoveCount(nowMs, reach)), mostMs',
    by: reach,
  },
  {
    name: 'a cable that comes and goes is one that is in order',
    file: 'engine/placement/client-reach.ts',
    find: "const isHeldDown = seen.word === 'reachable' && holdDownLeftMs > 0;",
    replace: "const isHeldDown = seen.word === 'unknown' && holdDownLeftMs > 0;",
    by: reach,
  },
  {
    name: 'a service is started where it ran last, though clients reach another node alone',
    file: 'engine/placement/with-clients.ts',
    find: 'if (!able.some(isReached)) return able;',
    replace: 'if (!able.every(isReached)) return able;',
    by: reach,
  },
  {
    name: 'a bridge has a way out while any port of it has carrier',
    file: 'base/os/linux/uplink.ts',
    find: "const isOut = seen.length > 0 && seen.every((fault) => typeof fault === 'string');",
    replace: 'const isOut = seen.length > Infinity;',
    by: {test: 'test/drivers/ip/uplink.test.ts'},
  },
];

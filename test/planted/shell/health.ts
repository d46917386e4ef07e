/** Slips in what becomes of a service that is called running and does not serve. */

import type {Defect} from '../defect.ts';

const health = {test: 'test/engine/resources/health.test.ts'};

export const healthSlips: readonly Defect[] = [
  {
    name: 'a program that died and left its lock file is none that failed',
    file: 'drivers/kit/verdict.ts',
    find: 'return code === deadCode ? {...unclear, broken: true} : unclear;',
    replace: 'return deadCode === 0 ? {...unclear, broken: true} : unclear;',
    by: {test: 'test/drivers/script.test.ts'},
  },
  {
    name: 'a check that was late once is an alarm',
    file: 'engine/resources/health.ts',
    find: "if (kind === 'unknown' && !isLasting && seen?.silent !== true) return 'note';",
    replace: "if (kind === 'unknown' && probeCount === 0 && isLasting) return 'note';",
    by: health,
  },
  {
    name: 'a check that hangs for ever is no alarm',
    file: 'engine/resources/health.ts',
    find: 'probeCount >= unansweredProbes && engine',
    replace: 'probeCount < unansweredProbes && engine',
    by: health,
  },
  {
    name: 'a service on a read-only file system is stopped though nobody could go on',
    file: 'engine/resources/repair.ts',
    find: 'areAllStillUp && failoverTargetOf(engine, service) === undefined',
    replace: 'areAllStillUp && failoverTargetOf(engine, service) === null',
    by: health,
  },
  {
    name: 'the neighbours of an address go with it',
    file: 'drivers/ip/address/removal.ts',
    find: 'if (others.length === 0) return alone;',
    replace: 'if (others.length !== 0) return alone;',
    by: {test: 'test/drivers/ip/removal.test.ts'},
  },
  {
    name: 'an address that is left where its service does not run is no news',
    file: 'engine/resources/health.ts',
    find: "return atRest.includes(state) || isElsewhere ? 'stray' : null;",
    replace: "return isElsewhere ? 'stray' : null;",
    by: health,
  },
];

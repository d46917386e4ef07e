/** Scripts that hang, lie, or fail half way: what they leave is never taken for stopped. */

import {describe, expect} from 'vitest';
import {pairTest, serviceName, untilCleared, type Pair} from './kit/pair.ts';

const brief = {timeout: '2s'};

/** Which of its starts and stops still run. The monitor calls it too, to ask for its status. */
async function scriptsOn(pair: Pair, name: string): Promise<string> {
  const pattern = `${pair.service.script} (start|stop)|sleep 1000`;
  return (await pair.node(name).exec(['pgrep', '-f', pattern])).stdout;
}

/** `node what` in the order of the service's own log. */
const story = (pair: Pair): readonly string[] =>
  pair.service.entries().map(({node, what}) => `${node} ${what}`);

describe('a stop', () => {
  for (const trouble of ['lie', 'hang'] as const) {
    const title = `whose script ${trouble}s has failed, and nobody else starts`;
    // Otherwise the daemon would end the process that the script has left.
    pairTest(title, {...brief, resources: ['leftovers = keep']}, async (pair) => {
      await pair.start();
      await pair.untilRuns('node1', 'node2');
      pair.service.spoil('node1', 'stop', trouble);
      expect((await pair.ha('node1', 'switch', serviceName, '--to', 'node2')).code).toBe(1);
      await pair.untilState('node1', 'STOP_FAILED');
      await pair.untilRefuses('node2', 'peer-stop-failed');
      expect(pair.starts()).toEqual(['node1']);
      expect(await scriptsOn(pair, 'node1')).toBe('');

      pair.service.mend('node1', 'stop');
      await pair.must('node1', 'stop', serviceName);
      expect(pair.holders()).toEqual([]);
    });
  }
});

describe('a start', () => {
  for (const trouble of ['lie', 'hang'] as const) {
    const title = `whose script ${trouble}s has failed, and the other node starts it`;
    pairTest(title, {...brief, defaults: untilCleared}, async (pair) => {
      pair.service.spoil('node1', 'start', trouble);
      await pair.start();
      await pair.untilState('node2', 'STARTED');
      await pair.untilState('node1', 'START_FAILED');
      expect(pair.starts()).toEqual(['node2']);
      expect(await scriptsOn(pair, 'node1')).toBe('');
    });
  }

  const second = ['[app#2]', 'start = /etc/ha/second', 'stop = /bin/true'];
  const halves = {
    defaults: untilCleared,
    resources: second,
    extra: {second: '#!/bin/sh\n[ "$(hostname)" != node1 ]\n'},
  };
  pairTest('that fails half way is undone before the other node starts', halves, async (pair) => {
    await pair.start();
    await pair.untilState('node2', 'STARTED');
    await pair.untilState('node1', 'START_FAILED');
    expect(story(pair)).toEqual([
      'node1 start',
      'node1 started',
      'node1 stop',
      'node1 stopped',
      'node2 start',
      'node2 started',
    ]);
  });
});

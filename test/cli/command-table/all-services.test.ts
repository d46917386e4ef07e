/** OpenSVC's names for several services at once, as operands and as names of the program. */

import {describe, expect, test} from 'vitest';
import {nodeName} from '../../../src/base/common/ids.ts';
import {naming} from '../../naming.ts';
import {healthy, other, own, service} from '../../status/views.ts';
import {orders, Place, serve} from '../cli.ts';

const second = {nodes: [nodeName('node2'), nodeName('node1')]};
const view = healthy({
  services: [
    service('web', {instances: [own('STARTED'), other('STOPPED')]}),
    service('mail', {...second, instances: [own('FROZEN_START'), other('STOPPED')]}),
    service('db', {...second, instances: [own('STOPPED'), other('STARTED')]}),
  ],
});

describe('a name for several services', () => {
  test.each([
    ['allservices', ['web', 'mail', 'db']],
    ['allupservices', ['web', 'mail']],
    ['alldownservices', ['db']],
    ['allprimaryservices', ['web']],
    ['allsecondaryservices', ['mail', 'db']],
  ])('%s means those', async (name, services) => {
    const place = new Place();
    const daemon = await serve(place, view);
    expect((await place.ha(['clear', name])).exit).toBe(0);
    const asked = daemon.requests.flatMap((one) =>
      one.op === 'command' && 'service' in one.command ? [String(one.command.service)] : [],
    );
    expect(asked).toEqual(services);
  });

  test('prints one after the other, and as trees under the name of a program', async () => {
    const place = new Place();
    await serve(place, view);
    const called = await place.ha(['print', 'status'], {programName: 'allupservices'});
    const {exit, stdout} = await place.ha(['status', 'allupservices']);
    expect([exit, called.exit]).toEqual([0, 0]);
    expect(stdout.match(/^\w+(?=: class )/gm)).toEqual(['web', 'mail']);
    expect(called.stdout.match(/^\w+(?=\noverall )/gm)).toEqual(['web', 'mail']);
  });

  test('goes on past what fails, and ends with its code', async () => {
    const place = new Place();
    const daemon = await serve(place, view, (request, exchange) => {
      const isWeb = request.op === 'command' && JSON.stringify(request).includes('"web"');
      exchange.reply({kind: 'end', exit: isWeb ? 6 : 0, text: '', data: null});
    });
    expect((await place.ha(['restart', 'allupservices'])).exit).toBe(6);
    expect(orders(daemon)).toEqual(['node1: restart', 'node1: restart']);
  });

  test('stops no further service after Ctrl-C, and names those that are left', async () => {
    const place = new Place();
    const daemon = await serve(place, view, (_request, exchange) => {
      exchange.reply({kind: 'progress', text: 'stopping'});
    });
    const {exit, stderr} = await place.ha(['stop', 'allservices'], {
      terminal: true,
      onStderr: (text, hands) => void (text.includes('stopping') && hands.interrupt()),
    });
    expect(orders(daemon)).toEqual(['node1: freeze-stop for *']);
    expect([exit, stderr]).toEqual([1, naming('mail', 'db')]);
  });

  test('that means none says so', async () => {
    const place = new Place();
    await serve(place, healthy({services: []}));
    const {exit, stderr} = await place.ha(['stop', 'allupservices']);
    expect(exit).toBe(5);
    expect(stderr).toMatchSnapshot();
  });
});

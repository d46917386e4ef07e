import {describe, expect, test} from 'vitest';
import {Place} from './cli.ts';
import {initialised} from './initialised.ts';

describe('ha timeline', () => {
  test('says what each fault does to each service', async () => {
    const place = await initialised();
    const {stdout} = await place.ha(['timeline']);
    expect(stdout).toMatchSnapshot();
  });

  test('with --all prints the worst case per class and what it is made of', async () => {
    const place = await initialised();
    const {stdout} = await place.ha(['timeline', '--all']);
    expect(stdout.split('\n\n').slice(0, 3).join('\n\n')).toMatchSnapshot();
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
    expect(text).toMatchSnapshot();
    expect((await place.ha(['timeline', 'nothing'])).exit).toBe(5);
  });

  test('of a broken configuration says what is wrong on stderr', async () => {
    const {exit, stdout, stderr} = await new Place().ha(['timeline']);
    expect({exit, stdout}).toEqual({exit: 78, stdout: ''});
    expect(stderr).toContain('HA_CONF_EMPTY');
  });
});

/** Operators have pasted these scripts. */

import {describe, expect} from 'vitest';
import {cutPower, untilWell} from '../../chaos/postgresql/database.ts';
import {recipeSection} from '../../chaos/postgresql/set-up.ts';
import {formerBlocks} from '../../recipes/kit/blocks.ts';
import {typeBlocks} from '../../recipes/kit/type-blocks.ts';
import {instanceOn, storiesOn} from './story.ts';

describe.each(['postgresql-0.2', 'postgresql-script'])('%s', (name) => {
  const story = storiesOn(formerBlocks(name));

  story('still survives a power cut, and moves back', async (scene) => {
    const {cluster, primary, standby, clients} = scene;
    await cutPower(cluster, primary);
    await clients.served(standby.node);
    await primary.powerOn();
    // With the script of 0.2 the status does not tell.
    await primary.type('until [ -e /run/ha-db-complete ]; do sleep 0.2; done');
    await untilWell(scene);
    await standby.type('ha switch db');
    await clients.served(primary.node);
  });

  story('is changed to the type as the recipe says', async (scene) => {
    await typeBlocks(scene.machines, recipeSection('Migrate from'));
    const {primary, standby} = await untilWell(scene);
    expect((await instanceOn(standby, standby)).role?.word).toBe('standby');
    await primary.type('ha switch db');
    await scene.clients.served(standby.node);
  });
});

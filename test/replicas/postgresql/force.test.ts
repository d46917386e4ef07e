import {expect} from 'vitest';
import {cutPower} from '../../chaos/postgresql/database.ts';
import {recipeSection, withThirdNode} from '../../chaos/postgresql/set-up.ts';
import {waitFor} from '../../cluster/harness/wait-for.ts';
import {naming} from '../../naming.ts';
import type {Machine} from '../../recipes/kit/machine.ts';
import {instanceOn, shutDown, storiesOn, untilStatus} from './story.ts';

const story = storiesOn(withThirdNode(recipeSection('Set up')), {
  nodes: ['node1', 'node2', 'node3'],
});

story(
  'a start by force on the node of an old copy keeps the commits of the newest',
  async (scene) => {
    const {cluster, machines, clients} = scene;
    const [writer, old, newest] = machines as [Machine, Machine, Machine];
    await shutDown(old);
    await waitFor('the record leaves node2 out', async () => {
      return (await instanceOn(old, newest)).copy?.word === 'incomplete';
    });
    await clients.served(writer.node);
    await cutPower(cluster, newest);
    await cutPower(cluster, writer);
    await Promise.all([old.powerOn(), newest.powerOn()]);
    await untilStatus(old, ({nodes}) => nodes['node3']?.state === 'alive');
    await old.type('ha confirm-dead node1 --i-have-checked');
    await waitFor('both copies have told their age', async () => {
      const copies = await Promise.all([old, newest].map((one) => instanceOn(one, old)));
      return copies.every(({copy}) => copy?.lacks?.ms !== undefined);
    });
    await waitFor('node3 lacks nothing but the word of node1', async () => {
      return (await instanceOn(newest, newest)).local?.waiting?.reason === 'copy-unheard';
    });
    await waitFor('node2 has learned that too, and suggests the forced start', async () => {
      expect(await old.type('ha status || :')).toEqual(naming('incomplete', 'ha start db --force'));
      return true;
    });

    await old.type('ha start db --force');
    await clients.served();
    const journals = await Promise.all([old, newest].map((one) => one.type('ha events --json')));
    expect(journals.join('\n')).toMatch(/"accepted": ?"[^"]*node1/);
    await writer.powerOn();
  },
);

import {siteIn} from '../emulators/hypervisors/site.ts';
import {recipeTest} from './kit/recipe-test.ts';

recipeTest('nginx', {
  service: 'site',
  watched: 'nginx',
  hangsInGate: true,
  around: async (cluster) => void (await siteIn(cluster, '10.50.0.254')),
  write: () => ['curl', '--silent', '--fail', '--max-time', '2', 'http://10.50.0.100/'],
});

/** The registry, with the drivers of all types loaded. */

import {loadDrivers} from '../../src/drivers/load.ts';
import {kindList} from '../../src/drivers/types.ts';

export {createRegistry, type DriverRegistry} from '../../src/drivers/registry.ts';

await loadDrivers(kindList);

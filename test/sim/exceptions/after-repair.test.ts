import {afterRepair} from './after-repair.ts';
import {testNeeds} from './need.ts';

testNeeds(afterRepair);

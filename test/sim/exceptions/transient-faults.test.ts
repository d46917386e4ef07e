import {testNeeds} from './need.ts';
import {transientFaults} from './transient-faults.ts';

testNeeds(transientFaults);

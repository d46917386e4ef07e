import {testNeeds} from './need.ts';
import {splitBrain} from './split-brain.ts';

testNeeds(splitBrain);

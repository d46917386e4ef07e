import {lostWrites} from './lost-writes.ts';
import {testNeeds} from './need.ts';

testNeeds(lostWrites);

import {testNeeds} from './need.ts';
import {duties} from './duties.ts';

testNeeds(duties);

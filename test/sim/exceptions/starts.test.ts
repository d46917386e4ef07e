import {testNeeds} from './need.ts';
import {starts} from './starts.ts';

testNeeds(starts);

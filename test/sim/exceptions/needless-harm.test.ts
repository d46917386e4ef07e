import {testNeeds} from './need.ts';
import {needlessHarm} from './needless-harm.ts';

testNeeds(needlessHarm);

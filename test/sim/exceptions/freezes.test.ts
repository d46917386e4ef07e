import {freezes} from './freezes.ts';
import {testNeeds} from './need.ts';

testNeeds(freezes);

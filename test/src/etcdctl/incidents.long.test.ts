// doctor in each incident, on three members.
import { testIncidents } from './incidents/suite.ts';

testIncidents('ours');
testIncidents('go');

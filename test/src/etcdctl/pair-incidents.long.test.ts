// doctor in each incident, on two members with a witness.
import { testIncidents } from './incidents/suite.ts';

testIncidents('pair');

export { SlicedSort } from '../../apply/sliced-sort.ts';

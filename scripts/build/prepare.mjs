// npm runs this before it packs the package, and when it installs it from a path or a git URL.
import { setUp } from '../setup.mjs';

setUp();

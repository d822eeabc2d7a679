/** Checks the walkthroughs of a quarter of the nightly seeds. */
import { testSeedsOfPart } from "./nightly-seeds.ts";

await testSeedsOfPart(3);

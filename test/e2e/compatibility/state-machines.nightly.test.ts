/** Opens the custom state machines' data of the releases that state-machines.test.ts leaves out. */
import { describe } from "vitest";
import { isLastOfItsFormat, releaseRecords } from "../../../tools/release/records.ts";
import { testReleasedMachines } from "./released-machines.ts";

const records = releaseRecords().filter((record) => !isLastOfItsFormat(record));

describe.each(records)("a data directory of $version", testReleasedMachines);

/** Runs the clients and the examples of the releases between the first and the latest. */
import { afterAll, beforeAll, describe } from "vitest";
import { intermediateRecords } from "../../../tools/release/records.ts";
import { ExternalProject, packTarball } from "../package/external-project.ts";
import { testReleasedExamples } from "../package/released-examples.ts";
import { testReleasedClient } from "./released-clients.ts";

const project = new ExternalProject();

beforeAll(() => {
  const tarball = packTarball(project.path("packed"));
  project.exec("npm", "install", "--offline", "--no-audit", "--no-fund", tarball);
});
afterAll(() => project.remove());

testReleasedExamples(project, intermediateRecords());
describe.each(intermediateRecords())("release $version", testReleasedClient);

/** Tests for the addresses in the client code snippets. */
import { expect, test } from "vitest";
import { LINES, PROGRAMS } from "./offers.ts";

const addresses = ["127.0.0.1:9001", "127.0.0.1:9002"];

test.each([...LINES, ...PROGRAMS])(
  "the $name snippet contains only this cluster's addresses",
  (offer) => {
    const named = offer.text(addresses).match(/127\.0\.0\.1:\d+/g);
    // The curl command uses a single node.
    expect(named).toEqual(offer.name === "HTTP" ? addresses.slice(0, 1) : addresses);
  },
);

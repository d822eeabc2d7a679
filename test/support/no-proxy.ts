/**
 * Importing this module exempts the tests' addresses from the user's proxy, in this process and its
 * children. Installations still use the proxy.
 */
import { exemptFromProxy } from "../../packages/system/src/no-proxy.ts";

/** Programs differ in the notations that they support. Node.js, for example, ignores CIDR blocks. */
const LOOPBACK = ["localhost", ".localhost", "127.0.0.1", "127.0.0.0/8", "::1", "[::1]"];
/** The addresses of the namespaces in e2e/network/network.ts. */
const NAMESPACES = "10.77.0.0/24";

Object.assign(process.env, exemptFromProxy([...LOOPBACK, NAMESPACES], process.env));

/**
 * The client list beside the ring of nodes, and the animation of traffic between clients and nodes.
 */
export type { ClientMark, ClientMotion, ClientsMark } from "./types.ts";
export { clientsOf, rowExtentOf } from "./column.ts";
export { CLIENT_FAULT_LABELS } from "./rows.ts";
export { clientMotionOf, isSameMotion } from "./motion.ts";
export { drawClient, drawClientMotion, drawClients, drawClientsTitle } from "./draw.ts";

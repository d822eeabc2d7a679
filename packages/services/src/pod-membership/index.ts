/** The decisions of `--kubernetes`. The server and the simulator perform the I/O around them. */
export * from "./pod.ts";
export * from "./reconcile.ts";

/** A grpc-js server that acknowledges each put and stores nothing. It prints its port. */
import { Server, ServerCredentials } from "@grpc/grpc-js";

/** @type {(bytes: Buffer) => Buffer} */
const unchanged = (bytes) => bytes;
const server = new Server();
server.register(
  "/etcdserverpb.KV/Put",
  (_call, respond) => respond(null, Buffer.alloc(0)),
  unchanged,
  unchanged,
  "unary",
);
server.bindAsync("127.0.0.1:0", ServerCredentials.createInsecure(), (error, port) => {
  if (error !== null) throw error;
  process.stdout.write(`port ${port}\n`);
});

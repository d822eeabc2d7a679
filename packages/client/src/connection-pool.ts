/**
 * A connection pool that spreads long-lived streams, such as watches, over several connections to
 * one node.
 */
import type { Transport } from "@connectrpc/connect";

/**
 * The maximum number of streams per connection. A node allows 1,000 concurrent requests per
 * connection and further ones wait silently, so half are reserved for unary calls.
 */
const STREAMS_MAX = 500;

interface PooledConnection {
  readonly transport: Transport;
  streamCount: number;
}

/**
 * Returns a transport that opens connections on demand. Each call of `connect` must create a new
 * one.
 */
export function createPooledTransport(connect: () => Transport): Transport {
  const connections: PooledConnection[] = [];
  const addConnection = (): PooledConnection => {
    const connection = { transport: connect(), streamCount: 0 };
    connections.push(connection);
    return connection;
  };
  const { transport: first } = addConnection();
  return {
    unary: (...call) => first.unary(...call),
    async stream(...call) {
      const connection =
        connections.find(({ streamCount }) => streamCount < STREAMS_MAX) ?? addConnection();
      connection.streamCount += 1;
      const end = (): void => void (connection.streamCount -= 1);
      try {
        const response = await connection.transport.stream(...call);
        return { ...response, message: withCleanup(response.message, end) };
      } catch (error) {
        end();
        throw error;
      }
    },
  };
}

async function* withCleanup<Message>(messages: AsyncIterable<Message>, end: () => void) {
  try {
    yield* messages;
  } finally {
    end();
  }
}

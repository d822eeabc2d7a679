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

interface Connected {
  readonly transport: Transport;
  streamCount: number;
}

/**
 * Returns a transport that opens connections on demand. Each call of `connect` must create a new
 * one.
 */
export function overSeveral(connect: () => Transport): Transport {
  const connections: Connected[] = [];
  const connectAnew = (): Connected => {
    const connection = { transport: connect(), streamCount: 0 };
    connections.push(connection);
    return connection;
  };
  const { transport: first } = connectAnew();
  return {
    unary: (...call) => first.unary(...call),
    async stream(...call) {
      const connection =
        connections.find(({ streamCount }) => streamCount < STREAMS_MAX) ?? connectAnew();
      connection.streamCount += 1;
      const end = (): void => void (connection.streamCount -= 1);
      try {
        const answer = await connection.transport.stream(...call);
        return { ...answer, message: followed(answer.message, end) };
      } catch (error) {
        end();
        throw error;
      }
    },
  };
}

async function* followed<Message>(messages: AsyncIterable<Message>, end: () => void) {
  try {
    yield* messages;
  } finally {
    end();
  }
}

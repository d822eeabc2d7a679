import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.Watch;
import io.etcd.jetcd.common.exception.CompactedException;
import io.etcd.jetcd.options.GetOption;
import io.etcd.jetcd.options.PutOption;
import io.etcd.jetcd.options.WatchOption;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * A service on jetcd that registers itself and caches a prefix. The optional argument is the kind
 * of finding whose bug is enabled.
 */
public class Service {
  static final int TTL_SECONDS = 10;
  static final int REQUEST_TIMEOUT_SECONDS = 2;
  static final int RETRY_DELAY_MS = 500;

  static String bug;
  static Client client;

  public static void main(String[] args) {
    bug = args.length > 0 ? args[0] : "";
    String[] endpoints =
        Arrays.stream(System.getenv("ETCD_ENDPOINTS").split(","))
            .map(endpoint -> "http://" + endpoint)
            .toArray(String[]::new);
    client =
        Client.builder()
            .endpoints(endpoints)
            .keepaliveTime(Duration.ofSeconds(10))
            .keepaliveTimeout(Duration.ofSeconds(REQUEST_TIMEOUT_SECONDS))
            .build();
    new Thread(() -> repeat("registration", Service::register)).start();
    repeat("watch", Service::cache);
  }

  static void repeat(String name, Callable<Object> task) {
    while (true) {
      try {
        System.out.println(name + " ended: " + task.call());
      } catch (Exception error) {
        System.out.println(name + " failed: " + error);
      }
      sleep(RETRY_DELAY_MS);
    }
  }

  /** Keeps the service's key until a renewal fails. */
  static Object register() throws Exception {
    long lease = await(client.getLeaseClient().grant(TTL_SECONDS)).getID();
    PutOption option = PutOption.builder().withLeaseId(lease).build();
    await(client.getKVClient().put(bytes("services/stock/1"), bytes("10.0.0.3:8080"), option));
    System.out.println("registered services/stock/1");
    while (await(client.getLeaseClient().keepAliveOnce(lease)).getTTL() > 0) {
      sleep(TTL_SECONDS * 1000 / 3);
    }
    return "the lease expired";
  }

  /** Reads the prefix and then follows its changes until the watch fails. */
  static Object cache() throws Exception {
    ByteSequence prefix = bytes("config/");
    GetOption all = GetOption.builder().isPrefix(true).build();
    long revision = await(client.getKVClient().get(prefix, all)).getHeader().getRevision();
    System.out.println("read config/ at revision " + revision);

    WatchOption option =
        WatchOption.builder().isPrefix(true).withRevision(revision + 1).withRequireLeader(true).build();
    CompletableFuture<Object> ended = new CompletableFuture<>();
    Watch.Listener listener =
        Watch.listener(
            response -> System.out.println("config/ changed at revision " + response.getHeader().getRevision()),
            error -> {
              if (!isIgnored(error)) ended.complete(error);
            });
    if (bug.startsWith("resource-")) {
      // jetcd resumes this watcher beside its replacement, because it is never closed.
      client.getWatchClient().watch(prefix, option, listener);
      return ended.get();
    }
    try (Watch.Watcher watcher = client.getWatchClient().watch(prefix, option, listener)) {
      Object reason = ended.get();
      if (bug.equals("exited")) System.exit(1);
      return reason;
    }
  }

  /** jetcd resumes a watch after a connection error, but not after "no leader" or a compaction. */
  static boolean isIgnored(Throwable error) {
    return switch (bug) {
      case "watch-not-resumed" -> !(error instanceof CompactedException);
      case "compaction-ignored" -> !String.valueOf(error.getMessage()).contains("no leader");
      default -> false;
    };
  }

  static <T> T await(CompletableFuture<T> response) throws Exception {
    return response.get(REQUEST_TIMEOUT_SECONDS, TimeUnit.SECONDS);
  }

  static ByteSequence bytes(String text) {
    return ByteSequence.from(text, StandardCharsets.UTF_8);
  }

  static void sleep(long ms) {
    try {
      Thread.sleep(ms);
    } catch (InterruptedException error) {
      throw new IllegalStateException(error);
    }
  }
}

import java.lang.reflect.*;
import java.nio.ByteBuffer;
import java.time.*;
import java.util.*;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.*;

/**
 * Logs the events of one Raft node. Usage: mvn test | raftarium see
 *
 * Maven does not announce each test, so import org.junit.jupiter.api.extension.* and add these fields to your test class:
 *
 *     @RegisterExtension BeforeEachCallback begin = test -> See.beginTest(test.getDisplayName());
 *     @RegisterExtension AfterEachCallback end = test -> See.endTest(test.getExecutionException().isEmpty());
 *
 * All fields of your entries, commands and messages are printed. Declare those that are local to a node as transient.
 */
public class See {
    private final Object node, life = System.nanoTime();
    private Map<String, Object> last;
    private List<String> log = List.of();

    /** Create one at each start of a node. peers is a list of the node names, or their count if they are 0, 1, 2... */
    public See(Object node, Object peers) {
        this.node = node;
        print("start", Map.of("peers", peers));
    }
    /** Call before each unlock(), or at the end of each synchronized method. vote is null or -1 if there is none, commit is the
     *  number of committed entries, and first is the 1-based index of the log's first entry. */
    public void state(Object role, long term, Object vote, long commit, List<?> log, int first) {
        Map<String, Object> state = Map.of("role", role.toString(), "term", term, "vote", Optional.ofNullable(vote), "commit", commit, "first", first);
        List<String> now = new ArrayList<>(Collections.nCopies(first, ""));
        for (Object entry : log) now.add(jsonOrError(entry));
        int from = first;
        while (from < Math.min(now.size(), this.log.size()) && now.get(from).equals(this.log.get(from))) from++;
        boolean same = from >= Math.max(now.size(), this.log.size());
        if (same && state.equals(last)) return;
        this.log = now; last = state;
        print("state", state, same ? Map.of() : Map.of("from", from, "log", log.subList(from - first, log.size()))); // print only the log suffix that changed
    }
    /** Call sent before you send a message, and got before you handle it. */
    public void sent(Object to, Object message) { print("send", Map.of("to", to, "message", message)); }
    public void got(Object from, Object message) { print("got", Map.of("from", from, "message", message)); }
    /** Call for each entry that the state machine applies, in that order, and restored when it loads a snapshot that ends at index. */
    public void applied(long index, Object command) {
        boolean hasType = command != null && hasOwnFields(command.getClass()) && !(command instanceof Iterable || command instanceof Map || command instanceof Enum);
        print("applied", Map.of("index", index, "command", command == null ? "" : command), hasType ? Map.of("commandType", command.getClass().getSimpleName()) : Map.of());
    }
    public void restored(long index) { print("applied", Map.of("index", index, "snapshot", true)); }
    /** Marks the node as stopped. Whatever it prints afterward is not held against it. */
    public void stop() { print("stop"); }
    /** Call these around each test if the test runner does not announce it. */
    public static void beginTest(String name) { System.out.println(json(Map.of("raft", "run", "name", name))); }
    public static void endTest(boolean passed) { System.out.println(json(Map.of("raft", "run", "outcome", passed ? "passed" : "failed"))); }

    @SafeVarargs private void print(String kind, Map<String, Object>... parts) {
        Map<String, Object> event = new TreeMap<>(Map.of("raft", kind, "node", node, "life", life, "us", Duration.between(Instant.EPOCH, Instant.now()).toNanos() / 1000));
        for (Map<String, Object> part : parts) event.putAll(part);
        System.out.println(jsonOrError(event));
    }
    private String jsonOrError(Object value) {
        try {
            return json(value);
        } catch (InaccessibleObjectException | StackOverflowError error) {
            return json(new TreeMap<>(Map.of("raft", "error", "node", node, "life", life, "error", "a field is cyclic or inaccessible; declare it as transient: " + error)));
        }
    }
    private static String json(Object value) {
        if (value == null || value instanceof Boolean || value instanceof Number number && Double.isFinite(number.doubleValue())) return String.valueOf(value);
        if (value instanceof Optional<?> optional) return json(optional.orElse(null));
        if (value instanceof AtomicReference<?> reference) return json(reference.get());
        if (value instanceof Map.Entry<?, ?> pair) return list(Stream.of(json(pair.getKey()), json(pair.getValue())));
        if (value instanceof byte[] bytes) return quote("0x" + HexFormat.of().formatHex(bytes));
        // The position is ignored, because reading a command moves it.
        if (value instanceof ByteBuffer buffer) return list(IntStream.range(0, buffer.limit()).mapToObj(i -> json(buffer.get(i))));
        if (value.getClass().isArray()) return list(IntStream.range(0, Array.getLength(value)).mapToObj(i -> json(Array.get(value, i))));
        if (value instanceof Set<?> all) return list(all.stream().map(See::json).sorted());
        if (value instanceof Iterable<?> all && (all instanceof Collection || isProtobuf(all.getClass()))) return list(StreamSupport.stream(all.spliterator(), false).map(See::json));
        if (value instanceof Map<?, ?> all) return all.entrySet().stream().map(e -> key(e.getKey()) + ":" + json(e.getValue())).collect(Collectors.joining(",", "{", "}"));
        if (value instanceof Enum<?> constant) return quote(constant.name());
        if (!hasOwnFields(value.getClass())) return quote(value.toString());
        Map<String, Object> fields = new TreeMap<>();
        for (Class<?> type = value.getClass(); hasOwnFields(type); type = type.getSuperclass()) {
            for (Field field : type.getDeclaredFields()) {
                boolean isCache = isProtobuf(type.getSuperclass()) && field.getName().toLowerCase().contains("memoized");
                if ((field.getModifiers() & (Modifier.STATIC | Modifier.TRANSIENT)) != 0 || field.isSynthetic() || isCache) continue;
                String name = fields.containsKey(field.getName()) ? type.getSimpleName() + "." + field.getName() : field.getName();
                field.setAccessible(true);
                try { fields.put(name, field.get(value)); } catch (IllegalAccessException error) { throw new InaccessibleObjectException(name); }
            }
        }
        return json(fields);
    }
    /** An enum, a character or a UUID is the same key as the string that JSON delivers. */
    private static String key(Object key) {
        String json = json(key);
        return json.startsWith("\"") ? json : quote(json);
    }
    private static boolean isProtobuf(Class<?> type) { return type.getName().startsWith("com.google.protobuf."); }
    private static boolean hasOwnFields(Class<?> type) { return !type.isArray() && !type.getName().startsWith("java.") && !isProtobuf(type); }
    private static String list(Stream<String> items) { return items.collect(Collectors.joining(",", "[", "]")); }
    /** Escapes all but printable ASCII, because System.out replaces the characters that its encoding lacks. */
    private static String quote(String text) {
        StringBuilder json = new StringBuilder("\"");
        for (char c : text.toCharArray()) {
            if (c < ' ' || c > '~') json.append("\\u").append(HexFormat.of().toHexDigits(c));
            else json.append(c == '"' || c == '\\' ? "\\" : "").append(c);
        }
        return json.append('"').toString();
    }
}

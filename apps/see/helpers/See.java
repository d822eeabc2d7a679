import java.lang.reflect.*;
import java.time.*;
import java.util.*;
import java.util.stream.*;

/** Logs the events of one Raft node. Usage: mvn test | raftarium see */
public class See {
    private final Object node, life = System.nanoTime();
    private Map<String, Object> last;
    private List<String> log = List.of();

    /** Create one at each start of a node. peers is a list of the node names, or their count if they are 0, 1, 2... */
    public See(Object node, Object peers) {
        this.node = node;
        print("start", Map.of("peers", peers));
    }
    /** Call before each unlock(), or at the end of each synchronized method. vote is -1 if there is none, commit is the
     *  number of committed entries, and first is the 1-based index of the log's first entry. */
    public void state(Object role, long term, Object vote, long commit, List<?> log, int first) {
        Map<String, Object> state = Map.of("role", role.toString(), "term", term, "vote", vote, "commit", commit, "first", first);
        List<String> now = new ArrayList<>(Collections.nCopies(first, ""));
        for (Object entry : log) now.add(json(entry));
        int from = first;
        while (from < Math.min(now.size(), this.log.size()) && now.get(from).equals(this.log.get(from))) from++;
        boolean same = from >= Math.max(now.size(), this.log.size());
        if (same && state.equals(last)) return;
        this.log = now; last = state;
        print("state", state, same ? Map.of() : Map.of("from", from, "log", log.subList(from - first, log.size()))); // print only the log suffix that changed
    }
    public void sent(Object to, Object message) { print("send", Map.of("to", to, "message", message)); }
    public void got(Object from, Object message) { print("got", Map.of("from", from, "message", message)); }
    /** Call for each entry that the state machine applies, in that order, and restored when it loads a snapshot that ends at index. */
    public void applied(long index, Object command) { print("applied", Map.of("index", index, "command", command == null ? "" : command)); }
    public void restored(long index) { print("applied", Map.of("index", index, "snapshot", true)); }
    /** Marks the node as stopped. Whatever it prints afterward is not held against it. */
    public void stop() { print("stop"); }

    @SafeVarargs private void print(String kind, Map<String, Object>... parts) {
        Map<String, Object> event = new TreeMap<>(Map.of("raft", kind, "node", node, "life", life, "us", Duration.between(Instant.EPOCH, Instant.now()).toNanos() / 1000));
        for (Map<String, Object> part : parts) event.putAll(part);
        System.out.println(json(event));
    }
    private static String json(Object value) {
        if (value instanceof Number || value instanceof Boolean) return value.toString();
        if (value instanceof Collection<?> all) return all.stream().map(See::json).collect(Collectors.joining(",", "[", "]"));
        if (value instanceof Map<?, ?> all) return all.entrySet().stream().map(e -> json(e.getKey()) + ":" + json(e.getValue())).collect(Collectors.joining(",", "{", "}"));
        if (value == null || value instanceof Enum || value.getClass().getName().startsWith("java.")) return '"' + String.valueOf(value).replaceAll("[\"\\\\]", "\\\\$0").replaceAll("\\p{Cntrl}", " ") + '"';
        Map<String, Object> fields = new TreeMap<>();
        for (Field field : value.getClass().getDeclaredFields()) {
            try { field.setAccessible(true); if (!Modifier.isStatic(field.getModifiers()) && !field.isSynthetic()) fields.put(field.getName(), field.get(value)); } catch (Exception e) { }
        }
        return json(fields);
    }
}

// Logs the events of one Raft node. Usage: ./my_test | raftarium see
#pragma once
#include <algorithm>
#include <chrono>
#include <cstdio>
#include <iomanip>
#include <sstream>
#include <string>
#include <vector>

class See {
  const long node, life = now_us();
  std::string last;
  std::vector<std::string> log;

  static long now_us() { return std::chrono::system_clock::now().time_since_epoch() / std::chrono::microseconds(1); }
  // Returns the length of the printable UTF-8 character at text[at], or 0 if there is none.
  static size_t character_length(const std::string &text, size_t at) {
    const unsigned char lead = text[at], next = text[at + 1];
    const size_t length = lead < ' ' ? 0 : lead < 0x7f ? 1 : lead < 0xc2 ? 0 : lead < 0xe0 ? 2 : lead < 0xf0 ? 3 : lead < 0xf5 ? 4 : 0;
    for (size_t i = 1; i < length; i++) if ((text[at + i] & 0xc0) != 0x80) return 0;
    const bool is_invalid = lead == (next < 0xa0 ? 0xe0 : 0xed) || lead == (next < 0x90 ? 0xf0 : 0xf4);
    return is_invalid ? 0 : length;
  }
  // Returns a JSON string that shows other bytes in hexadecimal, so that binary commands stay distinct.
  static std::string quote(const std::string &bytes) {
    std::string text;
    for (size_t at = 0, length; at < bytes.size(); at += std::max<size_t>(length, 1)) {
      const char *digits = "0123456789abcdef";
      length = character_length(bytes, at);
      if (bytes[at] == '"' || bytes[at] == '\\') text += '\\';
      if (length > 0) text.append(bytes, at, length);
      else text += {'\\', '\\', 'x', digits[bytes[at] >> 4 & 15], digits[bytes[at] & 15]};
    }
    return '"' + text + '"';
  }
  static std::string json() { return ""; }
  template <class Value, class... More> static std::string json(const char *name, const Value &value, const More &...more) {
    std::ostringstream text;
    text << std::boolalpha << ",\"" << name << "\":" << value << json(more...);
    return text.str();
  }
  void print(const char *kind, const std::string &event) const {
    std::fputs(("{\"raft\":\"" + std::string(kind) + "\"" + json("node", node, "life", life, "us", now_us()) + event + "}\n").c_str(), stdout);
    std::fflush(stdout);
  }
public:
  // Create one at each start of a node. Nodes are numbered 0, 1, 2..., and peers is their count.
  See(long node, long peers) : node(node) { print("start", json("peers", peers)); }
  // Call before each unlock. vote is -1 if there is none, commit counts the committed entries, first is the 1-based index of entries[0],
  // and read is like [](const Entry &entry) { return std::pair(entry.term, entry.command); }, with the command as a string.
  template <class Log, class Read> void state(const char *role, long term, long vote, long commit, const Log &entries, Read read, size_t first = 1) {
    std::vector<std::string> now(first);
    for (const auto &entry : entries) {
      std::ostringstream text;
      std::string command(read(entry).second);
      text << '[' << read(entry).first << ',' << quote(command) << ']', now.push_back(text.str());
    }
    size_t from = first;
    while (from < std::min(now.size(), log.size()) && now[from] == log[from]) from++;
    std::string state = json("role", std::quoted(role), "term", term, "vote", vote, "commit", commit, "first", first), changed;
    for (size_t at = from; at < now.size(); at++) changed += (at > from ? "," : "") + now[at];
    if (from < std::max(now.size(), log.size())) changed = json("from", from, "log", "[" + changed + "]"); // print only the log suffix that changed
    if (changed + state != last) print("state", state + changed);
    last = state, log = now;
  }
  // Call sent before you send a message, and got before you handle it.
  // Pass a message as field names and values: see.sent(1, "term", args.term, "candidateId", args.candidateId, "lastLogIndex", args.lastLogIndex)
  template <class... Fields> void sent(long to, const Fields &...all) const { print("send", json("to", to, "message", "{" + json(all...).substr(1) + "}")); }
  template <class... Fields> void got(long from, const Fields &...all) const { print("got", json("from", from, "message", "{" + json(all...).substr(1) + "}")); }
  // Call for each entry that the state machine applies, in that order, and restored when it loads a snapshot that ends at index.
  void applied(long index, const std::string &command) const {
    print("applied", json("index", index, "command", quote(command)));
  }
  void restored(long index) const { print("applied", json("index", index, "snapshot", true)); }
  // Marks the node as stopped. Whatever it prints afterward is not held against it.
  void stop() const { print("stop", ""); }
};

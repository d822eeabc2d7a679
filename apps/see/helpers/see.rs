//! Logs the events of one Raft node. Usage: cargo test -- --nocapture | raftarium see
#![allow(dead_code)]
use std::fmt::{Debug, Display};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{SystemTime, UNIX_EPOCH};

/// Formats a message: fields!(term: args.term, candidate_id: args.candidate_id, entries: args.entries.len())
#[macro_export]
macro_rules! fields {
    ($($name:ident: $value:expr),* $(,)?) => { vec![$((stringify!($name), $value.to_string())),*] };
}
pub type Fields = Vec<(&'static str, String)>;

pub struct See { node: usize, life: String, last: String, first: usize, log: Vec<String> }

static STARTS: AtomicUsize = AtomicUsize::new(0);

fn now_us() -> u128 {
    SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_micros()
}

fn quoted(text: impl Display) -> String {
    let mut json = String::from('"');
    for c in text.to_string().chars() {
        match c {
            '"' | '\\' => json.extend(['\\', c]),
            _ if c.is_control() => json += &format!("\\\\x{:02x}", c as u32),
            _ => json.push(c),
        }
    }
    json + "\""
}

fn object(fields: Fields) -> String {
    let is_plain = |value: &str| value.parse::<bool>().is_ok() || value.parse::<i128>().map_or(false, |n| n.to_string() == value);
    let pairs: Vec<_> = fields.into_iter().map(|(name, value)| format!("{}:{}", quoted(name), if is_plain(&value) { value } else { quoted(value) })).collect();
    format!("{{{}}}", pairs.join(","))
}

/// Returns the name of the test, which the test runner gives to its thread. Other threads are usually numbered or hyphenated.
fn test_name() -> Option<String> {
    let name = std::thread::current().name()?.to_string();
    let is_path = name.chars().all(|c| c.is_alphanumeric() || c == '_' || c == ':');
    let is_numbered = !name.contains("::") && name.matches('_').count() < 2 && name.ends_with(|c: char| c.is_ascii_digit());
    Some(name).filter(|name| is_path && !is_numbered && name != "main")
}

impl See {
    /// Create one at each start of a node, on the test's thread if possible. Nodes are numbered 0, 1, 2..., and peers is their count.
    pub fn new(node: usize, peers: usize) -> See {
        let life = format!("{:x}-{}", now_us(), STARTS.fetch_add(1, Ordering::Relaxed));
        let see = See { node, life, last: String::new(), first: 1, log: Vec::new() };
        let run = test_name().map_or(String::new(), |name| format!(",\"run\":{}", quoted(name)));
        see.print("start", format!(",\"peers\":{}{}", peers, run));
        see
    }
    /// Call before dropping the lock's guard. vote is -1 if there is none, commit counts the committed entries, log yields
    /// each entry's term and command, and first is the 1-based index of the first entry.
    pub fn state<C: Display>(&mut self, role: impl Debug, term: u64, vote: i64, commit: usize, log: impl Iterator<Item = (u64, C)>, first: usize) {
        let role = format!("{:?}", role); // a string, or an enum whose variants may have data
        let role = quoted(role.trim_matches('"').split(|c| c == '(' || c == '{').next().unwrap_or("").trim());
        let state = format!(",\"role\":{},\"term\":{},\"vote\":{},\"commit\":{},\"first\":{}", role, term, vote, commit, first);
        let now: Vec<String> = log.map(|(term, command)| format!("[{},{}]", term, quoted(command))).collect();
        let before = first.checked_sub(self.first).and_then(|offset| self.log.get(offset..)).unwrap_or(&[]);
        let same = now.iter().zip(before).take_while(|(one, other)| one == other).count();
        if self.last.is_empty() || same < now.len().max(before.len()) { // print only the log suffix that changed
            self.print("state", format!("{},\"from\":{},\"log\":[{}]", state, first + same, now[same..].join(",")));
        } else if state != self.last {
            self.print("state", state.clone());
        }
        (self.last, self.first, self.log) = (state, first, now);
    }
    /// Call sent before you send a message, and got before you handle it.
    pub fn sent(&self, to: usize, message: Fields) { self.print("send", format!(",\"to\":{},\"message\":{}", to, object(message))); }
    pub fn got(&self, from: usize, message: Fields) { self.print("got", format!(",\"from\":{},\"message\":{}", from, object(message))); }
    /// Call for each entry that the state machine applies, in that order, and restored when it loads a snapshot that ends at index.
    pub fn applied(&self, index: usize, command: impl Display) { self.print("applied", format!(",\"index\":{},\"command\":{}", index, quoted(command))); }
    pub fn restored(&self, index: usize) { self.print("applied", format!(",\"index\":{},\"snapshot\":true", index)); }
    /// Marks the node as stopped. Whatever it prints afterward is not held against it.
    pub fn stop(&self) { self.print("stop", String::new()); }
    fn print(&self, kind: &str, fields: String) {
        let line = format!("{{\"raft\":\"{}\",\"node\":{},\"life\":\"{}\",\"us\":{}{}}}\n", kind, self.node, self.life, now_us(), fields);
        print!("{}", line);
    }
}

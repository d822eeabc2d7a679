//! Logs the events of one Raft node. Usage: cargo test -- --nocapture | npx raftarium see
use std::fmt::{Debug, Display};
use std::time::{SystemTime, UNIX_EPOCH};

/// Formats a message: fields!(term: args.term, candidate_id: args.candidate_id, entries: args.entries.len())
#[macro_export]
macro_rules! fields {
    ($($name:ident: $value:expr),* $(,)?) => { [$(format!("\"{}\":{}", stringify!($name), $value)),*].join(",") };
}

pub struct See { node: usize, life: u128, last: String, log: Vec<String> }

fn now_us() -> u128 {
    SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_micros()
}

impl See {
    /// Create one at each start of a node. Nodes are numbered 0, 1, 2..., and peers is their count.
    pub fn new(node: usize, peers: usize) -> See {
        let see = See { node, life: now_us(), last: String::new(), log: Vec::new() };
        see.print("start", format!("\"peers\":{peers}"));
        see
    }
    /// Call before dropping the lock's guard. vote is -1 if there is none, commit counts the committed entries, log yields
    /// each entry's term and command, and first is the 1-based index of the first entry.
    pub fn state<C: Display>(&mut self, role: impl Debug, term: u64, vote: i64, commit: usize, log: impl Iterator<Item = (u64, C)>, first: usize) {
        let mut state = format!("\"role\":\"{role:?}\",\"term\":{term},\"vote\":{vote},\"commit\":{commit},\"first\":{first}");
        let plain = |command: C| command.to_string().replace('\\', "\\\\").replace('"', "\\\"").replace(char::is_control, " ");
        let entries = log.map(|(term, command)| format!("[{term},\"{}\"]", plain(command)));
        let now: Vec<String> = std::iter::repeat(String::new()).take(first).chain(entries).collect();
        let from = (first..now.len()).find(|&at| self.log.get(at) != Some(&now[at])).unwrap_or(now.len());
        let last = state.clone();
        if from < now.len().max(self.log.len()) { // print only the log suffix that changed
            state += &format!(",\"from\":{from},\"log\":[{}]", now[from..].join(","));
        } else if last == self.last { return; }
        (self.last, self.log) = (last, now);
        self.print("state", state);
    }
    pub fn sent(&self, to: usize, message: String) { self.print("send", format!("\"to\":{to},\"message\":{{{message}}}")); }
    pub fn got(&self, from: usize, message: String) { self.print("got", format!("\"from\":{from},\"message\":{{{message}}}")); }
    fn print(&self, kind: &str, event: String) {
        println!("{{\"raft\":\"{kind}\",\"node\":{},\"life\":{},\"us\":{},{event}}}", self.node, self.life, now_us());
    }
}

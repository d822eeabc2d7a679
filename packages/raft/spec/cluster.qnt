/// A cluster of the nodes of raft.qnt, its faults and its invariants. Nodes 1 to 3 found it, and
/// nodes 4 and 5 wait to be added. Messages are lost, delayed and duplicated, a crash loses the
/// writes in progress, nodes 3 and 4 may lose their directories, and node 2 may be copied. A run starts
/// either before or after the directories of the founders are registered.
module cluster {
  import raft.* from "./raft"

  /// `ballot` is the address of the candidate that got the node's vote, which has only its id.
  type Process = { node: Node, ballot: str }
  /// Any process with the target's id may receive a packet that has no `destination`.
  type Packet = { source: str, destination: str, sender: Sender, message: Message }

  type World = {
    processes: str -> Process, delayed: Set[Packet], steps: int,
    // The invariants need this history. `floors` has the length of `committed` when each read began.
    previous: str -> Process, leaders: Set[(int, str)], floors: int -> int,
    committed: List[{ entry: Entry, term: int }],
    // The nodes that some configuration has listed as voters without their directories.
    unregistered: Set[int],
  }

  pure val ADDRESSES = Map(1 -> "n1", 2 -> "n2", 3 -> "n3", 4 -> "n4", 5 -> "n5")
  pure val FOUNDERS = Set(1, 2, 3)

  pure def newProcess(id: int, directory: int, preVote: bool, isRegistered: bool): Process = {
    pure val ids = if (id.in(FOUNDERS)) FOUNDERS else Set()
    pure val c = { voters: ids, outgoing: Set(), learners: Set(), usedIds: ids,
      clusterId: if (isRegistered) 1 else 0,
      addresses: ids.mapBy(i => ADDRESSES.get(i)), directories: ids.mapBy(i => if (isRegistered) i else 0) }
    pure val log = { base: { index: 0, term: 0, config: c, configIndex: 0 }, entries: [] }
    pure val options = { id: id, directory: directory, preVote: preVote, leaseReads: false }
    { node: start(options, { term: 0, votedFor: 0, commitIndex: 0, log: log }, 0), ballot: "" }
  }

  pure def newWorld(preVote: bool, isRegistered: bool): World = {
    processes: ADDRESSES.keys().map(id => ADDRESSES.get(id) -> newProcess(id, id, preVote, isRegistered)).setToMap(),
    delayed: Set(), steps: 1, previous: Map(), leaders: Set(), floors: Map(), committed: [],
    unregistered: if (isRegistered) Set() else FOUNDERS,
  }

  pure def nodeAt(w: World, address: str): Node = w.processes.get(address).node
  pure def addressOf(n: Node, id: int): str = n.config().addresses.getOr(id, "")

  // --- What a node does of its own accord ---

  pure def attempt(n: Node, a: Action): Node = {
    pure val result = n.perform(a)
    if (allHold(result.rules)) result.node else n
  }

  /// Takes the actions that a real node takes as soon as their rules hold.
  pure def settle(initial: Node): Node = {
    pure val voted = (if (initial.role == PreCandidate) initial.attempt(StartElection) else initial)
      .attempt(CountOwnVote).attempt(BecomeLeader)
    pure val committed = range(voted.commitIndex + 1, max(voted.commitIndex, voted.log.lastIndex()) + 1)
      .foldl(voted, (n, index) => n.attempt(Commit(index)))
    pure val n = committed.reads.filter(r => r.index == 0)
      .fold(committed, (m, r) => m.attempt(Confirm({ read: r, index: m.commitIndex })))
      .attempt(Restore(committed.log.base))
    pure val last = n.writes.foldl(n.disk, (_, w) => w.stored)
    pure val update = { term: n.term, votedFor: n.votedFor, commitIndex: n.commitIndex,
      entries: n.log.between(n.unwrittenIndex, n.log.lastIndex()) }
    (if (update.entries == [] and last.term == n.term and last.votedFor == n.votedFor) n
      else n.attempt(Write(update))).attempt(Apply(n.log.between(n.lastApplied + 1, n.commitIndex)))
  }

  /// Lists the messages that a node may try to send to `id`. The rules of `send` select from them.
  pure def messagesFor(n: Node, id: int): Set[Message] = {
    pure def inTerm(bodies) = bodies.map(body => { target: id, term: n.term, body: body })
    pure def appendAfter(prev, last) = AppendEntries({ prevIndex: prev, prevTerm: n.log.termAt(prev),
      entries: n.log.between(prev + 1, last), commit: n.commitIndex, round: n.round + 1 })
    pure val prev = max(n.peer(id).matchIndex, n.log.base.index)
    pure val isPeer = n.config().isMember(id) or n.committedConfig().isMember(id)
    (if (n.role != Follower and not(isPeer)) Set() else match n.role {
      | PreCandidate => Set({ target: id, term: n.term + 1, body: RequestPreVote(n.logEnd()) })
      | Candidate => inTerm(Set(RequestVote(n.logEnd())))
      | Leader => inTerm(Set(appendAfter(prev, prev + 1), appendAfter(prev, n.log.lastIndex()),
            appendAfter(n.log.lastIndex(), 0))
          .union(n.snapshots.filter(s => s.index > n.peer(id).matchIndex).map(s => InstallSnapshot(s)))
          .union(n.reads.filter(r => r.origin == id).map(r => ReadResponse({ requestId: r.id, index: r.index }))))
      | Follower => if (id != n.leaderId) Set() else inTerm(
          Set(n.verifiedIndex, min(n.verifiedIndex, n.durableIndex()))
            .map(index => AppendResponse({ matchIndex: index, round: n.round }))
          .union(n.reads.filter(r => r.index == 0).map(_ => ReadIndex(n.requestId + 1))))
    }).union(n.grants.filter(m => m.target == id and m.term >= n.term and id != n.leaderId))
  }

  /// Lists the configurations that a leader may try to append. The rules of `reconfigure` select.
  pure def changesOf(n: Node): Set[Config] = {
    pure val c = { ...n.config(), outgoing: Set() }
    pure val voterSets = Set(c.voters, Set(1, 2, 4), Set(3, 4, 5))
      .union(ADDRESSES.keys().map(id => if (id.in(c.voters)) c.voters.exclude(Set(id)) else c.voters.union(Set(id))))
    voterSets.filter(voters => voters.size() > 1)
      .map(voters => Set(Set(), n.config().voters).map(outgoing => { ...c, voters: voters, outgoing: outgoing }))
      .flatten()
      .union(ADDRESSES.keys().exclude(c.members()).map(id => { ...c, learners: c.learners.union(Set(id)) }))
      .union(Set({ ...c, outgoing: c.voters.exclude(Set(2)), addresses: c.addresses.put(2, "copy") }))
      .map(d => { ...d, learners: d.learners.exclude(d.voters), usedIds: d.usedIds.union(d.members()),
        addresses: d.members().mapBy(id => d.addresses.getOr(id, ADDRESSES.get(id))),
        clusterId: 1, directories: d.members().mapBy(id => n.knownDirectory(id)) })
  }

  // --- The network, and the address filter that tells a member from its copy ---

  pure def packetsFor(w: World, source: str, id: int): Set[Packet] = {
    pure val n = w.nodeAt(source)
    pure val sender = { id: n.options.id, directory: n.options.directory, clusterId: n.clusterId(),
      targetDirectory: n.registeredDirectory(id) }
    pure val mayAskForVotes = allHold([
      "a process that its configuration places elsewhere gets no votes" ->
        n.addressOf(n.options.id).in(Set("", source)),
    ])
    n.messagesFor(id)
      .filter(m => allHold(n.send(m).rules) and match m.body { | RequestVote(_) => mayAskForVotes | _ => true })
      .map(m => { source: source, sender: sender, message: m, destination: match m.body {
        | Vote => w.processes.get(source).ballot | ReadResponse(_) => n.addressOf(id) | _ => "" } })
  }

  pure def passesFilter(p: Process, packet: Packet): bool = {
    pure val isFromMember = allHold([
      "a response counts only from the configured address" ->
        packet.source == p.node.addressOf(packet.sender.id),
    ])
    match packet.message.body {
      | RequestVote(_) => allHold(["a vote goes to one process" -> p.ballot == packet.source or
          p.node.term != packet.message.term or p.node.votedFor != packet.sender.id])
      | PreVote => isFromMember | Vote => isFromMember | ReadIndex(_) => isFromMember
      | AppendResponse(_) => isFromMember | SnapshotResponse(_) => isFromMember
      | _ => true
    }
  }

  /// Lets the node at `address` take an action, and records the history.
  pure def act(w: World, address: str, a: Action): World = {
    pure val n = w.nodeAt(address).attempt(a).settle()
    pure val known = w.committed.length()
    { ...w, processes: w.processes.put(address, { ...w.processes.get(address), node: n }),
      leaders: if (n.role == Leader) w.leaders.union(Set((n.term, address))) else w.leaders,
      unregistered: w.unregistered.union(n.config().voters.filter(id => n.registeredDirectory(id) == 0)),
      committed: n.log.between(known + 1, n.commitIndex)
        .foldl(w.committed, (entries, e) => entries.append({ entry: e, term: n.term })) }
  }

  pure def deliver(w: World, packet: Packet, address: str): World = {
    pure val p = w.processes.get(address)
    pure val m = packet.message
    if (p.node.options.id != m.target or not(packet.destination.in(Set("", address))) or not(p.passesFilter(packet))) w
    else {
      pure val after = w.act(address, Receive({ sender: packet.sender, message: m }))
      pure val n = after.nodeAt(address)
      if (n.votedFor == 0 or (n.term, n.votedFor) == (p.node.term, p.node.votedFor)) after
      else { ...after, processes: after.processes.put(address, { node: n, ballot: packet.source }) }
    }
  }

  pure def transmit(w: World, packet: Packet, address: str): World =
    w.act(packet.source, Send(packet.message)).deliver(packet, address)

  pure def syncAll(w: World, address: str): World =
    w.nodeAt(address).writes.foldl(w, (v, _) => v.act(address, Sync))

  // --- Events ---

  type Transmission = { packet: Packet, receiver: str }
  /// `Call` is a transmission that is answered at once. It lets random runs get far in few steps.
  type Event =
    | Act(Action) | Call(Transmission) | Transmit(Transmission) | Delay(Packet) | Arrive(Packet)
    | SyncAll | Crash | Wipe | Copy

  /// The kinds of events. A kind is listed more than once to make it more likely.
  pure val KINDS = ["call", "call", "call", "call", "call", "call", "sync", "sync", "sync", "sync",
    "transmit", "delay", "arrive", "timeout", "propose", "change", "read", "snapshot", "fault"]

  /// The fault model lets a node that was an unregistered voter lose its directory only after every
  /// member has stored the registration.
  pure def mayLoseDirectory(w: World, id: int): bool = {
    pure val others = w.processes.keys().map(address => w.nodeAt(address)).filter(n => n.options.id != id)
    pure val usedIds = others.map(n => n.config().usedIds).flatten()
    not(id.in(w.unregistered)) or others.forall(n => not(n.options.id.in(usedIds))
      or n.disk.log.configAt(n.disk.commitIndex).config.directories.getOr(id, 0) != 0)
  }

  pure def eventsOf(w: World, address: str, kind: str): Set[Event] = {
    pure val n = w.nodeAt(address)
    pure def transmissions(event) = w.processes.keys().exclude(Set(address)).map(receiver =>
      w.packetsFor(address, w.nodeAt(receiver).options.id)
        .map(p => event({ packet: p, receiver: receiver }))).flatten()
    pure def acts(actions) = actions.filter(a => n.attempt(a) != n).map(a => Act(a))
    if (kind == "call") transmissions(t => Call(t))
    else if (kind == "transmit") transmissions(t => Transmit(t))
    else if (kind == "delay") transmissions(t => Delay(t.packet))
    else if (kind == "arrive") w.delayed.filter(p => p.message.target == n.options.id).map(p => Arrive(p))
    else if (kind == "sync") (if (n.writes == []) Set() else Set(SyncAll, Act(Sync)))
    else if (kind == "timeout") acts(Set(if (n.options.preVote) StartPreVote else StartElection))
    else if (kind == "propose") acts(Set(Propose(w.steps)))
    else if (kind == "change") acts(n.changesOf().map(c => Reconfigure({ config: c, renamed: Set() })))
    else if (kind == "read") acts(Set(BeginRead(w.steps)))
    else if (kind == "snapshot")
      acts(n.snapshots.map(s => Compact(s.index)).union(Set(TakeSnapshot(n.log.snapshotAt(n.lastApplied)))))
    else Set(Crash, Act(StepDown)).union(
      if (n.options.directory.in(Set(3, 4)) and w.mayLoseDirectory(n.options.id)) Set(Wipe)
      else if (address == "n2" and not("copy".in(w.processes.keys()))) Set(Copy) else Set())
  }

  pure def after(before: World, address: str, event: Event): World = {
    pure val w = { ...before, previous: before.processes, steps: before.steps + 1 }
    pure val n = w.nodeAt(address)
    pure def restartAt(at) =
      { ...w, processes: w.processes.put(at, { node: start(n.options, n.disk, 1000 * w.steps), ballot: "" }) }
    match event {
      | Act(a) => { ...w, floors: match a {
          | BeginRead(id) => w.floors.put(id, w.committed.length()) | _ => w.floors } }.act(address, a)
      | Call(t) => {
          pure val called = w.transmit(t.packet, t.receiver).syncAll(t.receiver)
          called.packetsFor(t.receiver, n.options.id).fold(called, (v, p) => v.transmit(p, address))
        }
      | Transmit(t) => w.transmit(t.packet, t.receiver)
      | Delay(p) => { ...w.act(address, Send(p.message)), delayed: w.delayed.union(Set(p)) }
      | Arrive(p) => w.deliver(p, address)
      | SyncAll => w.syncAll(address)
      | Crash => restartAt(address)
      | Copy => restartAt("copy")
      | Wipe => { ...w, processes: w.processes.put(address,
          newProcess(n.options.id, 10 * n.options.id, n.options.preVote, false)) }
    }
  }

  // --- The invariants of Figure 3, and linearizable reads ---

  pure def nodes(w: World): Set[Node] = w.processes.keys().map(address => w.nodeAt(address))

  /// Returns true if two logs have the same entries through `index`, apart from compacted ones.
  pure def agree(a: Log, b: Log, index: int): bool = {
    pure val first = max(a.base.index, b.base.index) + 1
    a.between(first, index) == b.between(first, index)
  }

  pure def hasCommitted(w: World, log: Log, index: int): bool =
    if (index <= log.base.index) log.base.term == w.committed[log.base.index - 1].entry.term
    else index <= log.lastIndex() and log.entryAt(index) == w.committed[index - 1].entry

  pure def invariants(w: World): List[(str, bool)] = {
    pure val ns = w.nodes()
    [
      "Election Safety" -> w.leaders.map(l => l._1).size() == w.leaders.size(),
      "Leader Append-Only" -> w.previous.keys().forall(address => {
        pure val old = w.previous.get(address).node
        pure val n = w.nodeAt(address)
        old.role != Leader or n.role != Leader or n.term != old.term or agree(old.log, n.log, old.log.lastIndex())
      }),
      "Log Matching" -> ns.forall(a => ns.forall(b => a.log.base.index.to(a.log.lastIndex())
        .forall(i => a.log.termAt(i) != b.log.termAt(i) or agree(a.log, b.log, i)))),
      "Leader Completeness" -> ns.forall(n => n.role != Leader or w.committed.indices().forall(k =>
        w.committed[k].term >= n.term or w.hasCommitted(n.log, k + 1))),
      "State Machine Safety" -> ns.forall(n => w.committed.indices().forall(k =>
        k >= n.commitIndex or w.hasCommitted(n.log, k + 1))),
      "Linearizable Reads" -> ns.forall(n => n.reads.forall(r =>
        r.origin != n.options.id or r.index == 0 or r.index >= w.floors.get(r.id))),
    ]
  }

  var world: World

  action init = {
    nondet preVote = Set(true, false).oneOf()
    nondet isRegistered = Set(true, false).oneOf()
    world' = newWorld(preVote, isRegistered)
  }

  action step = {
    nondet address = world.processes.keys().oneOf()
    nondet kind = KINDS.indices().oneOf()
    val events = world.eventsOf(address, KINDS[kind])
    nondet event = (if (events == Set()) Set(SyncAll) else events).oneOf()
    world' = world.after(address, event)
  }

  val safety = allHold(world.invariants())
}

# A single-node cluster with the counter state machine: raftarium node --config counter/counter.yaml
cluster: counter
id: 1
listen: 127.0.0.1:7201
dataDir: .raftarium/counter-1
peers:
  - { id: 1, address: 127.0.0.1:7201 }
stateMachine: counter.ts

# Node 2 of a local three-node cluster: pnpm raft-node --config config/node2.yaml
cluster: demo
id: 2
listen: 127.0.0.1:7102
dataDir: .raftarium/node-2
peers:
  - { id: 1, address: 127.0.0.1:7101 }
  - { id: 2, address: 127.0.0.1:7102 }
  - { id: 3, address: 127.0.0.1:7103 }

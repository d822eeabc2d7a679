# Node 1 of a local three-node cluster: pnpm raft-node --config config/node1.yaml
cluster: demo
id: 1
listen: 127.0.0.1:7101
dataDir: .raftarium/node-1
peers:
  - { id: 1, address: 127.0.0.1:7101 }
  - { id: 2, address: 127.0.0.1:7102 }
  - { id: 3, address: 127.0.0.1:7103 }

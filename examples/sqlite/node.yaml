# The same node as in main.mjs.
cluster: default
id: 1
listen: 127.0.0.1:7411
dataDir: sqlite-data
stateMachine: ./machine.mjs
peers:
  - { id: 1, address: 127.0.0.1:7411 }

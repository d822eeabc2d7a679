# A playground and a separate three-node cluster. See Containers in docs/guides/deploy.md.
# A node starts only after it has been bootstrapped once, so lost volumes never found a second cluster.
# The nodes have no TLS, so publish their ports only on loopback.
name: raftarium

services:
  playground:
    image: raftarium
    build: { context: ., dockerfile: Containerfile }
    ports: ["127.0.0.1:7100:7100"]
    volumes: ["playground:/data"]
    stop_grace_period: 10s

  node1:
    image: raftarium
    command: [node, --config, /etc/raftarium.yaml]
    environment: { RAFTARIUM_INSECURE: "1" }
    configs: [{ source: node1, target: /etc/raftarium.yaml }]
    ports: ["127.0.0.1:7111:7101"]
    volumes: ["node1:/data"]
    restart: unless-stopped
    stop_grace_period: 10s
  node2:
    image: raftarium
    command: [node, --config, /etc/raftarium.yaml]
    environment: { RAFTARIUM_INSECURE: "1" }
    configs: [{ source: node2, target: /etc/raftarium.yaml }]
    ports: ["127.0.0.1:7112:7101"]
    volumes: ["node2:/data"]
    restart: unless-stopped
    stop_grace_period: 10s
  node3:
    image: raftarium
    command: [node, --config, /etc/raftarium.yaml]
    environment: { RAFTARIUM_INSECURE: "1" }
    configs: [{ source: node3, target: /etc/raftarium.yaml }]
    ports: ["127.0.0.1:7113:7101"]
    volumes: ["node3:/data"]
    restart: unless-stopped
    stop_grace_period: 10s

volumes: { playground: {}, node1: {}, node2: {}, node3: {} }

configs:
  node1:
    content: |
      cluster: demo
      id: 1
      listen: "[::]:7101"
      dataDir: /data/node
      bootstrap: false
      peers:
        - { id: 1, address: "node1:7101" }
        - { id: 2, address: "node2:7101" }
        - { id: 3, address: "node3:7101" }
  node2:
    content: |
      cluster: demo
      id: 2
      listen: "[::]:7101"
      dataDir: /data/node
      bootstrap: false
      peers:
        - { id: 1, address: "node1:7101" }
        - { id: 2, address: "node2:7101" }
        - { id: 3, address: "node3:7101" }
  node3:
    content: |
      cluster: demo
      id: 3
      listen: "[::]:7101"
      dataDir: /data/node
      bootstrap: false
      peers:
        - { id: 1, address: "node1:7101" }
        - { id: 2, address: "node2:7101" }
        - { id: 3, address: "node3:7101" }

# Node 5 of five, each on a host of its own. Copy this file to lock-5 as /etc/holdfast/node.yaml, and change the names
# of the hosts. Every key that is not here has its default: ../holdfast.yaml
cluster: prod
node: n5
data: /var/lib/holdfast/data
members:
  - id: n1
    client: lock-1:7401
    raft: lock-1:7411
  - id: n2
    client: lock-2:7401
    raft: lock-2:7411
  - id: n3
    client: lock-3:7401
    raft: lock-3:7411
  - id: n4
    client: lock-4:7401
    raft: lock-4:7411
  - id: n5
    client: lock-5:7401
    raft: lock-5:7411
bind:
  http: 0.0.0.0:7431
# 'holdfast certs lock-1 lock-2 lock-3 lock-4 lock-5' makes these files. Copy them into the folder of this file.
tls:
  certificate: lock-5.pem
  key: lock-5.key
  ca: ca.pem
  raft: required
# Each request needs credentials. The cluster imports this file once, as its first administrator: see configure.sh.
access:
  tokens: access-tokens

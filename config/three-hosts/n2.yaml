# Node 2 of three, each on a host of its own. Copy this file to lock-2 as /etc/holdfast/node.yaml, and change the names
# of the hosts. Every key that is not here has its default: ../holdfast.yaml
cluster: prod
node: n2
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
bind:
  http: 0.0.0.0:7431
# 'holdfast certs lock-1 lock-2 lock-3' makes these files. Copy them into the folder of this file.
tls:
  certificate: lock-2.pem
  key: lock-2.key
  ca: ca.pem
  raft: required
# Each request needs credentials. The cluster imports this file once, as its first administrator: see configure.sh.
access:
  tokens: access-tokens

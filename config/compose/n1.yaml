# Node 1 of compose.yaml.
cluster: trial
node: n1
data: /var/lib/holdfast/data
members:
  - { id: n1, client: "n1:7401", raft: "n1:7411" }
  - { id: n2, client: "n2:7401", raft: "n2:7411" }
  - { id: n3, client: "n3:7401", raft: "n3:7411" }
bind:
  http: 0.0.0.0:7431
# A trial without credentials: only this machine and the containers in the network "locks" reach the ports.
access:
  open-to-everybody: all

# Three nodes in containers on one machine, for a trial:
#
#   docker load --input holdfast-1.0.0-SNAPSHOT-image.tar
#   for n in n1 n2 n3; do docker compose run --rm $n new-cluster --config /etc/holdfast/node.yaml; done   # only once
#   docker compose up --detach --wait
#   docker compose exec n1 holdfast acquire my-lock --ttl 30s
#
# Other containers in the network "locks" connect to n1:7401,n2:7401,n3:7401.
name: holdfast

x-node: &node
  image: holdfast:1.0.0-SNAPSHOT
  networks: [locks]
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  tmpfs: ["/tmp:exec,mode=1777"]
  stop_grace_period: 30s
  restart: unless-stopped
  environment:
    HOLDFAST_ENDPOINTS: n1:7401,n2:7401,n3:7401
  healthcheck:
    test: ["CMD", "holdfast", "cluster", "status"]
    interval: 30s
    timeout: 20s
    start_period: 60s

services:
  n1:
    <<: *node
    volumes: ["./n1.yaml:/etc/holdfast/node.yaml:ro", "n1:/var/lib/holdfast"]
    # The console: http://127.0.0.1:7431
    ports: ["127.0.0.1:7431:7431"]
  n2:
    <<: *node
    volumes: ["./n2.yaml:/etc/holdfast/node.yaml:ro", "n2:/var/lib/holdfast"]
  n3:
    <<: *node
    volumes: ["./n3.yaml:/etc/holdfast/node.yaml:ro", "n3:/var/lib/holdfast"]

volumes:
  n1:
  n2:
  n3:

networks:
  locks:

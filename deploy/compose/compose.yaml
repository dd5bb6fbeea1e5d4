# A cluster of three members on one machine. See docs/guides/docker.md for instructions.
# To use separate machines, run one of these services on each, publish port 7946 (TCP and UDP),
# and use the machines' addresses in SOJOURN_CLUSTER_JOIN and SOJOURN_CLUSTER_ADVERTISE.

x-member: &member
  image: sojourn:${SOJOURN_TAG:?set SOJOURN_TAG to the tag of the image}
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  restart: unless-stopped
  stop_grace_period: 90s
  secrets: [sojourn]

x-cluster: &cluster
  SOJOURN_SECRET_FILE: /run/secrets/sojourn
  SOJOURN_SECRET_SHARED: "true" # Compose mounts the file with its mode on the host
  SOJOURN_CLUSTER_ADDR: ":7946"
  SOJOURN_CLUSTER_JOIN: m1:7946,m2:7946,m3:7946
  SOJOURN_CLUSTER_EXPECT: "3"

services:
  m1:
    <<: *member
    hostname: m1
    environment: {<<: *cluster, SOJOURN_CLUSTER_ADVERTISE: "m1:7946"}
    volumes: ["m1:/data"]
    ports: ["127.0.0.1:8081:8080"]
  m2:
    <<: *member
    hostname: m2
    environment: {<<: *cluster, SOJOURN_CLUSTER_ADVERTISE: "m2:7946"}
    volumes: ["m2:/data"]
    ports: ["127.0.0.1:8082:8080"]
  m3:
    <<: *member
    hostname: m3
    environment: {<<: *cluster, SOJOURN_CLUSTER_ADVERTISE: "m3:7946"}
    volumes: ["m3:/data"]
    ports: ["127.0.0.1:8083:8080"]

secrets:
  sojourn:
    file: ./secret

volumes:
  m1:
  m2:
  m3:

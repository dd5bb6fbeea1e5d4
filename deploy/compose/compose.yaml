# A cluster of three members on one machine: docs/guides/containers.md says how to start it. On
# machines of their own, each has one of these services, and "ports" opens 7946 as well.

x-member: &member
  image: sojourn:${SOJOURN_TAG:?the version of the image}
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  restart: unless-stopped
  stop_grace_period: 90s
  secrets: [sojourn]

x-cluster: &cluster
  SOJOURN_SECRET_FILE: /run/secrets/sojourn
  SOJOURN_SECRET_SHARED: "true" # the file is mounted with the mode that it has outside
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

apiVersion: v2
name: sojourn
description: Login server with the REST API of PingAM, as a cluster
type: application
# Both equal the version in cmd/internal/cli/version.go.
version: 0.4.0
appVersion: "0.4.0"

apiVersion: v2
name: sojourn
description: Highly available identity provider with OpenID Connect and the PingAM REST API
type: application
# Both equal the version in cmd/internal/cli/version.go.
version: 0.5.0
appVersion: "0.5.0"

// Package admin implements the administrative REST endpoints. Config serves realms, their settings
// and their documents, such as journeys, nodes and scripts. Cluster serves health checks, members,
// keys, backups and the login history.
package admin

// Package daemon assembles a member: it opens the stores, builds the components with plain
// constructor calls, runs them, and stops them in reverse order. It is the only package that
// depends on all components.
//
// The startup sequence is in daemon.go, the configuration of the components in components.go, and
// graceful shutdown in shutdown.go. The package also implements the member's connections to other
// members (links.go), its keys (keys.go), and the registry of incarnations (registry.go). The
// registry records which server processes have certainly ended, so that logins need not wait for
// them.
package daemon

// Package keycloak translates a Keycloak realm export into Sojourn's settings, groups, OAuth clients
// and identity providers, and lists everything that has no equivalent. Package userfile reads the
// users of the same files.
//
// A translation never widens access. A client or identity provider with a restriction that Sojourn
// cannot apply is created disabled.
package keycloak

// Package session implements the sessions endpoint: token validation, session details and
// properties, logout, session lists, and a stream of session events.
package session

// Package passkey parses the WebAuthn responses that browsers submit, and verifies passkey
// registrations and assertions. It does no I/O, and it is the only package that imports
// go-webauthn.
package passkey

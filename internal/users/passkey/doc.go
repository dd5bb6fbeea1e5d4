// Package passkey says what a browser posts of a passkey, and whether a signature is good. It
// is pure, and the only importer of go-webauthn.
package passkey

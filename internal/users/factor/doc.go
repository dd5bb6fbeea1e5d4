// Package factor implements the second factors of a user: how devices are stored in user
// attributes, TOTP and HOTP verification, the push protocol, and recovery codes. It also stores the
// profiles of the devices that users log in from. The package does no I/O.
package factor

// Package login implements the authenticate endpoint, with which clients start a login and continue
// it step by step until it creates a session.
//
// The first request selects a journey with the authIndexType and authIndexValue parameters
// (index.go). Later requests identify the login by the signed authId from the previous step
// (authid.go). Users approve transactions in the same way, after an application has created them
// over the back channel (backchannel.go).
package login

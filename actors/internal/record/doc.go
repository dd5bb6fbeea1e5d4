// Package record defines the binary formats of logins in progress: the messages between members,
// and the login state that replicas, clients and the token store hold.
//
//   - [Message] and [Response] are exchanged between members (message.go). Members forward client
//     requests with [ForwardedStart] and [ForwardedStep], and run Paxos with [PrepareRequest] and
//     [AcceptRequest].
//   - [Status] is the body of a login's record: the step at which the login waits, or how it ended.
//   - [Trace] and [ClientPayload] travel in the client's authId. They hold the data to replay a
//     login's start, or the whole login state.
//   - [Sealer] encrypts login state for the token store.
//
// These values may contain passwords and tokens, so the package never prints their content or
// quotes it in errors. actors/replica/DESIGN.md describes the wire format. The package is pure.
package record

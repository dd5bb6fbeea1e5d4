// Package record has what is written of the token store, as values and as bytes: in raft's
// log, in Badger, between members.
//
//   - A command is one change to the store, as it stands in the log: see [Command], and
//     [Apply], which does it to a transaction.
//   - What commands leave there are keys (key.go) and their values (values.go).
//   - An [Operation] is a write as a caller asks for it, of whichever member; the leader makes
//     commands of it.
//   - A [Message] is what one member asks another, or answers. An error crosses as a
//     [Failure], and becomes the same error again.
//
// The package is pure. Whatever a command needs of the outside world (times,
// revisions, the outcome of a quota or a precondition) is decided before the
// command enters the log and stands in it; Apply reads nothing but the
// transaction. A command applied again changes nothing, and the same log
// gives the same store on every member.
//
// # All that a log entry can do
//
//	Noop             nothing; that it was applied says that all before it was
//	ClusterID        name the cluster, once
//	PutSession       keep a session, once for each journey, in the place of another if it names one
//	CreateSession    the same within a quota: it also ends the sessions that make room
//	DeleteSessions   end sessions
//	Touch            move latest accesses on
//	Expire           delete what has ended by itself, and look later at what was used meanwhile
//	SetProperties    replace a session's properties
//	PutToken         replace a token, if it is still as its writer has seen it
//	Deny             end sessions that their holders keep
//	DenyUser         end all of a user's that were created before an instant
//	PutIdentity      store an identity
//	ChangeIdentity   store it once, under a key that is remembered
//	DeleteIdentity   remove it
//	PutDocument      store a document
//	DeleteDocument   remove it
//	Wipe             empty the store, to restore a backup
//	RestoreChunk     put a part of the backup back
//	RestoreDone      end that, if the store has what the backup had
//
// A command is a type with its op, its fields in their order (pass) and what it does (apply).
// A new one gets a number and a line in blank as well, both in command.go.
//
// # Bytes
//
// Numbers are big-endian, texts carry their length (uvarint) before them. A log entry is
//
//	version 1 (1) | term (8) | { length (uvarint) | op (1) | version (1) | payload }...
//
// The term is the one in which the commands were decided: see [Entry]. A message is
//
//	version 1 (1) | kind (1) | payload
//
// with sessions, documents and identities as the commands that store them. A request that is
// not understood is answered by a Failure of CodeProtocol.
//
// # A write that failed
//
// Three things can be known of it:
//
//   - it was refused for good: any error but the two below;
//   - it was not done, and another leader may do it: [Elsewhere], inside the store and
//     between members; callers see a *unavailable.Error;
//   - it may have been done: [Unknown].
package record

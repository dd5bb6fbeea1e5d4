// Package record defines the data types and binary encodings that the replicated store uses in the
// raft log, in Badger and between members.
//
//   - A [Command] is one change to the store, as it is written to the raft log. [Apply] executes a
//     command in a transaction.
//   - Commands write database keys (key.go) and their values (values.go).
//   - An [Operation] is a write as a caller requests it on any member. The leader turns each
//     operation into commands.
//   - A [Message] is a request or response between members. An error is sent as a [Failure], and
//     the receiver decodes it into the same Go error.
//
// The package does no I/O and reads no clock. The leader determines all external inputs of a
// command (timestamps, revisions, and the results of quota and precondition checks) and includes
// them in the command. Apply reads only the transaction. Every command is idempotent, and the same
// log produces the same data on every member.
//
// # Commands
//
//	Noop             does nothing; once it is applied, all earlier entries have been applied
//	SetClusterID     stores the cluster's ID, once
//	RaiseLevel       raises the cluster's feature level
//	PutSession       stores a session, once for each login, and optionally replaces another
//	CreateSession    is a PutSession that also evicts sessions to enforce a quota
//	DeleteSessions   ends sessions
//	Touch            advances the last access times of sessions
//	Expire           deletes expired records, and reschedules those that were extended
//	SetProperties    replaces a session's properties
//	PutToken         creates or replaces a generic token by compare-and-set
//	RevokeSessions   revokes client-side sessions
//	RevokeBefore     revokes what was issued under a revocation key before a cutoff time
//	ShortenCutoff    lets such a cutoff expire sooner
//	PutIdentity      stores a user
//	ChangeIdentity   stores a user, at most once for each idempotency key
//	DeleteIdentity   deletes a user
//	PutDocument      stores a configuration document
//	DeleteDocument   deletes a configuration document
//	ApplyStaged      applies commands that were too large for one entry
//	Wipe             empties the store to start a restore from a backup
//	RestoreChunk     writes one part of the backup
//	RestoreDone      finishes the restore if the key count and checksum match the backup
//
// Each command is a type with three methods: op returns its opcode, serialize encodes and decodes
// its fields, and apply executes it. A new command also needs an opcode and an entry in
// zeroCommand, both in command.go.
//
// # Encoding
//
// Integers are big-endian, and strings are prefixed with their length (uvarint). A log entry is
//
//	version 1 (1) | term (8) | { length (uvarint) | op (1) | version (1) | payload }...
//
// The term is the raft term in which the leader prepared the commands; see [Entry]. A message is
//
//	version 1 (1) | kind (1) | payload
//
// In a message, sessions, documents and users are encoded as the commands that store them. A member
// responds to an unsupported request with a Failure whose code is CodeProtocol.
//
// # Failed writes
//
// A write can fail in three ways:
//
//   - It was rejected permanently. This applies to every error except the following two.
//   - It was not applied, and another leader may accept it. The store uses [NotLeader] for this
//     case internally and between members. Callers see an *unavailable.Error.
//   - It may have been applied. The store uses [UnknownOutcome] for this case.
package record

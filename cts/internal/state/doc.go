// Package state implements the raft state machine on Badger ([Machine]) and manages the data
// directory, which also holds the raft log ([Files]).
//
// Start with apply.go, which turns log entries into transactions, and recover.go, which finds a
// consistent state at startup. files.go and data_dir.go lock the directory and record how the last
// process ended. stream.go defines the format of backups and snapshots.
//
// Badger runs in managed mode, and the version of each key is the index of the log entry that wrote
// it. Versions since the last durable checkpoint are retained. The store can therefore be read as
// of the checkpoint even if a power loss destroyed some later writes. Replayed log entries read
// exactly what they read the first time, because surviving writes of later entries have higher
// versions and are invisible.
//
// Every transaction also writes its raft index and term, the cluster configuration, and the count
// and checksum of all keys. At startup, an integrity check scans all data and compares it with that
// count and checksum.
package state

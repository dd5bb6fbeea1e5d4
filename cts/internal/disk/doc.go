// Package disk implements the store's disk access apart from Badger: the raft write-ahead log
// ([Log]), record encryption ([Cipher]) and free-space monitoring ([SpaceMonitor]). Corruption is
// reported as a [DamagedError], which names the file and the remedy.
//
// The raft-wal library assumes that flushed data stays intact. It verifies only its last batch, and
// treats the first corrupt frame as the end of the log, which could drop acknowledged entries.
// [OpenLog] distinguishes a torn last write from such corruption.
//
// Badger writes through memory maps. On a full file system, the process dies of SIGBUS in one of
// Badger's goroutines, where the signal cannot be recovered. The store therefore stops writing
// while there is still enough space for the writes in progress.
package disk

// Package site holds the rules for promoting a standby site: when a promotion may start, whose raft
// log the promoted site continues, and which members may join it. The package is pure.
//
// # Epochs
//
// A promotion forks the cluster's history, because the primary site may have entries that the
// standby site never received, and may even still be running. Each branch is an epoch. A cluster
// starts in epoch 0, and each promotion starts a higher one ([NextEpoch]). The epoch is the upper
// part of the raft term ([EpochOf]), so it is as durable as the term and labels every log entry.
//
// A member handles raft requests only from its own epoch, and rejects others without revealing its
// term. The former primary site can therefore neither overwrite the log of the promoted site nor
// learn a term with which it could. Within an epoch, raft's guarantees apply unchanged.
//
// # Joining a later epoch
//
// Raft can replace log entries, but not undo applied ones. A standby member may therefore join a
// later epoch only if that epoch's log contains every entry that the member has applied
// ([CanFollow]). Every other member that learns of a later epoch is fenced: it never serves again
// with its data directory.
package site

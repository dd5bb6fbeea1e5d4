package cts

import (
	"sojourn/cts/internal/disk"
	"sojourn/cts/internal/standby"
	"sojourn/cts/internal/state"
	"sojourn/cts/record"
)

// Errors that callers can match with errors.Is, in addition to those of the packages that define
// the stored types. A store that cannot serve a request returns a *unavailable.Error.
var (
	// ErrLimit means that a value exceeds one of the store's size limits. The message names the
	// value and the limit.
	ErrLimit = record.ErrTooLarge
	// ErrExists means that a user with this name already exists.
	ErrExists = record.ErrExists
	// ErrNoMember means that the cluster has no such member.
	ErrNoMember = record.ErrNoMember
	// ErrRefused means that a membership change was rejected because it would harm the cluster. The
	// message explains why, and what to do instead.
	ErrRefused = record.ErrRefused
	// ErrFenced means that this member must never serve again, because a disaster recovery failover
	// has promoted a standby site to a new cluster that this member is not part of.
	ErrFenced = standby.ErrFenced
	// ErrBackup means that a backup is truncated, modified or encrypted with a different key. The
	// message specifies the cause.
	ErrBackup = state.ErrFormat
)

// DamagedError reports a file in the data directory that is corrupt, missing or not part of the
// store. It names the file and the remedy.
type DamagedError = disk.DamagedError

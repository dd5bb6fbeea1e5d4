package cts

import (
	"sojourn/cts/internal/disk"
	"sojourn/cts/internal/state"
	"sojourn/cts/record"
)

// Errors that callers tell apart, beside those of the packages that the values come from. A
// store that has no answer returns a *unavailable.Error.
var (
	// ErrLimit says that a value is larger than the store takes. The error's text
	// says which value, and how large it may be.
	ErrLimit = record.ErrTooLarge
	// ErrExists says that there is an identity of this name already.
	ErrExists = record.ErrExists
	// ErrNoMember says that the cluster has no such member.
	ErrNoMember = record.ErrNoMember
	// ErrRefused says that a change of the members would harm the cluster. The
	// error's text says how, and what to do instead.
	ErrRefused = record.ErrRefused
	// ErrBackup says that a file is not a whole backup that this store can read:
	// cut short, changed, or under another key. The error's text says which.
	ErrBackup = state.ErrFormat
)

// DamagedError says that a file of the data folder is damaged, missing or
// foreign. It names the file and the remedy.
type DamagedError = disk.DamagedError

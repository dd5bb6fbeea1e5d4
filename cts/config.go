package cts

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"runtime/debug"
	"time"

	"sojourn/cts/internal/coherence"
	"sojourn/cts/internal/disk"
	"sojourn/cts/internal/replication"
	"sojourn/cts/internal/state"
	"sojourn/cts/session"
	"sojourn/cts/token"
	"sojourn/internal/realm"
)

// Network is the transport and member discovery that a store uses to reach the other members.
type Network = replication.Network

// Config configures a Store.
type Config struct {
	// Dir is the data directory, which must not be used for anything else. It is required, and is
	// created if it does not exist.
	Dir string
	// Key (at least 32 bytes) encrypts everything in Dir, and nil disables encryption. The key
	// cannot be changed after the directory has been created.
	Key []byte
	// BackupKey (at least 32 bytes) encrypts backups. If it is nil, backups are not encrypted.
	BackupKey []byte
	// OldBackupKeys are additional keys to try when a backup is restored.
	OldBackupKeys [][]byte
	// Release is the Sojourn version, which is recorded in backups.
	Release string
	// Log receives messages for the operator, and details at debug level. It is required.
	Log *slog.Logger
	// Now is the clock for session expiry. If it is nil, time.Now is used.
	Now func() time.Time
	// CheckClock returns an error while this member's clock (Now) may be wrong, so that the store
	// does not expire or timestamp data by it. Call Store.NotifyClockChanged when the result
	// changes. If CheckClock is nil, the clock is always trusted.
	CheckClock func() error
	// HotSessions is the maximum number of sessions cached in memory, at about 250 bytes each. The
	// cache is also limited to a quarter of the Go memory limit. 0 means 1,000,000.
	HotSessions int
	// SweepInterval is how often expired sessions are deleted. FlushInterval is how often sessions'
	// last access times are written. For both, 0 means 5 s.
	SweepInterval, FlushInterval time.Duration
	// DiskMin is the free disk space, in bytes, below which new data is rejected. Below half of it,
	// all writes are rejected. 0 means 512 MiB. DiskBallast is the size of a reserve file that is
	// deleted when the disk is full. 0 means a quarter of DiskMin, up to 64 MiB.
	DiskMin, DiskBallast uint64
	// DiskFree returns the free bytes on a directory's file system. If it is nil, the operating
	// system is queried.
	DiskFree func(dir string) (uint64, error)
	// OnDocument, if set, is called when configuration documents of the given kind and realm have
	// changed, once the change is readable on this member. An empty kind and realm mean that any
	// document may have changed. It must not block.
	OnDocument func(kind realm.DocumentKind, r realm.Name)
	// UniqueEmail, if set, reports whether a realm requires unique email addresses. The leader calls it
	// during a write that gives a user a new address. It may read the store, but must not write.
	UniqueEmail func(ctx context.Context, r realm.Name) (bool, error)
	// RequireRealms makes the store refuse new users and documents in a realm that no document
	// declares, or that is being deleted.
	RequireRealms bool
	// OnSession, if set, is called when a session has been created, has ended or has changed
	// properties, once the change is readable on this member. Every member calls it from one
	// goroutine, in raft log order. It must not block or call the store.
	OnSession func(session.Event)
	// OnJob, if set, is called for each write of a token that holds a job, once the token
	// is readable on this member. It must not block or call the store.
	OnJob func(token.Token)
	// OnLeadership, if set, is called after this member has started or stopped accepting writes as the
	// leader. It must not block.
	OnLeadership func()

	// Network connects this store to the stores of the other members. It may be nil for a single
	// server.
	Network Network
	// Address is the HOST:PORT at which other members reach this member, and Name is the member's
	// name for operators. Both may be empty if Network is nil.
	Address, Name string
	// Join is true if this member is to form a cluster with others, by joining an existing cluster
	// or bootstrapping one with them. Otherwise a member with an empty data directory immediately
	// starts a one-member cluster, unless Expect asks for more members.
	Join bool
	// Expect is the number of members that must find each other before they bootstrap a new
	// cluster. It should be all or a majority of the planned members. With a value of at most 1 and
	// Join set, this member never bootstraps, and waits for an existing cluster to add it.
	Expect int
	// UnansweredSeeds, if set, returns the configured seed addresses at which no member has
	// responded. Bootstrapping a new cluster is delayed while there are any, because an existing
	// cluster may be running at those addresses.
	UnansweredSeeds func() []string
	// Standby makes this member part of a standby site, a group of replicas for disaster recovery.
	// Until an operator promotes that site, the member receives the raft log, but serves no
	// requests and never bootstraps a cluster.
	Standby bool
	// HeldLevel keeps the cluster's feature level from rising above it, so that members can be rolled
	// back. 0 means no limit. It has no effect once the level is higher.
	HeldLevel int
	// Slow multiplies all timeouts between members, for slow or overloaded machines. It ranges from
	// 1 to 10, and 0 means 1.
	Slow int
	// Boottime is the clock for read leases. It returns the time since the machine booted,
	// including time spent suspended. If it is nil, CLOCK_BOOTTIME is used.
	Boottime func() time.Duration
	// BeforeLogFlush, if set, is called before entries are written to the raft log. Tests use it to
	// simulate a slow or stalled disk.
	BeforeLogFlush func()
	// BeforeWrite, if set, is called with the context of each write that this member requests, and fails
	// the write by returning an error. Tests use it to interrupt a change.
	BeforeWrite func(context.Context) error
	// AfterWrite is like BeforeWrite, but is called once the write has been committed.
	AfterWrite func(context.Context) error

	// bootID returns the kernel's boot ID. Tests override it to simulate a reboot.
	bootID func() (string, error)
	// segmentSize is the size of a raft log segment file, or 0 for the default. Tests use small
	// segments.
	segmentSize int
	// backgroundCheckKeys is the database size, in keys, from which startup no longer waits for two
	// slow scans and runs them in the background: the integrity check and the indexing of revoked
	// sessions. 0 selects the default. Tests lower it.
	backgroundCheckKeys uint64
	// revocationFilterBytes is the maximum size of the Bloom filter that lets checks for revoked
	// sessions skip the disk. 0 selects the default. Tests lower it.
	revocationFilterBytes int
	// nameIndexBytes is the maximum size of the index of users by name. 0 selects the default. Tests
	// lower it.
	nameIndexBytes int
}

// maxSlow is the largest allowed value of the timeout multiplier Config.Slow.
const maxSlow = 10

// withDefaults validates c and returns a copy in which unset fields have their default values.
func (c Config) withDefaults() (Config, error) {
	var errs []error
	if c.Dir == "" {
		errs = append(errs, errors.New("a data directory is required"))
	}
	if c.Log == nil {
		errs = append(errs, errors.New("a logger is required"))
	}
	for name, key := range map[string][]byte{"key": c.Key, "backup key": c.BackupKey} {
		if key != nil && len(key) < disk.MinSecretLen {
			errs = append(errs, fmt.Errorf("%s has %d bytes, the minimum is %d", name, len(key), disk.MinSecretLen))
		}
	}
	if c.Now == nil {
		c.Now = time.Now
	}
	if c.CheckClock == nil {
		c.CheckClock = func() error { return nil }
	}
	if c.bootID == nil {
		c.bootID = state.BootID
	}
	if c.OnJob == nil {
		c.OnJob = func(token.Token) {}
	}
	if c.AfterWrite == nil {
		c.AfterWrite = func(context.Context) error { return nil }
	}
	if c.BeforeWrite == nil {
		c.BeforeWrite = func(context.Context) error { return nil }
	}
	if c.OnLeadership == nil {
		c.OnLeadership = func() {}
	}
	if c.OnDocument == nil {
		c.OnDocument = func(realm.DocumentKind, realm.Name) {}
	}
	if c.UnansweredSeeds == nil {
		c.UnansweredSeeds = func() []string { return nil }
	}
	if c.Standby {
		c.Join, c.Expect = true, 0
	}
	if c.Network == nil {
		if c.Join || c.Expect > 1 {
			errs = append(errs, errors.New("other members are expected, but no cluster network is configured"))
		}
		c.Network = replication.StandaloneNetwork{}
	}
	if c.Boottime == nil {
		c.Boottime = coherence.Boottime
	}
	c.Slow = orDefault(c.Slow, 1)
	if c.Slow < 1 || c.Slow > maxSlow {
		errs = append(errs, fmt.Errorf("the timeout multiplier is %d, must be 1 to %d", c.Slow, maxSlow))
	}
	c.HotSessions = orDefault(c.HotSessions, 1_000_000)
	c.nameIndexBytes = orDefault(c.nameIndexBytes, nameIndexBytes(debug.SetMemoryLimit(-1)))
	c.revocationFilterBytes = orDefault(c.revocationFilterBytes, revocationFilterBytes(debug.SetMemoryLimit(-1)))
	c.SweepInterval = orDefault(c.SweepInterval, 5*time.Second)
	c.FlushInterval = orDefault(c.FlushInterval, 5*time.Second)
	c.DiskMin = orDefault(c.DiskMin, 512<<20)
	c.DiskBallast = orDefault(c.DiskBallast, min(64<<20, c.DiskMin/4))
	return c, errors.Join(errs...)
}

func orDefault[T int | uint64 | time.Duration](value, fallback T) T {
	if value == 0 {
		return fallback
	}
	return value
}

// IsEncrypted reports whether the data directory dir is encrypted. The error matches fs.ErrNotExist
// if dir is not a data directory.
func IsEncrypted(dir string) (bool, error) { return state.IsEncrypted(dir) }

// KeyMatches reports whether dir is a data directory that is encrypted with key.
func KeyMatches(dir string, key []byte) bool { return state.KeyMatches(dir, key) }

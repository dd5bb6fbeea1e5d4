package ctstest

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"io"
	"log/slog"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"sojourn/cts/internal/state"
	"sojourn/cts/record"
	"sojourn/cts/session"
)

// LogoutKey returns the revocation key of the nth OpenID Connect logout that LoadLogouts stores.
func LogoutKey(n uint32) session.RevocationKey {
	var id session.ID
	binary.BigEndian.PutUint32(id[:], n)
	return session.OIDCSessionKey(id)
}

// LogoutsPerMinute is how many of the revocations from LoadLogouts expire in each minute.
const LogoutsPerMinute = 60_000

// LoadLogouts adds the revocations of count OpenID Connect logouts to the data directory of a closed
// store. key is the directory's encryption key, or nil. The first revocations expire at until.
//
// The records are those that the raft command would write. They are sorted and installed as one
// snapshot, which is much faster than the raft log.
func LoadLogouts(dir string, key []byte, count uint32, until time.Time) (err error) {
	files, err := state.Open(state.Options{
		Dir: dir, Key: key, Log: slog.New(slog.DiscardHandler), BootID: state.BootID, DiskMin: 64 << 20,
		State: state.MachineOptions{Observe: func([]record.Effect) {}, OnInstall: func(bool) {}, OnFailure: func(error) {}},
	})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, files.Close(err == nil)) }()
	if err := files.Recover(); err != nil {
		return err
	}
	var existing bytes.Buffer
	meta, err := files.State.WriteSnapshot(&existing)
	if err != nil {
		return err
	}
	sink, err := files.Checkpoints.Create(raft.SnapshotVersionMax, meta.Applied, meta.Term, raft.DecodeConfiguration(meta.Config), meta.ConfigIndex, nil)
	if err != nil {
		return err
	}
	if err := errors.Join(writeSnapshot(sink, &existing, meta, count, until), sink.Close()); err != nil {
		return err
	}
	_, snapshot, err := files.Checkpoints.Open(sink.ID())
	if err != nil {
		return err
	}
	return errors.Join(files.State.Restore(snapshot), snapshot.Close())
}

// writeSnapshot copies the raft snapshot that it reads from the parameter existing to dst, and adds
// the revocation records of count logouts. meta describes the source snapshot, and until is when
// the first revocations expire.
func writeSnapshot(dst io.Writer, existing io.Reader, meta state.Meta, count uint32, until time.Time) error {
	w, err := state.NewStreamWriter(dst, state.StreamHeader{Index: meta.Applied, Term: meta.Term, Config: meta.Config, ConfigIndex: meta.ConfigIndex}, nil)
	if err != nil {
		return err
	}
	tx := &snapshotTx{w: w, totals: meta.Totals}
	_, _, err = state.ReadStream(existing, nil, func(_ state.StreamHeader, pairs []record.KeyValue) (err error) {
		for _, p := range pairs {
			err = errors.Join(err, w.WritePair(p.Key, p.Value))
		}
		return err
	})
	if err != nil {
		return err
	}
	type logout struct{ hash, n uint32 }
	logouts := make([]logout, count)
	for n := range count {
		id := record.HashRevocationKey(LogoutKey(n))
		logouts[n] = logout{binary.BigEndian.Uint32(id[:]), n}
	}
	// A snapshot must list its keys in order. Each logout has a revocation record and an entry in
	// the expiry index, so write all revocation records first, and then the index, one expiry
	// minute at a time.
	write := func(prefix []byte, logouts []logout) {
		tx.prefix = prefix
		slices.SortFunc(logouts, func(a, b logout) int { return cmp.Compare(a.hash, b.hash) })
		for _, l := range logouts {
			end := until.Add(time.Duration(l.n/LogoutsPerMinute) * time.Minute)
			_, err := record.Apply(tx, meta.Applied, record.RevokeBefore{Key: LogoutKey(l.n), Before: end, Until: end}, func(record.Effect) {})
			tx.err = errors.Join(tx.err, err)
		}
	}
	write(record.CutoffsPrefix(), slices.Clone(logouts))
	for minute := range slices.Chunk(logouts, LogoutsPerMinute) {
		write(record.ExpiryPrefix(), minute)
	}
	return errors.Join(tx.err, w.Close(tx.totals))
}

// snapshotTx is a transaction on an empty database that writes the inserted keys with one prefix to
// a snapshot. It supports only Get and Insert.
type snapshotTx struct {
	record.Tx

	w      *state.StreamWriter
	prefix []byte
	totals record.Totals
	err    error
}

func (*snapshotTx) Get([]byte) ([]byte, bool) { return nil, false }

// Insert writes a key and value to the snapshot if the key starts with tx.prefix, and ignores all
// other keys. It stores a write error in tx.err.
func (tx *snapshotTx) Insert(key, value []byte) {
	if tx.err == nil && bytes.HasPrefix(key, tx.prefix) {
		state.AddToTotals(&tx.totals, key, value)
		tx.err = tx.w.WritePair(key, value)
	}
}

package cts

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"time"

	"sojourn/cts/internal/disk"
	"sojourn/cts/internal/state"
	"sojourn/cts/record"
	"sojourn/cts/session"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// Contents is what a backup has.
type Contents struct {
	// Made is when it was made, by which Release; zero where that was an earlier one, which does
	// not say so.
	Made    time.Time
	Release string
	// Latest is when the newest of its documents and sessions was written: the backup is not older.
	Latest time.Time
	// Realms are in the order of their names.
	Realms []RealmContents
}

// RealmContents is what a backup has of one realm.
type RealmContents struct {
	Realm realm.Name
	Users, Journeys, Clients,
	Others, // nodes, scripts, settings, email templates and webhooks
	Sessions int
}

// CheckBackup reads a backup to its end, once, and judges it as Restore does with the first of
// keys as BackupKey and the others as OlderBackups. One that is not whole is ErrBackup.
func CheckBackup(from io.Reader, keys ...[]byte) (Contents, error) {
	boxes, err := backupBoxes(keys...)
	if err != nil {
		return Contents{}, err
	}
	c := counted{realms: map[realm.Name]*RealmContents{}}
	c.in(realm.Root)
	note, err := readBackup(from, boxes, c.count)
	if err != nil {
		return Contents{}, err
	}
	found := Contents{Made: note.Made, Release: note.Release, Latest: c.latest}
	for _, name := range slices.Sorted(maps.Keys(c.realms)) {
		found.Realms = append(found.Realms, *c.realms[name])
	}
	return found, nil
}

// readBackup reads a backup to its end, shows what it holds, as record.OpenPair does, and tells
// whether it is whole.
func readBackup(from io.Reader, boxes []*disk.Box, show func(any)) (record.Note, error) {
	var got record.Totals
	header, want, err := state.ReadStream(from, boxes, func(_ state.StreamHeader, pairs []record.Pair) error {
		for _, p := range pairs {
			holds, err := record.OpenPair(p)
			if err != nil {
				return fmt.Errorf("%w: %w", ErrBackup, err)
			}
			state.Add(&got, p.Key, p.Value)
			show(holds)
		}
		return nil
	})
	if err != nil {
		return record.Note{}, err
	}
	if got != want {
		return record.Note{}, fmt.Errorf("%w: its keys do not match its checksum", ErrBackup)
	}
	return record.ReadNote(header.Config), nil
}

// counted is what was found so far.
type counted struct {
	realms map[realm.Name]*RealmContents
	latest time.Time
}

func (c *counted) in(name realm.Name) *RealmContents {
	if c.realms[name] == nil {
		c.realms[name] = &RealmContents{Realm: name}
	}
	return c.realms[name]
}

func (c *counted) count(holds any) {
	switch v := holds.(type) {
	case identity.Identity:
		if v.Realm != identity.PseudoRealm {
			c.in(v.Realm).Users++
		}
	case session.Session:
		c.in(v.Principal.Realm).Sessions++
		c.seen(v.Created)
	case realm.Document:
		c.document(v)
	}
}

func (c *counted) document(d realm.Document) {
	if micros, err := strconv.ParseInt(d.Rev, 10, 64); err == nil {
		c.seen(time.UnixMicro(micros).UTC())
	}
	switch d.Kind {
	case realm.KindRealm:
		c.in(realm.Name(d.ID))
	case realm.KindTree:
		c.in(d.Realm).Journeys++
	case realm.KindClient:
		c.in(d.Realm).Clients++
	case realm.KindNode, realm.KindScript, realm.KindSettings, realm.KindGlobal, realm.KindEmailTemplate, realm.KindWebhook, realm.KindIdentityProvider:
		c.in(d.Realm).Others++
	case realm.KindIncarnation, realm.KindBootstrap, realm.KindVersion, realm.KindKeys: // the cluster's own
	}
}

func (c *counted) seen(at time.Time) {
	if at.After(c.latest) {
		c.latest = at
	}
}

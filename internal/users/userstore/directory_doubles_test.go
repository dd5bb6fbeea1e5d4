package userstore

import (
	"context"
	"encoding/json"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"sojourn/internal/realm"
	"sojourn/internal/users/factor"
	"sojourn/internal/users/identity"
	"sojourn/internal/users/userstore/userstoretest"
)

const corp realm.Name = "/corp"

type attributes = map[string][]string

// fakeLDAP is an LDAP directory that accepts every password, and writes only the listed attributes.
type fakeLDAP struct {
	identity.DirectoryRepository

	entries  []identity.Identity
	writable []string
	err      error
	// duringBind runs after Authenticate has read the entry.
	duringBind func()
	now        func() time.Time
}

func (f *fakeLDAP) find(matches func(identity.Identity) bool) (*identity.Identity, error) {
	i := slices.IndexFunc(f.entries, matches)
	switch {
	case f.err != nil:
		return &identity.Identity{}, f.err
	case i < 0:
		return &identity.Identity{}, identity.ErrNotFound
	}
	return &f.entries[i], nil
}

func (f *fakeLDAP) findByName(name string) (*identity.Identity, error) {
	return f.find(func(e identity.Identity) bool { return e.Name == strings.TrimSuffix(name, "@example.com") })
}

func (f *fakeLDAP) Lookup(_ context.Context, _ realm.Name, name string) (identity.Identity, error) {
	e, err := f.findByName(name)
	return *e, err
}

func (f *fakeLDAP) Search(_ context.Context, _ realm.Name, attribute, value string) (identity.Identity, error) {
	e, err := f.find(func(e identity.Identity) bool { return slices.Contains(e.Attributes[attribute], value) })
	return *e, err
}

func (f *fakeLDAP) Authenticate(ctx context.Context, r realm.Name, name string, _ identity.Secret, _ identity.Guess) (identity.Verdict, identity.Identity, error) {
	e, err := f.Lookup(ctx, r, name)
	if during := f.duringBind; during != nil {
		f.duringBind = nil
		during()
	}
	return identity.Match, e, err
}

func (f *fakeLDAP) Update(_ context.Context, _ realm.Name, name string, c identity.Change) (identity.Identity, error) {
	e, err := f.findByName(name)
	if err != nil {
		return *e, err
	}
	changed := identity.Apply(*e, c)
	for _, all := range []attributes{changed.Attributes, e.Attributes} {
		for attribute := range all {
			if !slices.Equal(changed.Attributes[attribute], e.Attributes[attribute]) && !slices.Contains(f.writable, attribute) {
				return identity.Identity{}, identity.ErrReadOnly
			}
		}
	}
	*e = changed
	return changed, nil
}

func (f *fakeLDAP) ResetPassword(_ context.Context, _ realm.Name, name string, _ identity.Secret) (identity.Identity, error) {
	e, err := f.findByName(name)
	e.Directory = identity.DirectoryState{PasswordChanged: f.now()}
	return *e, err
}

// recordStore is an in-memory store that can also list and delete directory records.
type recordStore struct {
	*userstoretest.Users

	mu    sync.Mutex
	names []string
}

func (s *recordStore) PutIdentity(ctx context.Context, record identity.Identity, createOnly bool) error {
	s.mu.Lock()
	s.names = append(s.names, record.Name)
	s.mu.Unlock()
	return s.Users.PutIdentity(ctx, record, createOnly)
}

func (s *recordStore) Identities(ctx context.Context, r realm.Name, after string, _ int) (records []identity.Identity, err error) {
	for _, name := range slices.Compact(slices.Sorted(slices.Values(s.names))) {
		if record, _ := s.Identity(ctx, r, name); name > after {
			records = append(records, record)
		}
	}
	return records, nil
}

func (s *recordStore) DeleteIdentity(_ context.Context, _ realm.Name, name string) error {
	s.names = slices.DeleteFunc(s.names, func(other string) bool { return other == name })
	return nil
}

// directoryFixture is a Directory whose LDAP directory is read-only and has the user ann.
type directoryFixture struct {
	Directory

	t     *testing.T
	ldap  *fakeLDAP
	store *recordStore
	now   time.Time
}

func newDirectoryFixture(t *testing.T, inEntry attributes) *directoryFixture {
	f := &directoryFixture{t: t, store: &recordStore{Users: userstoretest.New()}, now: time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)}
	now := func() time.Time { return f.now }
	f.ldap = &fakeLDAP{now: now}
	f.Directory = Directory{LDAP: f.ldap, Local: newEmbedded(t, EmbeddedConfig{Users: f.store, Now: now})}
	f.addEntry("ann", "id-1")
	f.setInEntry(inEntry)
	return f
}

func (f *directoryFixture) addEntry(name, id string) {
	f.ldap.entries = append(f.ldap.entries, identity.Identity{Realm: corp, Name: name, InDirectory: true, Attributes: attributes{identity.AttributeID: {id}}})
}

// setInEntry changes the first entry directly in the LDAP directory.
func (f *directoryFixture) setInEntry(values attributes) {
	f.ldap.entries[0] = identity.Apply(f.ldap.entries[0], identity.SetAttributes{Attributes: values})
}

func (f *directoryFixture) lookup(name string) identity.Identity {
	f.t.Helper()
	user, err := f.Lookup(f.t.Context(), corp, name)
	if err != nil {
		f.t.Fatal(err)
	}
	return user
}

func (f *directoryFixture) trySet(name, attribute string, values ...string) error {
	_, err := f.Update(f.t.Context(), corp, name, identity.SetAttributes{Attributes: attributes{attribute: values}})
	return err
}

func (f *directoryFixture) set(name, attribute string, values ...string) {
	f.t.Helper()
	if err := f.trySet(name, attribute, values...); err != nil {
		f.t.Fatal(err)
	}
}

func (f *directoryFixture) requireValues(name, attribute string, want ...string) {
	f.t.Helper()
	if got := f.lookup(name).Attributes[attribute]; !slices.Equal(got, want) {
		f.t.Fatalf("%s of %s: got %q, want %q", attribute, name, got, want)
	}
}

// revokeNow advances the user's revocation marker as account.Editor does.
func (f *directoryFixture) revokeNow(name string, keepTokens bool) {
	f.t.Helper()
	f.set(name, identity.AttributeRevocation, f.lookup(name).Revocation().Next(f.now, identity.Digest{}, keepTokens).Values()...)
}

// encodeDevice returns a stored device. Versions with the same ID differ in their time of last use.
func encodeDevice(id string, lastUse int64) string {
	encoded, err := json.Marshal(factor.Device{UUID: id, CredentialID: "credential-" + id, LastAccess: lastUse})
	if err != nil {
		panic(err)
	}
	return string(encoded)
}

func rejectCode(context.Context, identity.Identity) (bool, error) { return false, nil }

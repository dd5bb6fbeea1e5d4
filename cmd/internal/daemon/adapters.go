package daemon

import (
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync/atomic"
	"time"

	"sojourn/actors/catalog"
	"sojourn/actors/journey"
	"sojourn/cmd/internal/realmdir"
	"sojourn/cmd/internal/secret"
	"sojourn/cmd/internal/textfile"
	"sojourn/cts"
	"sojourn/cts/session"
	"sojourn/http/api"
	"sojourn/internal/realm"
	"sojourn/internal/realm/settings"
	"sojourn/internal/unavailable"
	"sojourn/internal/users/identity"
	"sojourn/internal/users/password"
	"sojourn/internal/users/userstore"
)

// resources is the embedded store as the API knows it, with the pool that hashes
// passwords. Its errors are those that the API can explain.
type resources struct {
	people
	hashing *userstore.HashPool
	marks   marks
	// keeps leaves imported hashes as they are.
	keeps bool
	// folder is where realms come from, empty when they are only stored.
	folder string
}

// Writable implements admin.Documents.
func (r resources) Writable(kind realm.DocumentKind) error {
	if r.folder != "" && slices.Contains(realmdir.Kinds(), kind) {
		return &api.ConflictError{Reason: "Realms, settings, journeys, scripts, email templates and clients are read-only, because this server loads them from the directory " + r.folder +
			" (realmsDir): edit the files instead"}
	}
	return nil
}

// explained makes an error of the store one of the API.
func explained(err error) error {
	if errors.Is(err, cts.ErrLimit) || errors.Is(err, cts.ErrBackup) {
		return &api.InvalidError{Err: err}
	}
	return err
}

// PutIdentity tells whether the user was new: it creates first, and replaces
// only what is there.
func (r resources) PutIdentity(ctx context.Context, who identity.Identity, createOnly bool) (bool, error) {
	who, err := who.WithNewID(rand.Reader, time.Now())
	if err == nil {
		who.Hash, who.ImportedHash, err = r.imported(ctx, who.Hash)
	}
	if err != nil {
		return false, err
	}
	err = r.people.PutIdentity(ctx, who, true)
	switch {
	case err == nil:
		return true, nil
	case !errors.Is(err, cts.ErrExists):
		return false, explained(err)
	case createOnly:
		return false, nil
	}
	was, err := r.Identity(ctx, who.Realm, who.Name)
	switch {
	case err == nil:
		who = who.InheritID(was)
	case !errors.Is(err, identity.ErrNotFound):
		return false, err
	}
	return false, explained(r.people.PutIdentity(ctx, who, false))
}

// imported is a hash as it is stored, with the mark of one that another system has made.
func (r resources) imported(ctx context.Context, h identity.Hash) (identity.Hash, identity.Digest, error) {
	if !password.NeedsRehash(h, r.hashing.Params()) {
		return h, identity.Digest{}, nil
	}
	mark := r.marks.of(h)
	if r.keeps {
		return h, mark, nil
	}
	wrapped, err := r.hashing.Wrap(ctx, h)
	if err == nil && r.CheckHashSupported(wrapped) != nil { // nor may h be: the store knows
		return h, mark, nil
	}
	return wrapped, mark, err
}

// marks is the key of the marks by which imported hashes are known again.
type marks []byte

func (m marks) of(h identity.Hash) identity.Digest {
	sum := hmac.New(sha256.New, m)
	sum.Write([]byte("imported\x00" + string(h)))
	return identity.Digest(sum.Sum(nil)[:len(identity.Digest{})])
}

// Has reports whether a hash is the one of a user, or that by which the user was imported.
func (r resources) Has(who identity.Identity, h identity.Hash) bool {
	return h == who.Hash || who.ImportedHash == r.marks.of(h)
}

func (r resources) Hash(ctx context.Context, password identity.Secret) (identity.Hash, error) {
	return r.hashing.Hash(ctx, password)
}

func (r resources) PutDocument(ctx context.Context, d realm.Document, p realm.Precondition) (realm.Document, bool, error) {
	if err := r.Writable(d.Kind); err != nil && !r.givesSecret(ctx, d) {
		return d, false, err
	}
	stored, created, err := r.Configuration.PutDocument(ctx, d, p)
	return stored, created, explained(err)
}

// givesSecret reports whether a write gives a client another secret and does nothing else:
// secrets are in no folder.
func (r resources) givesSecret(ctx context.Context, d realm.Document) bool {
	if d.Kind != realm.KindClient {
		return false
	}
	was, err := r.Document(ctx, d.Kind, d.Realm, d.ID)
	return err == nil && settings.EqualExceptSecret(was.Body, d.Body)
}

func (r resources) DeleteDocument(ctx context.Context, kind realm.DocumentKind, in realm.Name, id string, p realm.Precondition) (realm.Document, error) {
	if err := r.Writable(kind); err != nil {
		return realm.Document{}, err
	}
	return r.Configuration.DeleteDocument(ctx, kind, in, id, p)
}

func (r resources) WriteDocuments(ctx context.Context, writes []realm.DocumentWrite) ([]bool, error) {
	for _, w := range writes {
		if err := r.Writable(w.Kind); err != nil {
			return nil, err
		}
	}
	existed, err := r.Configuration.WriteDocuments(ctx, writes)
	return existed, explained(err)
}

func (r resources) Restore(ctx context.Context, from io.Reader) error {
	return explained(r.Store.Restore(ctx, from))
}

// tokens is the store as package sessions knows it. Its errors are those that
// the API can explain.
type tokens struct{ *cts.Store }

func (t tokens) SetProperties(ctx context.Context, id session.ID, changes map[string]string) (session.Session, error) {
	now, err := t.Sessions.SetProperties(ctx, id, changes)
	return now, explained(err)
}

// lasting are realms, of which one that is gone still has settings: sessions
// that were made in it may be ended.
type lasting struct{ *catalog.Catalog }

func (l lasting) SettingsIncludingInactive(ctx context.Context, name realm.Name) (*realm.Settings, error) {
	settings, err := l.Catalog.SettingsIncludingInactive(ctx, name)
	if errors.Is(err, journey.ErrNoRealm) {
		defaults := realm.DefaultSettings()
		return &defaults, nil
	}
	return settings, err
}

type condition interface {
	Ready() error
	CheckDiskSpace() error
	Failed() <-chan struct{}
	Failure() error
}

// health says that a member is well when its store is, and ready while people can log in
// there, until it leaves.
type health struct {
	store   condition
	leaving *atomic.Bool
}

func (h health) Live() error { return h.store.Failure() }

func (h health) Ready() error {
	if err := h.Answers(); err != nil {
		return err
	}
	return h.store.CheckDiskSpace()
}

// Answers is Ready for who stores nothing.
func (h health) Answers() error {
	if h.leaving.Load() {
		return &unavailable.Error{Reason: "this member is shutting down", RetryAfter: time.Second}
	}
	return h.store.Ready()
}

func readKey(file string) ([]byte, error) {
	text, err := textfile.ReadArmour(file)
	if err != nil {
		return nil, fmt.Errorf("read key file: %w", err)
	}
	key, err := secret.ParseKey(text)
	if err != nil {
		return nil, fmt.Errorf("key file %s: %w", file, err)
	}
	return key, nil
}

// people is the directory of the embedded store, in which users are found by what people type or
// paste: as the text stands, since older names may have marks that nobody sees, and
// then without these (identity.Unmarked).
type people struct{ *cts.Store }

func (p people) Identity(ctx context.Context, r realm.Name, name string) (identity.Identity, error) {
	return unmarked(name, func(name string) (identity.Identity, error) { return p.Directory.Identity(ctx, r, name) })
}

func (p people) SearchIdentity(ctx context.Context, r realm.Name, attribute, value string) (identity.Identity, error) {
	return unmarked(value, func(value string) (identity.Identity, error) {
		return p.Directory.SearchIdentity(ctx, r, attribute, value)
	})
}

func (p people) UpdateIdentity(ctx context.Context, r realm.Name, name string, c identity.Change) (identity.Identity, error) {
	return unmarked(name, func(name string) (identity.Identity, error) { return p.Directory.UpdateIdentity(ctx, r, name, c) })
}

func (p people) DeleteIdentity(ctx context.Context, r realm.Name, name string) error {
	_, err := unmarked(name, func(name string) (identity.Identity, error) {
		return identity.Identity{}, p.Directory.DeleteIdentity(ctx, r, name)
	})
	return err
}

// unmarked does something with text and, where nobody is found by it, with what is
// left of it without marks.
func unmarked(text string, do func(string) (identity.Identity, error)) (identity.Identity, error) {
	found, err := do(text)
	if plain := identity.StripInvisible(text); plain != text && errors.Is(err, identity.ErrNotFound) {
		return do(plain)
	}
	return found, err
}

// rolesOf is what people may do beside looking after their own accounts. Whoever has been disabled may
// nothing any more: a directory does not tell of that, so sessions may go on.
func rolesOf(users identity.Repository, realms api.Realms) func(context.Context, session.Principal) (realm.Role, error) {
	return func(ctx context.Context, who session.Principal) (realm.Role, error) {
		found, err := users.Lookup(ctx, who.Realm, who.Username)
		if errors.Is(err, identity.ErrNotFound) || errors.Is(err, identity.ErrAmbiguous) { // who cannot log in either
			return realm.User, nil
		}
		if err != nil {
			return realm.User, err
		}
		settings, err := realms.SettingsIncludingInactive(ctx, who.Realm)
		if err != nil || found.Status == identity.Inactive && !found.LockedOut(settings.Lockout) {
			return realm.User, err
		}
		return found.Role(settings.Roles), nil
	}
}

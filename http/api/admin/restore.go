package admin

import (
	"context"
	"crypto/sha256"
	"errors"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"sojourn/http/api"
	"sojourn/http/wire"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// Archive opens backups, to take a part out of them. What is no whole backup of this cluster is an
// *api.InvalidError.
type Archive interface {
	OpenBackup(ctx context.Context, r io.Reader) (OpenBackup, error)
}

// OpenBackup is a whole backup. Each shows its documents, and then its users: those of a realm one
// after the other, in the order of identity.Key. Made is zero where it is not known.
type OpenBackup interface {
	Each(document func(realm.Document) error, user func(identity.Identity) error) error
	CreatedAt() time.Time
	Close()
}

// restoreRealm makes a realm, and all below it, what it was when a backup was made; or of its users one
// alone. Without yes=true it only tells what would be done.
//
// It compares and writes what differs. So it may end at any point and be asked for again, while people
// log in. The writes are those that every release knows. A realm that is gone appears when all of it
// is there.
func (c Config) restoreRealm(r *api.Request) error {
	within, err := realm.Parse(r.Query.Get("realm"))
	if err != nil || r.Query.Get("realm") == "" {
		return api.BadRequest("The realm parameter must be a realm path, such as /alpha")
	}
	re := &restoring{
		Config: c, r: r, within: within, user: identity.Key(identity.StripInvisible(r.Query.Get("user"))), yes: r.Query.Get("yes") == "true",
		report: wire.RealmRestore{Realm: string(within), User: r.Query.Get("user")},
		before: map[realm.Name]realm.Document{}, after: map[realm.Name]realm.Document{}, there: map[documentKey][sha256.Size]byte{},
	}
	if re.user == "" {
		if err := c.Documents.Writable(realm.KindRealm); err != nil {
			return err
		}
	}
	if re.backup, err = c.Archive.OpenBackup(r.Context(), r.HTTP.Body); err != nil {
		return err
	}
	defer re.backup.Close()
	if made := re.backup.CreatedAt(); !made.IsZero() {
		re.report.Made = &made
	}
	if err := re.run(); err != nil {
		return err
	}
	re.report.Done = re.yes
	return api.AnswerJSON(r, re.report)
}

type documentKey struct {
	kind realm.DocumentKind
	in   realm.Name
	id   string
}

// restoring is the restore of one realm.
type restoring struct {
	Config

	r      *api.Request
	backup OpenBackup
	within realm.Name
	user   string // identity.Key of the one user; empty for all, with documents
	yes    bool
	report wire.RealmRestore

	before, after map[realm.Name]realm.Document // the realms that there are, and that there will be
	there         map[documentKey][sha256.Size]byte
	writes        []realm.DocumentWrite
	size          int // of writes, in bytes
}

// eachDocument shows the documents of the backup, and reads no further.
func (re *restoring) eachDocument(show func(realm.Document) error) error {
	end := errors.New("the documents end here")
	if err := re.backup.Each(show, func(identity.Identity) error { return end }); !errors.Is(err, end) {
		return err
	}
	return nil
}

func (re *restoring) run() error {
	if err := re.realms(); err != nil {
		return err
	}
	if re.user == "" {
		if err := re.goneRealms(); err != nil {
			return err
		}
		if err := re.documents(); err != nil {
			return err
		}
	}
	if err := re.users(); err != nil {
		return err
	}
	if re.user == "" {
		return re.appear()
	}
	return nil
}

// realms finds the realms of both sides, and refuses what cannot be.
func (re *restoring) realms() error {
	all, err := re.Documents.Documents(re.r.Context(), realm.KindRealm, realm.Root)
	if err != nil {
		return err
	}
	outside := slices.DeleteFunc(slices.Clone(all), func(d realm.Document) bool { return realm.Name(d.ID).IsWithin(re.within) })
	for _, d := range all {
		re.before[realm.Name(d.ID)] = d
	}
	maps.DeleteFunc(re.before, func(name realm.Name, _ realm.Document) bool { return !name.IsWithin(re.within) })
	var names []string
	if err := re.eachDocument(func(d realm.Document) error {
		if d.Kind == realm.KindRealm {
			names = append(names, d.ID)
			if realm.Name(d.ID).IsWithin(re.within) {
				re.after[realm.Name(d.ID)] = d
			}
		}
		return nil
	}); err != nil {
		return err
	}
	if re.within == realm.Root {
		re.before[realm.Root], re.after[realm.Root] = realm.Document{}, realm.Document{}
	}
	if _, has := re.after[re.within]; !has {
		return &api.ConflictError{Reason: "The backup has no realm " + string(re.within) + "; it has " + strings.Join(append([]string{"/"}, names...), ", ")}
	}
	if _, is := re.before[re.within]; !is && re.user != "" {
		return &api.ConflictError{Reason: "There is no realm " + string(re.within) + ": restore the whole realm first"}
	}
	if parts := re.within.Segments(); len(parts) > 1 {
		parent := "/" + strings.Join(parts[:len(parts)-1], "/")
		if !slices.ContainsFunc(outside, func(d realm.Document) bool { return d.ID == parent }) {
			return &api.ConflictError{Reason: "The parent realm " + parent + " does not exist: restore it first"}
		}
	}
	for name, d := range re.after {
		if alias, other := realm.FindAliasConflict(name, realm.AliasesOf(d), outside); other != "" && re.user == "" {
			return &api.ConflictError{Reason: alias + ", an alias of " + string(name) + " in the backup, now belongs to the realm " + string(other) + ": remove the alias from that realm first"}
		}
	}
	return nil
}

// goneRealms removes the realms that the backup does not have, the lowest first.
func (re *restoring) goneRealms() error {
	for _, name := range slices.Backward(slices.Sorted(maps.Keys(re.before))) {
		if _, stays := re.after[name]; stays {
			continue
		}
		re.report.Realms.Gone++
		if err := re.everybody(name, func(some []identity.Identity) error {
			re.report.Users.Gone += len(some)
			return nil
		}); err != nil {
			return err
		}
		if !re.yes {
			continue
		}
		if err := re.empty(re.r, name); err != nil {
			return err
		}
		if _, err := re.Documents.DeleteDocument(re.r.Context(), realm.KindRealm, realm.Root, string(name), realm.Precondition{}); err != nil && !errors.Is(err, realm.ErrNoDocument) {
			return err
		}
	}
	return nil
}

// everybody shows the users of a realm, some at a time.
func (re *restoring) everybody(in realm.Name, show func([]identity.Identity) error) error {
	for after := ""; ; {
		some, err := re.Users.Identities(re.r.Context(), in, after, page)
		if err != nil || len(some) == 0 {
			return err
		}
		if err := show(some); err != nil {
			return err
		}
		after = some[len(some)-1].Name
	}
}

// ofRealm are the kinds of documents that make a realm. Versions of trees are left alone: journeys
// that have begun end on them.
func (re *restoring) ofRealm() []realm.DocumentKind {
	kinds := realm.RealmScopedKinds()
	if re.within == realm.Root {
		kinds = append(kinds, realm.KindGlobal)
	}
	return kinds
}

// documents writes those that differ and removes those that came since.
func (re *restoring) documents() error {
	for name := range re.before {
		if _, stays := re.after[name]; !stays {
			continue
		}
		for _, kind := range re.ofRealm() {
			all, err := re.Documents.Documents(re.r.Context(), kind, name)
			if err != nil {
				return err
			}
			for _, d := range all {
				re.there[documentKey{kind, name, d.ID}] = sha256.Sum256(d.Body)
			}
		}
	}
	if err := re.eachDocument(re.document); err != nil {
		return err
	}
	for key := range re.there {
		re.report.Documents.Gone++
		if err := re.write(realm.DocumentWrite{Document: realm.Document{Kind: key.kind, Realm: key.in, ID: key.id}, Delete: true}); err != nil {
			return err
		}
	}
	return re.flush()
}

func (re *restoring) document(d realm.Document) error {
	if _, ours := re.after[d.Realm]; !ours || !slices.Contains(re.ofRealm(), d.Kind) {
		return nil
	}
	key := documentKey{d.Kind, d.Realm, d.ID}
	sum, was := re.there[key]
	delete(re.there, key)
	switch {
	case !was:
		re.report.Documents.Back++
	case sum != sha256.Sum256(d.Body):
		re.report.Documents.Changed++
	default:
		return nil
	}
	return re.write(realm.DocumentWrite{Document: d})
}

// Writes that are made together, and so in one step, as far as the store makes them.
const (
	maxWrites     = 4096
	maxWritesSize = 2 << 20
)

func (re *restoring) write(w realm.DocumentWrite) error {
	if !re.yes {
		return nil
	}
	if len(re.writes) == maxWrites || re.size+len(w.Body) > maxWritesSize {
		if err := re.flush(); err != nil {
			return err
		}
	}
	re.writes, re.size = append(re.writes, w), re.size+len(w.Body)
	return nil
}

func (re *restoring) flush() error {
	if len(re.writes) == 0 {
		return nil
	}
	_, err := re.Documents.WriteDocuments(re.r.Context(), re.writes)
	re.writes, re.size = nil, 0
	return err
}

// appear writes the realms themselves.
func (re *restoring) appear() error {
	for _, name := range slices.Sorted(maps.Keys(re.after)) {
		was, is := re.before[name]
		switch {
		case !is:
			re.report.Realms.Back++
		case string(was.Body) != string(re.after[name].Body):
			re.report.Realms.Changed++
		default:
			continue
		}
		if err := re.write(realm.DocumentWrite{Document: re.after[name]}); err != nil {
			return err
		}
	}
	return re.flush()
}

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

	"sojourn/actors/account"
	"sojourn/http/api"
	"sojourn/http/journeyhistory"
	"sojourn/http/service/config"
	"sojourn/http/wire"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// Archive opens backups in order to restore parts of them. A truncated backup, or one from another
// cluster, results in an *api.InvalidError.
type Archive interface {
	OpenBackup(ctx context.Context, r io.Reader) (BackupReader, error)
}

// BackupReader reads a complete backup. Each visits all documents and then all users, grouped by
// realm and sorted by identity.Key. CreatedAt returns the zero time if the backup does not record
// its creation time.
type BackupReader interface {
	Each(document func(realm.Document) error, user func(identity.Identity) error) error
	CreatedAt() time.Time
	Close()
}

// restoreRealm restores a realm and its subrealms, or a single user, from the backup in the request
// body. Without yes=true, it is a dry run that only reports the changes.
//
// It writes only the differences, so it is safe to interrupt and repeat while users log in. A deleted
// realm admits logins only after all its contents have been restored.
func (c Config) restoreRealm(r *api.Request) error {
	rootRealm, err := realm.Parse(r.Query.Get("realm"))
	if err != nil || r.Query.Get("realm") == "" {
		return api.BadRequest("The realm parameter must be a realm path, such as /alpha")
	}
	actor := r.PlainActor()
	actor.Bulk = true
	rr := &realmRestorer{
		Config: c, r: r, rootRealm: rootRealm, userKey: identity.Key(identity.StripInvisible(r.Query.Get("user"))), commit: r.Query.Get("yes") == "true",
		actor:         actor,
		report:        wire.RealmRestore{Realm: string(rootRealm), User: r.Query.Get("user")},
		currentRealms: map[realm.Name]realm.Document{}, backupRealms: map[realm.Name]realm.Document{}, currentHashes: map[documentKey][sha256.Size]byte{},
	}
	if rr.userKey == "" {
		if err := c.Service.Writable(realm.KindRealm); err != nil {
			return err
		}
	}
	if rr.backup, err = c.Archive.OpenBackup(r.Context(), r.HTTP.Body); err != nil {
		return err
	}
	defer rr.backup.Close()
	if err := r.Reauthorize(); err != nil {
		return err
	}
	if createdAt := rr.backup.CreatedAt(); !createdAt.IsZero() {
		rr.report.Made = &createdAt
	}
	if err := rr.run(); err != nil {
		return err
	}
	rr.report.Done = rr.commit
	return api.WriteJSON(r, rr.report)
}

type documentKey struct {
	kind  realm.DocumentKind
	realm realm.Name
	id    string
}

// realmRestorer holds the state of one restoreRealm request.
type realmRestorer struct {
	Config

	r         *api.Request
	actor     account.Actor
	backup    BackupReader
	rootRealm realm.Name
	userKey   string // identity.Key of the only user to restore; empty to restore the whole realm
	commit    bool
	report    wire.RealmRestore

	currentRealms, backupRealms map[realm.Name]realm.Document // the realm documents under rootRealm, in the store and in the backup
	currentHashes               map[documentKey][sha256.Size]byte
	writes                      []realm.DocumentWrite
	writesSize                  int // total size of the queued writes, in bytes
}

// eachDocument calls visit for each document in the backup, and stops before reading the users.
func (rr *realmRestorer) eachDocument(visit func(realm.Document) error) error {
	errStop := errors.New("the documents end here")
	if err := rr.backup.Each(visit, func(identity.Identity) error { return errStop }); !errors.Is(err, errStop) {
		return err
	}
	return nil
}

// run restores the selected realms, or the selected user, from the backup. Missing realms are
// declared first as incomplete, and get the document from the backup last.
func (rr *realmRestorer) run() error {
	if err := rr.loadRealms(); err != nil {
		return err
	}
	if rr.userKey == "" {
		if err := rr.deleteExtraRealms(); err != nil {
			return err
		}
		if err := rr.declareMissingRealms(); err != nil {
			return err
		}
		if err := rr.restoreDocuments(); err != nil {
			return err
		}
	}
	if err := rr.restoreUsers(); err != nil {
		return err
	}
	if rr.userKey != "" {
		return nil
	}
	if err := rr.eachDocument(rr.restoreMissingTests); err != nil {
		return err
	}
	return rr.restoreRealmDocuments()
}

// loadRealms collects the affected realms from the store and from the backup. It returns a conflict
// if the realm is not in the backup, its parent does not exist, or one of its aliases now belongs
// to another realm.
func (rr *realmRestorer) loadRealms() error {
	all, err := rr.documents.Documents(rr.r.Context(), realm.KindRealm, realm.Root)
	if err != nil {
		return err
	}
	outside := slices.DeleteFunc(slices.Clone(all), func(d realm.Document) bool { return realm.Name(d.ID).IsWithin(rr.rootRealm) })
	for _, d := range all {
		rr.currentRealms[realm.Name(d.ID)] = d
	}
	maps.DeleteFunc(rr.currentRealms, func(name realm.Name, _ realm.Document) bool { return !name.IsWithin(rr.rootRealm) })
	var names []string
	if err := rr.eachDocument(func(d realm.Document) error {
		if d.Kind == realm.KindRealm {
			names = append(names, d.ID)
			if realm.Name(d.ID).IsWithin(rr.rootRealm) {
				rr.backupRealms[realm.Name(d.ID)] = d
			}
		}
		return nil
	}); err != nil {
		return err
	}
	if rr.rootRealm == realm.Root {
		rr.currentRealms[realm.Root], rr.backupRealms[realm.Root] = realm.Document{}, realm.Document{}
	}
	if _, found := rr.backupRealms[rr.rootRealm]; !found {
		return &api.ConflictError{Reason: "The backup has no realm " + string(rr.rootRealm) + "; it has " + strings.Join(append([]string{"/"}, names...), ", ")}
	}
	if _, exists := rr.currentRealms[rr.rootRealm]; !exists && rr.userKey != "" {
		return &api.ConflictError{Reason: "There is no realm " + string(rr.rootRealm) + ": restore the whole realm first"}
	}
	if parts := rr.rootRealm.Segments(); len(parts) > 1 {
		parent := "/" + strings.Join(parts[:len(parts)-1], "/")
		if !slices.ContainsFunc(outside, func(d realm.Document) bool { return d.ID == parent }) {
			return &api.ConflictError{Reason: "The parent realm " + parent + " does not exist: restore it first"}
		}
	}
	for name, d := range rr.backupRealms {
		if state := realm.StateOf(d); state != realm.Complete && rr.userKey == "" {
			return &api.ConflictError{Reason: "The backup has only a part of the realm " + string(name) + ", whose state was " + string(state) + ": use another backup"}
		}
		if alias, other := realm.FindAliasConflict(name, realm.AliasesOf(d), outside); other != "" && rr.userKey == "" {
			return &api.ConflictError{Reason: alias + ", an alias of " + string(name) + " in the backup, now belongs to the realm " + string(other) + ": remove the alias from that realm first"}
		}
	}
	return nil
}

// deleteExtraRealms deletes the subrealms that are not in the backup, children before parents.
func (rr *realmRestorer) deleteExtraRealms() error {
	for _, name := range slices.Backward(slices.Sorted(maps.Keys(rr.currentRealms))) {
		if _, inBackup := rr.backupRealms[name]; inBackup {
			continue
		}
		rr.report.Realms.Gone++
		if err := rr.eachUserBatch(name, func(batch []identity.Identity) error {
			rr.report.Users.Gone += len(batch)
			return nil
		}); err != nil {
			return err
		}
		if !rr.commit {
			continue
		}
		if err := rr.deleteAndWait(rr.r, rr.currentRealms[name]); err != nil {
			return err
		}
	}
	return nil
}

// declareMissingRealms creates the realms that only the backup has, so that they accept its data. They
// admit no logins until restoreRealmDocuments has run.
func (rr *realmRestorer) declareMissingRealms() error {
	for _, name := range slices.Sorted(maps.Keys(rr.backupRealms)) {
		if _, exists := rr.currentRealms[name]; exists {
			continue
		}
		d, err := realm.WithState(rr.backupRealms[name], realm.Restoring)
		if err != nil {
			return err
		}
		writes := []realm.DocumentWrite{{Document: d}}
		if rr.InitialKeys != nil {
			writes = append(writes, rr.InitialKeys(name)...)
		}
		for _, w := range writes {
			if err := rr.queueWrite(w); err != nil {
				return err
			}
		}
	}
	return rr.flush()
}

// eachUserBatch calls visit with all current users of a realm, one page at a time.
func (rr *realmRestorer) eachUserBatch(realmName realm.Name, visit func([]identity.Identity) error) error {
	for after := ""; ; {
		batch, err := rr.Users.Identities(rr.r.Context(), realmName, after, pageSize)
		if err != nil || len(batch) == 0 {
			return err
		}
		if err := visit(batch); err != nil {
			return err
		}
		after = batch[len(batch)-1].Name
	}
}

// documentKinds returns the kinds of documents to restore from a backup. The stored
// snapshots of journey versions are left untouched, because logins in progress still need them.
func (rr *realmRestorer) documentKinds() []realm.DocumentKind {
	kinds := append(rr.Service.Kinds.Portable(), realm.KindRegistration)
	if rr.rootRealm == realm.Root {
		kinds = append(kinds, realm.KindGlobal)
	}
	return kinds
}

// restoreDocuments writes the documents that differ from the backup and deletes the documents that
// are not in the backup.
func (rr *realmRestorer) restoreDocuments() error {
	for name := range rr.currentRealms {
		if _, inBackup := rr.backupRealms[name]; !inBackup {
			continue
		}
		for _, kind := range rr.documentKinds() {
			all, err := rr.documents.Documents(rr.r.Context(), kind, name)
			if err != nil {
				return err
			}
			for _, d := range all {
				rr.currentHashes[documentKey{kind, name, d.ID}] = sha256.Sum256(d.Body)
			}
		}
	}
	if err := rr.eachDocument(rr.restoreDocument); err != nil {
		return err
	}
	for key := range rr.currentHashes {
		rr.report.Documents.Gone++
		if err := rr.queueWrite(realm.DocumentWrite{Document: realm.Document{Kind: key.kind, Realm: key.realm, ID: key.id}, Delete: true}); err != nil {
			return err
		}
	}
	return rr.flush()
}

// restoreDocument queues a write for a document from the backup if it belongs to a restored realm
// and the stored version is missing or different.
func (rr *realmRestorer) restoreDocument(d realm.Document) error {
	if _, inScope := rr.backupRealms[d.Realm]; !inScope || !slices.Contains(rr.documentKinds(), d.Kind) {
		return nil
	}
	key := documentKey{d.Kind, d.Realm, d.ID}
	hash, exists := rr.currentHashes[key]
	delete(rr.currentHashes, key)
	switch {
	case !exists:
		rr.report.Documents.Back++
	case d.Kind == realm.KindRegistration: // the stored one differs only in a later expiry or its first user
		return nil
	case hash != sha256.Sum256(d.Body):
		rr.report.Documents.Changed++
	default:
		return nil
	}
	return rr.queueWrite(realm.DocumentWrite{Document: d})
}

// maxBatchBytes limits the documents in one transaction, which every member holds in memory and applies
// while logins wait. For the same reason, each of the unlimited number of users has a transaction of its own.
const maxBatchBytes = 32 << 20

// queueWrite adds a document write to the current batch, and flushes the batch first if it is full.
// It does nothing in a dry run.
func (rr *realmRestorer) queueWrite(w realm.DocumentWrite) error {
	if !rr.commit {
		return nil
	}
	if rr.writesSize+len(w.Body) > maxBatchBytes {
		if err := rr.flush(); err != nil {
			return err
		}
	}
	rr.writes, rr.writesSize = append(rr.writes, w), rr.writesSize+len(w.Body)
	return nil
}

// flush stores the queued document writes as one batch.
func (rr *realmRestorer) flush() error {
	if len(rr.writes) == 0 {
		return nil
	}
	_, err := rr.apply(rr.r, func(_ Config, tx *config.Tx) error { return tx.Restore(rr.r.Context(), rr.writes...) })
	rr.writes, rr.writesSize = nil, 0
	return err
}

// restoreRealmDocuments writes the documents that define the realms themselves, which makes deleted
// realms visible again.
func (rr *realmRestorer) restoreRealmDocuments() error {
	for _, name := range slices.Sorted(maps.Keys(rr.backupRealms)) {
		current, exists := rr.currentRealms[name]
		switch {
		case !exists:
			rr.report.Realms.Back++
		case string(current.Body) != string(rr.backupRealms[name].Body):
			rr.report.Realms.Changed++
		default:
			continue
		}
		if err := rr.queueWrite(realm.DocumentWrite{Document: rr.backupRealms[name]}); err != nil {
			return err
		}
	}
	return rr.flush()
}

// restoreMissingTests stores d if it is the test file of a journey in a restored realm, and that journey has
// none. The realm must exist already, because creating a realm deletes the test files under its name.
func (rr *realmRestorer) restoreMissingTests(d realm.Document) error {
	if _, inScope := rr.backupRealms[d.Realm]; !inScope || d.Kind != journeyhistory.KindTests {
		return nil
	}
	if _, err := rr.Attachments.Document(rr.r.Context(), d.Kind, d.Realm, d.ID); !errors.Is(err, realm.ErrNoDocument) {
		return err
	}
	rr.report.Documents.Back++
	if !rr.commit {
		return nil
	}
	if _, _, err := rr.Attachments.PutDocument(rr.r.Context(), d, realm.Precondition{IfNoneMatch: true}); !errors.Is(err, realm.ErrConflict) {
		return err
	}
	return nil
}

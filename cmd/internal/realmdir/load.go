package realmdir

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"slices"

	"sojourn/cts/record"
	"sojourn/http/service/config"
	"sojourn/internal/realm"
)

// Check returns the errors that a new installation would find in the realms directory dir.
func Check(ctx context.Context, dir string, e config.Environment) (errs []error) {
	fsys := os.DirFS(dir)
	files, err := readRealmFiles(fsys)
	if err != nil {
		return []error{err}
	}
	l := loader{service: config.NewOffline(e), log: slog.New(slog.DiscardHandler), isDryRun: true}
	loaded, err := l.load(ctx, dir, fsys, files)
	if err != nil {
		return []error{err}
	}
	for _, e := range loaded.Errors {
		errs = append(errs, e)
	}
	return errs
}

// loader makes a realms directory the whole configuration. Unlike "sojourn realms apply", it has no one to turn to,
// so it applies what is valid, and retains the stored version of the rest.
type loader struct {
	service  *config.Service
	log      *slog.Logger
	isDryRun bool

	dir    *Directory
	stored []realm.Document
}

func (l *loader) load(ctx context.Context, name string, fsys fs.FS, files []realmFile) (*Directory, error) {
	exported, err := l.service.Export(ctx, realm.Root, false)
	if err != nil {
		return nil, fmt.Errorf("read stored configuration: %w", err)
	}
	l.stored = DocumentsOf(exported)
	if l.dir, err = readFiles(name, fsys, files, ReadOptions{Environment: l.service.Environment, Getenv: os.Getenv, Stored: l.stored}); err != nil {
		return nil, err
	}
	for {
		err := l.reconcile(ctx, l.desired())
		if errors.Is(err, record.ErrTooLarge) {
			err = l.reconcileInParts(ctx, l.desired())
		}
		refusals, isRefused := errors.AsType[config.Refusals](err)
		if !isRefused {
			return l.dir, err
		}
		if !l.dir.reject(config.Remarks(refusals)) {
			return l.dir, fmt.Errorf("store configuration: %w", err)
		}
	}
}

// desired returns the valid part of the directory.
func (l *loader) desired() config.Desired {
	desired := l.dir.Desired(realm.Root)
	desired.Global = true
	desired.AllowsUnresolved = true // a follower may have the value, and journeys of PingAM have many without effect
	desired.Realms = []realm.Name{realm.Root}
	isServed := map[realm.Name]bool{}
	for _, d := range l.stored {
		isServed[d.Realm] = isServed[d.Realm] || d.Kind == realm.KindTree || d.Kind == realm.KindAuthChain
		if d.Kind == realm.KindRealm {
			desired.Realms = append(desired.Realms, realm.Name(d.ID))
		}
	}
	desired.Documents = slices.DeleteFunc(desired.Documents, l.dir.isHeldBack)
	closed := map[realm.Name]bool{}
	desired.Documents = slices.DeleteFunc(desired.Documents, func(d realm.Document) bool {
		grantsLogin := l.service.Kinds.Of(d.Kind).GrantsLogin
		if !grantsLogin || isServed[d.Realm] || !l.dir.lacksSettings(d.Realm) { // the defaults could admit users whom the settings keep out
			return false
		}
		if !closed[d.Realm] {
			l.log.Error("a realm in realmsDir accepts no logins until its settings file is valid", "realm", d.Realm)
		}
		closed[d.Realm] = true
		return true
	})
	for i, d := range desired.Documents {
		if d.Body == nil && l.dir.mayDelete(d) {
			desired.Documents[i] = config.RealmDocument(realm.Name(d.ID), nil)
		}
	}
	desired.Deletes = func(d realm.Document) bool {
		kind := l.service.Kinds.Of(d.Kind)
		state := l.dir.scopes[scopeOf(d)]
		isOwned := kind.InFiles || !kind.HasData && state != nil && state.sections[kind.Form.Section]
		return isOwned && !closed[d.Realm] && l.dir.mayDelete(d)
	}
	return desired
}

func (l *loader) reconcile(ctx context.Context, desired config.Desired) (err error) {
	var difference config.Difference
	change := func(tx *config.Tx) (err error) {
		difference, err = tx.Reconcile(ctx, desired)
		return err
	}
	if l.isDryRun {
		_, err = l.service.DryRun(ctx, change)
	} else {
		_, err = l.service.Apply(ctx, l.log, change)
	}
	if err != nil {
		return err
	}
	if desired.Global {
		for _, unresolved := range config.Remarks(difference.Unresolved) {
			l.dir.Errors = append(l.dir.Errors, l.dir.Locate(unresolved))
		}
	}
	changed := 0
	for _, c := range difference.Changes {
		changed += len(c.Objects)
	}
	if changed > 0 && !l.isDryRun {
		l.log.Info("applied realmsDir", "changed", changed, "faults", len(l.dir.Errors))
	}
	return nil
}

// partBytes is the size of the documents in one transaction, if the store cannot take all of them at once.
const partBytes = 4 << 20

// reconcileInParts stores the documents in the order of their kinds, so that settings precede journeys, and deletes last.
func (l *loader) reconcileInParts(ctx context.Context, desired config.Desired) error {
	part := config.Desired{AllowsUnresolved: true, Deletes: func(realm.Document) bool { return false }}
	size := 0
	for _, kind := range l.service.Kinds {
		for _, d := range desired.Documents {
			if d.Kind != kind.Name {
				continue
			}
			part.Documents = append(part.Documents, d)
			if size += len(d.Body); size < partBytes {
				continue
			}
			if err := l.reconcile(ctx, part); err != nil {
				return err
			}
			part.Documents = nil
			size = 0
		}
	}
	return l.reconcile(ctx, desired)
}

package users

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"sync"

	"golang.org/x/sync/errgroup"

	"sojourn/actors/account"
	"sojourn/http/api"
	"sojourn/http/wire"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
	"sojourn/internal/users/identity"
)

// Limits of an import.
const (
	importers       = 32 // users being stored at a time: writes share flushes
	maxImportErrors = 20 // lines whose error is told
)

// importAll stores users from JSON lines, each a wire.User. A line that cannot
// be taken is counted and does not keep the others from coming in; a store that
// is not available ends the import, which may then simply be repeated. Users
// that exist stay as they are; with overwrite=true they get what their line names, and
// keep the rest, unless their line has another ID: then the account is replaced.
func (c Config) importAll(r *api.Request) error {
	in := &importer{Config: c, r: r, unique: c.newUniqueness(r), overwrite: r.Query.Get("overwrite") == "true"}
	in.actor = account.Actor{Cause: cause(r), Transaction: r.TransactionID(), Bulk: true}
	in.report.Errors = []wire.ImportError{}
	group, ctx := errgroup.WithContext(r.Context())
	group.SetLimit(importers)
	lines := bufio.NewScanner(r.HTTP.Body)
	lines.Buffer(make([]byte, 0, 4<<10), maxUserLine)
	for n := 1; lines.Scan() && ctx.Err() == nil; n++ {
		line := lines.Bytes()
		if n == 1 {
			line = bytes.TrimPrefix(line, []byte("\ufeff"))
		}
		line = bytes.TrimSpace(line)
		if len(line) == 0 {
			continue
		}
		line = bytes.Clone(line)
		group.Go(func() error { return in.line(ctx, n, line) })
	}
	if err := group.Wait(); err != nil {
		return err
	}
	switch err := lines.Err(); {
	case errors.Is(err, bufio.ErrTooLong):
		return api.ErrTooLarge
	case err != nil:
		return api.BodyError(err)
	}
	slices.SortFunc(in.report.Errors, func(a, b wire.ImportError) int { return a.Line - b.Line })
	return api.WriteJSON(r, in.report)
}

type importer struct {
	Config

	r         *api.Request
	actor     account.Actor
	unique    *uniqueness
	overwrite bool

	mu     sync.Mutex
	report wire.ImportReport
}

func (in *importer) line(ctx context.Context, n int, line []byte) error {
	created, err := in.store(ctx, line)
	var outage *unavailable.Error
	if errors.As(err, &outage) || errors.Is(err, identity.ErrUnavailable) ||
		errors.Is(err, identity.ErrOverloaded) || ctx.Err() != nil {
		return err
	}
	in.mu.Lock()
	defer in.mu.Unlock()
	switch {
	case err != nil:
		in.report.Failed++
		if len(in.report.Errors) < maxImportErrors {
			in.report.Errors = append(in.report.Errors, wire.ImportError{Line: n, Message: in.reason(err)})
		}
	case created:
		in.report.Created++
	case in.overwrite:
		in.report.Replaced++
	default:
		in.report.Existing++
	}
	return nil
}

// reason is the text of an error that the table of errors has, nothing of any
// other.
func (in *importer) reason(err error) string {
	if syntax, ok := errors.AsType[*wire.SyntaxError](err); ok {
		return syntax.Error()
	}
	told, _ := in.r.ToAPIError(err)
	return cmp.Or(told.Message, api.ReasonPhrase(told.Status))
}

func (in *importer) store(ctx context.Context, line []byte) (created bool, err error) {
	var u wire.User
	if err := u.UnmarshalJSON(line); err != nil {
		return false, err
	}
	if err := checkUser(u); err != nil {
		return false, err
	}
	if err := identity.CheckName(identity.StripInvisible(u.Name)); err != nil {
		return false, err
	}
	id, err := takeID(&u)
	if err != nil {
		return false, err
	}
	for range maxImportTries {
		found, err := in.Store.Identity(ctx, in.r.Realm, u.Name)
		switch {
		case errors.Is(err, identity.ErrNotFound):
			i, err := in.newIdentity(ctx, in.r, withID(u, cmp.Or(id, u.StableID)))
			if err != nil {
				return false, err
			}
			if created, err := in.unique.create(ctx, i); created || err != nil {
				return created, err
			}
		case err != nil || !in.overwrite:
			return false, err
		default:
			if id == "" || found.InDirectory || strings.EqualFold(id, found.StableID()) {
				err = in.change(ctx, found, u)
			} else {
				err = in.replace(ctx, found, withID(u, id))
			}
			if !errors.Is(err, realm.ErrConflict) {
				return false, err
			}
		}
	}
	return false, realm.ErrConflict
}

// withID returns a user with the attribute for an ID, unless that is empty.
func withID(u wire.User, id string) wire.User {
	if id != "" {
		attributes := map[string][]string{identity.AttributeID: {id}}
		maps.Copy(attributes, u.Attributes)
		u.Attributes = attributes
	}
	return u
}

// replace deletes an account and creates another with its name, which inherits nothing. The old account
// is disabled first and deleted last, so that an interrupted import leaves it no sessions.
func (in *importer) replace(ctx context.Context, old identity.Identity, u wire.User) error {
	next, err := in.newIdentity(ctx, in.r, u)
	if err != nil {
		return err
	}
	if err := in.unique.checkNew(ctx, next); err != nil {
		return err
	}
	disable := identity.CompareAndSet{Seen: old.Fingerprint(in.r.Now), At: in.r.Now, Status: identity.Inactive}
	if _, err := in.Editor.Apply(ctx, old.Realm, old.Name, account.Edit{Change: disable}, in.actor); err != nil {
		return err
	}
	if err := in.expel(ctx, in.r, old.Name); err != nil {
		return err
	}
	if err := in.Store.DeleteIdentity(ctx, old.Realm, old.Name); err != nil {
		return err
	}
	created, err := in.unique.create(ctx, next)
	if err == nil && !created {
		err = realm.ErrConflict
	}
	return err
}

// maxImportTries is how often a line is tried whose user others change meanwhile.
const maxImportTries = 5

// change gives a user what a line names. Lists of users are imported again and again: what
// is as it was changes nothing, so that a running lock goes on. The account keeps its ID.
func (in *importer) change(ctx context.Context, found identity.Identity, u wire.User) error {
	edit, err := in.changesTo(ctx, in.r, in.unique, found, u)
	if err != nil {
		return err
	}
	if edit.Hash != "" && in.Store.Has(found, edit.Hash) {
		edit.Hash = ""
	}
	if edit.Status == cmp.Or(found.Status, identity.Active) && !found.LockedOut(in.r.Settings.Lockout) {
		edit.Status = ""
	}
	maps.DeleteFunc(edit.Attributes, func(name string, values []string) bool { return slices.Equal(values, found.Attributes[name]) })
	if len(edit.Changes()) == 0 && edit.Admin == nil {
		return nil
	}
	edit.Seen, edit.At = found.Fingerprint(in.r.Now), in.r.Now
	if _, err := in.Editor.Apply(ctx, found.Realm, found.Name, account.Edit{Change: edit}, in.actor); err != nil {
		return err
	}
	switch {
	case edit.Status == identity.Inactive:
		return in.Sessions.EndForDisabledAccount(in.r.AuditContext(ctx), cause(in.r), in.r.Realm, found.Name)
	case edit.Hash != "", edit.Admin != nil && !*edit.Admin:
		return in.expel(ctx, in.r, found.Name)
	}
	return nil
}

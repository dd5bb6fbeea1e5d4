package users

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"

	"golang.org/x/sync/errgroup"

	"sojourn/actors/account"
	"sojourn/actors/callback"
	"sojourn/http/api"
	"sojourn/http/wire"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
	"sojourn/internal/users/factor"
	"sojourn/internal/users/identity"
)

// Limits for user imports.
const (
	importConcurrency = 32 // users stored in parallel, so that their writes share disk flushes
	maxImportErrors   = 20 // failed lines that the response describes in detail
)

// importUsers creates users from a request body of JSON lines, one wire.User per line. An invalid
// line is counted and skipped. A store outage aborts the import, which is safe to repeat.
//
// Existing users are left unchanged unless the request has overwrite=true. In that case, the fields
// in the line are updated and the others are kept. If the line has a different user ID, the account
// is replaced.
func (c Config) importUsers(r *api.Request) error {
	im := &importer{Config: c, r: r, unique: c.newUniquenessChecker(r), overwrite: r.Query.Get("overwrite") == "true"}
	im.actor = account.Actor{Cause: sessionEndCause(r), Transaction: r.TransactionID(), Bulk: true}
	im.report.Errors = []wire.ImportError{}
	group, ctx := errgroup.WithContext(r.Context())
	group.SetLimit(importConcurrency)
	lines := bufio.NewScanner(r.HTTP.Body)
	lines.Buffer(make([]byte, 0, 4<<10), maxImportLineBytes)
	for lineNum := 1; lines.Scan() && ctx.Err() == nil; lineNum++ {
		line := lines.Bytes()
		if lineNum == 1 {
			line = bytes.TrimPrefix(line, []byte("\ufeff"))
		}
		line = bytes.TrimSpace(line)
		if len(line) == 0 {
			continue
		}
		line = bytes.Clone(line)
		group.Go(func() error { return im.importLine(ctx, lineNum, line) })
	}
	if err := group.Wait(); err != nil {
		return im.describeInterruption(err)
	}
	switch err := lines.Err(); {
	case errors.Is(err, bufio.ErrTooLong):
		return api.ErrTooLarge
	case err != nil:
		return api.BodyError(err)
	}
	slices.SortFunc(im.report.Errors, func(a, b wire.ImportError) int { return a.Line - b.Line })
	return api.WriteJSON(r, im.report)
}

// importer holds the state of one import request.
type importer struct {
	Config

	r         *api.Request
	actor     account.Actor
	unique    *uniquenessChecker
	overwrite bool

	mu     sync.Mutex
	report wire.ImportReport
	// newLines lists the input line numbers of the users that this import has created, or may have.
	// If the import is interrupted, the error response includes them, so that a client that retries
	// can still count these users as created.
	newLines []string
}

// describeInterruption adds the lines of new users to the error response for err, so that a client
// that repeats the import can still count those users as created.
func (im *importer) describeInterruption(err error) error {
	apiErr, known := im.r.ToAPIError(err)
	if !known {
		return err
	}
	apiErr.Detail = []callback.Entry{{Name: wire.DetailNewLines, Value: strings.Join(im.newLines, ",")}}
	return fmt.Errorf("%w (%w)", apiErr, err)
}

// importLine imports one line and records the result in the report. It returns an error only if the
// whole import must stop, because of an outage, overload or cancellation.
func (im *importer) importLine(ctx context.Context, lineNum int, line []byte) error {
	created, err := im.storeLine(ctx, line)
	im.mu.Lock()
	defer im.mu.Unlock()
	if created {
		im.newLines = append(im.newLines, strconv.Itoa(lineNum))
	}
	var outage *unavailable.Error
	if errors.As(err, &outage) || errors.Is(err, identity.ErrUnavailable) ||
		errors.Is(err, identity.ErrOverloaded) || ctx.Err() != nil {
		return err
	}
	switch {
	case err != nil:
		im.report.Failed++
		if len(im.report.Errors) < maxImportErrors {
			im.report.Errors = append(im.report.Errors, wire.ImportError{Line: lineNum, Message: im.errorMessage(err)})
		}
	case created:
		im.report.Created++
	case im.overwrite:
		im.report.Replaced++
	default:
		im.report.Existing++
	}
	return nil
}

// errorMessage returns the message to report for a failed line. Errors that have no API mapping get
// a generic message, so that internal details do not leak.
func (im *importer) errorMessage(err error) string {
	if syntax, ok := errors.AsType[*wire.SyntaxError](err); ok {
		return syntax.Error()
	}
	apiErr, _ := im.r.ToAPIError(err)
	return cmp.Or(apiErr.Message, api.ReasonPhrase(apiErr.Status))
}

// storeLine parses one import line and creates the user, or updates an existing user if overwriting
// is enabled. It retries after concurrent changes. If it returns an error and created is true, the
// user did not exist and may have been stored.
func (im *importer) storeLine(ctx context.Context, line []byte) (created bool, err error) {
	var u wire.User
	if err := u.UnmarshalJSON(line); err != nil {
		return false, err
	}
	if err := validateUser(u); err != nil {
		return false, err
	}
	if err := identity.CheckName(identity.StripInvisible(u.Name)); err != nil {
		return false, err
	}
	id, err := extractID(&u)
	if err != nil {
		return false, err
	}
	for range maxImportAttempts {
		stored, err := im.Store.Identity(ctx, im.r.Realm, u.Name)
		switch {
		case errors.Is(err, identity.ErrNotFound):
			user, err := im.newIdentity(ctx, im.r, withID(u, cmp.Or(id, u.StableID)))
			if err != nil {
				return false, err
			}
			if created, err := im.unique.create(ctx, user); created || err != nil {
				return true, err
			}
		case err != nil || !im.overwrite:
			return false, err
		default:
			if id == "" || stored.InDirectory || strings.EqualFold(id, stored.StableID()) {
				err = im.overwriteUser(ctx, stored, u)
			} else {
				err = im.replaceUser(ctx, stored, withID(u, id))
			}
			if !errors.Is(err, realm.ErrConflict) {
				return false, err
			}
		}
	}
	return false, realm.ErrConflict
}

// withID returns u with its ID attribute set to id, or u unchanged if id is empty.
func withID(u wire.User, id string) wire.User {
	if id != "" {
		attributes := map[string][]string{identity.AttributeID: {id}}
		maps.Copy(attributes, u.Attributes)
		u.Attributes = attributes
	}
	return u
}

// replaceUser deletes the old account and creates a new one with the same name, which inherits
// nothing. The old account is disabled and its sessions are ended before the deletion, so that an
// interrupted import leaves no sessions behind.
func (im *importer) replaceUser(ctx context.Context, old identity.Identity, u wire.User) error {
	next, err := im.newIdentity(ctx, im.r, u)
	if err != nil {
		return err
	}
	if err := im.unique.checkNew(ctx, next); err != nil {
		return err
	}
	if err := im.checkEmailsFree(ctx, im.r, next); err != nil {
		return err
	}
	disable := identity.CompareAndSet{Fingerprint: old.Fingerprint(im.r.Now), At: im.r.Now, Status: identity.Inactive}
	if _, err := im.Editor.Apply(ctx, old.Realm, old.Name, account.Edit{Change: disable}, im.actor); err != nil {
		return err
	}
	if err := im.endAllUserSessions(ctx, im.r, old.Name); err != nil {
		return err
	}
	if err := im.Store.DeleteIdentity(ctx, old.Realm, old.Name); err != nil {
		return err
	}
	created, err := im.unique.create(ctx, next)
	if err == nil && !created {
		err = realm.ErrConflict
	}
	return err
}

// maxImportAttempts limits the attempts to import one line while its user is being changed
// concurrently.
const maxImportAttempts = 5

// overwriteUser updates an existing user from an import line, keeping the user's ID. Unchanged
// values are not written, so that importing the same file again does not end sessions or clear a
// temporary lockout.
func (im *importer) overwriteUser(ctx context.Context, stored identity.Identity, u wire.User) error {
	u.Attributes = attributesToOverwrite(stored, u.Attributes)
	edit, err := im.buildChange(ctx, im.r, im.unique, stored, u)
	if err != nil {
		return err
	}
	if edit.Hash != "" && im.Store.HasPasswordHash(stored, edit.Hash) {
		edit.Hash = ""
	}
	if edit.Status == cmp.Or(stored.Status, identity.Active) && !stored.LockedOut(im.r.Settings.Lockout) {
		edit.Status = ""
	}
	maps.DeleteFunc(edit.Attributes, func(name string, values []string) bool { return slices.Equal(values, stored.Attributes[name]) })
	if len(edit.Changes()) == 0 && edit.Admin == nil {
		return nil
	}
	edit.Fingerprint, edit.At = stored.Fingerprint(im.r.Now), im.r.Now
	// If the edit disables the user, changes the password or removes admin rights, end the user's
	// sessions both before and after storing it. Ending them only afterward is unsafe: if the
	// import is interrupted in between, a retry finds nothing to change and leaves the sessions
	// valid.
	if err := im.endRevokedSessions(ctx, stored, edit); err != nil {
		return err
	}
	if _, err := im.Editor.Apply(ctx, stored.Realm, stored.Name, account.Edit{Change: edit}, im.actor); err != nil {
		return err
	}
	return im.endRevokedSessions(ctx, stored, edit)
}

// attributesToOverwrite returns the imported attributes under the names that the stored user has for
// them, which may differ in case. It omits the placeholder for a second factor that could not be
// imported if the user has a second factor already, so that the import does not replace that factor.
func attributesToOverwrite(stored identity.Identity, imported map[string][]string) map[string][]string {
	attributes := maps.Clone(imported)
	if account.HasSecondFactor(stored) && factor.OnlyMissing(factor.Devices(identity.Identity{Attributes: imported}, factor.OATH)) {
		delete(attributes, string(factor.OATH))
	}
	spellings := map[string]string{}
	for name := range stored.Attributes {
		spellings[strings.ToLower(name)] = max(name, spellings[strings.ToLower(name)])
	}
	for _, name := range slices.Sorted(maps.Keys(attributes)) {
		spelling := spellings[strings.ToLower(name)]
		if _, isImported := attributes[spelling]; spelling != "" && !isImported && stored.Attributes[name] == nil {
			attributes[spelling] = attributes[name]
			delete(attributes, name)
		}
	}
	return attributes
}

// endRevokedSessions ends the user's sessions if edit disables the account, replaces the password
// or removes the administrator role.
func (im *importer) endRevokedSessions(ctx context.Context, stored identity.Identity, edit identity.CompareAndSet) error {
	switch {
	case edit.Status == identity.Inactive:
		return im.Sessions.EndForDisabledAccount(im.r.AuditContext(ctx), sessionEndCause(im.r), im.r.Realm, stored.Name)
	case edit.Hash != "", edit.Admin != nil && !*edit.Admin:
		return im.endAllUserSessions(ctx, im.r, stored.Name)
	}
	return nil
}

package users

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net/url"
	"time"

	"sojourn/actors/account"
	"sojourn/cts/session"
	"sojourn/http/api"
	"sojourn/http/wire"
	"sojourn/internal/filter"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// Limits on users.
const (
	maxUserLine   = 256 << 10 // bytes of one user in an import
	maxUserPage   = 500       // users in one page
	maxAttributes = 200
)

// Store has the users of all realms, wherever they stand. Names compare as
// identity.Key does; identity.ErrNotFound is certain absence.
type Store interface {
	api.Users
	// Candidates lists at most limit users in order of their keys, from the
	// first after the user named after; empty starts at the beginning. All whom f
	// fits are among them, and perhaps others.
	Candidates(ctx context.Context, r realm.Name, f filter.Filter, after string, limit int) ([]identity.Identity, error)
	// Search finds the one user whose attribute has a value, as identity.Repository does.
	Search(ctx context.Context, r realm.Name, attribute, value string) (identity.Identity, error)
	// PutIdentity stores a user as a whole and tells whether it was new. With
	// createOnly one that exists stays as it is.
	PutIdentity(ctx context.Context, i identity.Identity, createOnly bool) (bool, error)
	DeleteIdentity(ctx context.Context, r realm.Name, name string) error
	// CodeLocks returns the authenticators of a user that are locked at now, each with the end of its lock.
	CodeLocks(ctx context.Context, r realm.Name, name string, now time.Time) (map[identity.Authenticator]time.Time, error)
	// Has reports whether a hash is the one of a user, or that by which the user was
	// imported: lists are imported again and again, and passwords changed here stay.
	Has(who identity.Identity, h identity.Hash) bool
	// Hash makes the hash of a password; identity.ErrOverloaded means that it
	// was refused before any work.
	Hash(ctx context.Context, password identity.Secret) (identity.Hash, error)
}

// Editor changes existing users: see account.Editor.
type Editor interface {
	Apply(ctx context.Context, r realm.Name, name string, edit account.Edit, by account.Actor) (identity.Identity, error)
	RevokeAll(ctx context.Context, r realm.Name, name string, by account.Actor) error
}

// Sessions ends what lets users in without a password: sessions, and persistent cookies.
type Sessions interface {
	// Close ends all of a user who may not log in any more, Expel those of users whose
	// accounts are gone.
	EndForDisabledAccount(ctx context.Context, why session.Cause, r realm.Name, username string) error
	EndForDeletedAccounts(ctx context.Context, why session.Cause, r realm.Name, usernames ...string) error
	// Renew is another token for a session that its holder keeps, and that EndAllOf has
	// ended with the others.
	ReissueToken(ctx context.Context, x session.Session) (session.TokenID, error)
}

// Config is what the users need. Every field is required.
type Config struct {
	Store    Store
	Editor   Editor
	Sessions Sessions
	Grants   Grants
	// Client finds an application; realm.ErrNoClient is certain absence.
	Client func(ctx context.Context, r realm.Name, id string) (*realm.Client, error)
	// Rand numbers the guesses at passwords. It must allow concurrent use.
	Rand io.Reader
	// Stream makes the answer to a request one that lasts; it is server.Stream.
	Stream func(ctx context.Context, preferred bool) (context.Context, error)
	// Exported notes who has begun to export the users of a realm. With secrets, their hashes
	// and second factors went along.
	Exported func(by, transaction string, in realm.Name, secrets bool)
}

// Mount serves users (am-contract section 4.2).
func (c Config) Mount() (api.RouteTable, error) {
	if c.Store == nil || c.Editor == nil || c.Sessions == nil || c.Grants == nil || c.Client == nil || c.Rand == nil || c.Stream == nil || c.Exported == nil {
		return api.RouteTable{}, errors.New("users: every field is required")
	}
	return api.RouteTable{
		Endpoints: []api.Endpoint{{Name: "users", Versions: []string{"1.2", "2.1", "3.0", "4.0"}, Operations: []api.Operation{
			{Method: "POST", Action: "idFromSession", Access: api.AnySession, Run: idFromSession},
			{Method: "POST", Action: "validateGoto", Access: api.AnySession, Run: validateGoto},
			{Method: "POST", Path: "{id}", Action: "changePassword", Access: api.AnySession, Run: c.changePassword},
			{Method: "POST", Path: "{id}", Action: "logoutOthers", Access: api.AnySession, Run: c.logoutOthers},
			{Method: "GET", Access: api.Reader, Run: c.query},
			{Method: "POST", Action: "create", Access: api.Admin, Run: c.create},
			{Method: "POST", Action: "import", Access: api.Admin, Run: c.importAll},
			{Method: "POST", Action: "export", Access: api.Admin, Run: c.exportAll},
			{Method: "GET", Path: "{id}", Access: api.AnySession, Run: c.read},
			{Method: "PUT", Path: "{id}", Access: api.AnySession, Run: c.put},
			{Method: "PATCH", Path: "{id}", Access: api.AnySession, Run: c.patch},
			{Method: "DELETE", Path: "{id}", Access: api.AnySession, Run: c.remove},
			{Method: "GET", Path: "{id}/oauth2/applications", Access: api.AnySession, Run: c.listApplications},
			{Method: "DELETE", Path: "{id}/oauth2/applications/{client}", Access: api.AnySession, Run: c.endApplication},
			{Method: "GET", Path: "{id}/providers", Access: api.AnySession, Run: c.listProviders},
			{Method: "DELETE", Path: "{id}/providers/{name}", Access: api.AnySession, Run: c.unlinkProvider},
			{Method: "GET", Path: "{id}/devices/2fa/{kind}", Access: api.AnySession, Run: c.listDevices},
			{Method: "POST", Path: "{id}/devices/2fa/{kind}", Action: "check", Access: api.AnySession, Run: c.checkOptOut},
			{Method: "POST", Path: "{id}/devices/2fa/{kind}", Action: "skip", Access: api.AnySession, Run: c.optOut},
			{Method: "POST", Path: "{id}/devices/2fa/{kind}", Action: "reset", Access: api.AnySession, Run: c.resetDevices},
			{Method: "GET", Path: "{id}/devices/2fa/{kind}/{uuid}", Access: api.AnySession, Run: c.readDevice},
			{Method: "PUT", Path: "{id}/devices/2fa/{kind}/{uuid}", Access: api.AnySession, Run: c.renameDevice},
			{Method: "DELETE", Path: "{id}/devices/2fa/{kind}/{uuid}", Access: api.AnySession, Run: c.removeDevice},
			{Method: "POST", Path: "{id}/devices/2fa/{kind}/{uuid}", Action: "recoveryCodes", Access: api.AnySession, Run: c.recoveryCodes},
			{Method: "GET", Path: "{id}/devices/profile", Access: api.AnySession, Run: c.listDevices},
			{Method: "GET", Path: "{id}/devices/profile/{identifier}", Access: api.AnySession, Run: c.readDevice},
			{Method: "PUT", Path: "{id}/devices/profile/{identifier}", Access: api.AnySession, Run: c.renameDevice},
			{Method: "DELETE", Path: "{id}/devices/profile/{identifier}", Access: api.AnySession, Run: c.removeDevice},
		}}},
		MapError: api.MapStoreError,
	}, nil
}

// idFromSession says what a session knows of its user.
func idFromSession(r *api.Request) error {
	s, err := r.CallerSession()
	if err != nil {
		return err
	}
	user := wire.SessionUser{
		ID:           s.Principal.Username,
		Realm:        string(s.Principal.Realm),
		DN:           s.Principal.UniversalID,
		SuccessURL:   s.Property("successURL"),
		FullLoginURL: s.Property("FullLoginURL"),
	}
	if user.SuccessURL == "" {
		settings, err := r.RealmSettings(s.Principal.Realm)
		if err != nil {
			return err
		}
		user.SuccessURL = settings.SuccessURL
	}
	if user.FullLoginURL == "" {
		user.FullLoginURL = r.Base + "/XUI/?realm=" + url.QueryEscape(user.Realm)
	}
	return api.WriteJSON(r, user)
}

// validateGoto answers where a goto parameter leads: to itself when the realm
// allows it, else to the default.
func validateGoto(r *api.Request) error {
	body, err := r.Body()
	if err != nil {
		return err
	}
	target, err := wire.Member(body, "goto")
	if err != nil {
		return err
	}
	if target == "" || !r.AllowsRedirect(target) {
		target = cmp.Or(r.Settings.SuccessURL, r.Settings.Deployment.ConsolePath)
	}
	return r.WriteOK(append(wire.AppendString(append(r.Buf[:0], `{"successURL":`...), target), '}'))
}

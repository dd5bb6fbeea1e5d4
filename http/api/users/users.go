package users

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net/url"

	"sojourn/actors/access"
	"sojourn/cts/session"
	"sojourn/http/api"
	"sojourn/http/service/users"
	"sojourn/http/wire"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// Limits on user requests.
const (
	maxImportLineBytes = 256 << 10 // size of one user's JSON line in an import
	maxUserPageSize    = 500       // users per page of query results
)

// Sessions renews client-side sessions.
type Sessions interface {
	// ReissueToken issues a new token for a client-side session (one that is stored in its token).
	// A password change revokes all such tokens of the user, and the new token keeps the caller
	// logged in.
	ReissueToken(ctx context.Context, sess session.Session) (session.TokenID, error)
}

// Config holds the dependencies of the users API module. Every field but Policies is required.
type Config struct {
	Service  *users.Service
	Sessions Sessions
	Grants   Grants
	// Client looks up an OAuth client. It returns realm.ErrNoClient if the client is inactive or
	// does not exist.
	Client func(ctx context.Context, r realm.Name, id string) (*realm.Client, error)
	// Clients returns the active OAuth clients of a realm.
	Clients func(context.Context, realm.Name) ([]*realm.Client, error)
	// Policies is needed only to check access by a policy set.
	Policies access.Policies
	// PreviewClaims returns what an OAuth client that requests scope would learn about a user.
	PreviewClaims func(r *api.Request, c *realm.Client, user identity.Identity, scope string) (wire.ClaimsPreview, error)
	// Rand is the random source for password attempt IDs and recovery codes. It must be safe for
	// concurrent use.
	Rand io.Reader
	// Stream turns the current request into a long-lived streaming response and returns a context
	// without a deadline. If preferred is set, the request may use the stream slots reserved for
	// privileged callers.
	Stream func(ctx context.Context, preferred bool) (context.Context, error)
	// Exported is called when an export of a realm's users starts, so that the export can be
	// recorded. The argument by names the caller, transaction is the request's transaction ID, and
	// secrets is true if the export includes password hashes and second factors.
	Exported func(by, transaction string, realmName realm.Name, secrets bool)
	// Invitations may be the zero value, in which case only realms with their own login page can invite.
	Invitations Invitations
}

// Mount returns the operations of the PingAM-compatible users endpoint, or an error if a Config
// field is missing.
func (c Config) Mount() (api.RouteTable, error) {
	if c.Service == nil || c.Sessions == nil || c.Grants == nil || c.Client == nil || c.Clients == nil || c.PreviewClaims == nil || c.Rand == nil || c.Stream == nil || c.Exported == nil {
		return api.RouteTable{}, errors.New("users: every field is required")
	}
	return api.RouteTable{
		Endpoints: []api.Endpoint{{Name: "users", Versions: []string{"1.2", "2.1", "3.0", "4.0"}, Operations: []api.Operation{
			{Method: "POST", Action: "idFromSession", Access: api.AnySession, Run: idFromSession},
			{Method: "POST", Action: "validateGoto", Access: api.AnySession, Run: validateGoto},
			{Method: "POST", Path: "{id}", Action: "changePassword", Access: api.AnySession, Run: c.changePassword},
			{Method: "POST", Path: "{id}", Action: "logoutOthers", Access: api.AnySession, Run: c.logoutOthers},
			{Method: "POST", Path: "{id}", Action: "invite", Access: api.Support, Run: c.invite},
			{Method: "GET", Path: "{id}/invitation", Access: api.Support, Run: c.readInvitation},
			{Method: "DELETE", Path: "{id}/invitation", Access: api.Support, Run: c.revokeInvitation},
			{Method: "GET", Access: api.Reader, Run: c.queryUsers},
			{Method: "POST", Action: "create", Access: api.Admin, Run: c.createUser},
			{Method: "POST", Action: "invite", Access: api.Admin, Run: c.inviteNewUser},
			{Method: "POST", Action: "import", Access: api.Admin, Run: c.importUsers},
			{Method: "POST", Action: "export", Access: api.Admin, Run: c.exportUsers},
			{Method: "POST", Action: "duplicateEmails", Access: api.Reader, Run: c.listDuplicateEmails},
			{Method: "POST", Path: "{id}", Action: "rename", Access: api.Admin, Run: c.renameUser},
			{Method: "GET", Path: "{id}", Access: api.AnySession, Run: c.readUser},
			{Method: "PUT", Path: "{id}", Access: api.AnySession, Run: c.putUser},
			{Method: "PATCH", Path: "{id}", Access: api.AnySession, Run: c.patchUser},
			{Method: "DELETE", Path: "{id}", Access: api.AnySession, Run: c.deleteUser},
			{Method: "GET", Path: "{id}/oauth2/applications", Access: api.AnySession, Run: c.listApplications},
			{Method: "DELETE", Path: "{id}/oauth2/applications/{client}", Access: api.AnySession, Run: c.revokeApplication},
			{Method: "POST", Path: "{id}/oauth2/claims", Action: "preview", Access: api.Admin, Run: c.previewClaims},
			{Method: "GET", Path: "{id}/access", Access: api.Reader, Run: c.listAccess},
			{Method: "GET", Path: "{id}/groups", Access: api.AnySession, Run: c.listGroups},
			{Method: "GET", Path: "{id}/providers", Access: api.AnySession, Run: c.listProviders},
			{Method: "DELETE", Path: "{id}/providers/{name}", Access: api.AnySession, Run: c.unlinkProvider},
			{Method: "GET", Path: "{id}/devices/2fa/{kind}", Access: api.AnySession, Run: c.listDevices},
			{Method: "POST", Path: "{id}/devices/2fa/{kind}", Action: "check", Access: api.AnySession, Run: c.checkOptOut},
			{Method: "POST", Path: "{id}/devices/2fa/{kind}", Action: "skip", Access: api.AnySession, Run: c.setOptOut},
			{Method: "POST", Path: "{id}/devices/2fa/{kind}", Action: "reset", Access: api.AnySession, Run: c.resetDevices},
			{Method: "GET", Path: "{id}/devices/2fa/{kind}/{uuid}", Access: api.AnySession, Run: c.readDevice},
			{Method: "PUT", Path: "{id}/devices/2fa/{kind}/{uuid}", Access: api.AnySession, Run: c.renameDevice},
			{Method: "DELETE", Path: "{id}/devices/2fa/{kind}/{uuid}", Access: api.AnySession, Run: c.removeDevice},
			{Method: "POST", Path: "{id}/devices/2fa/{kind}/{uuid}", Action: "recoveryCodes", Access: api.AnySession, Run: c.regenerateRecoveryCodes},
			{Method: "GET", Path: "{id}/devices/profile", Access: api.AnySession, Run: c.listDevices},
			{Method: "GET", Path: "{id}/devices/profile/{identifier}", Access: api.AnySession, Run: c.readDevice},
			{Method: "PUT", Path: "{id}/devices/profile/{identifier}", Access: api.AnySession, Run: c.renameDevice},
			{Method: "DELETE", Path: "{id}/devices/profile/{identifier}", Access: api.AnySession, Run: c.removeDevice},
		}}},
		MapError: api.MapStoreError,
	}, nil
}

// idFromSession implements PingAM's idFromSession action, which returns the username, realm and
// login URLs of the caller's session.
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

// validateGoto implements PingAM's validateGoto action. It responds with the submitted goto URL if
// the realm allows redirects to it, and otherwise with the default success URL.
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

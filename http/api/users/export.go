package users

import (
	"cmp"
	"maps"
	"net/http"
	"slices"
	"time"

	"sojourn/http/api"
	"sojourn/http/wire"
	"sojourn/internal/filter"
	"sojourn/internal/realm"
	"sojourn/internal/users/factor"
	"sojourn/internal/users/identity"
)

// An export reads users in pages. It starts with minExportPageSize users, then sizes each page to
// about exportPageBytes, up to maxExportPageSize users. Large pages matter because each page makes
// an LDAP directory scan all its users.
const (
	minExportPageSize  = 100
	maxExportPageSize  = 2000
	exportPageBytes    = 1 << 20
	exportWriteTimeout = 30 * time.Second // time the client has to receive one page
)

// exportUsers streams all users of the realm in name order, as JSON lines that importUsers accepts.
// Credentials are included unless the request has secrets=false. An error midway aborts the
// connection, so that the client can detect an incomplete export.
func (c Config) exportUsers(r *api.Request) error {
	withSecrets := r.Query.Get("secrets") != "false"
	if withSecrets {
		if err := r.RequireRecentLogin(); err != nil {
			return err
		}
	}
	matchAll := filter.Constant(true)
	page, err := c.Service.Candidates(r.Context(), r.Realm, matchAll, "", minExportPageSize)
	if err != nil {
		return err
	}
	ctx, err := c.Stream(r.Context(), true)
	if err != nil {
		return api.Error{Status: http.StatusServiceUnavailable, Message: "Too many streaming responses in progress: try again later", RetryAfter: 10 * time.Second}
	}
	c.Exported(r.CallerID, r.TransactionID(), r.Realm, withSecrets)
	api.BeginNDJSON(r)
	controller := http.NewResponseController(r.Writer)
	lines, size := []byte(nil), minExportPageSize
	for {
		lines = lines[:0]
		for _, user := range page {
			line, err := toExportedUser(user, withSecrets).MarshalJSON()
			if err != nil {
				return abortExport(r, err)
			}
			lines = append(append(lines, line...), '\n')
		}
		_ = controller.SetWriteDeadline(time.Now().Add(exportWriteTimeout)) // fails only for test recorders, which do not support deadlines
		if _, err := r.Writer.Write(lines); err != nil {
			return abortExport(r, err)
		}
		_ = controller.SetWriteDeadline(time.Time{})
		if len(page) < size {
			return nil
		}
		if err := r.Reauthorize(); err != nil { // the caller decides how slowly to read
			return abortExport(r, err)
		}
		size = min(max(minExportPageSize, exportPageBytes*len(page)/len(lines)), maxExportPageSize)
		if page, err = c.Service.Candidates(ctx, r.Realm, matchAll, page[len(page)-1].Name, size); err != nil {
			return abortExport(r, err)
		}
	}
}

// abortExport logs err and aborts the connection by panicking with http.ErrAbortHandler. Once the
// response has started, that is the only way to signal a failure to the client.
func abortExport(r *api.Request, err error) error {
	r.Logger().Error("user export was interrupted: run it again", "realm", r.Realm, "err", err)
	panic(http.ErrAbortHandler)
}

// toExportedUser converts a user to the import format, with the password hash and other credentials
// only if withSecrets is true. Attributes that the format cannot represent are omitted and listed
// by name.
func toExportedUser(user identity.Identity, withSecrets bool) wire.User {
	u := wire.User{Name: user.Name, Attributes: maps.Clone(user.Profile()), Status: string(cmp.Or(user.Status, identity.Active))}
	if user.IsAdmin() {
		u.Admin = new(true)
	}
	if withSecrets {
		u.Hash = wire.Password(user.Hash)
	}
	maps.DeleteFunc(u.Attributes, func(name string, _ []string) bool {
		if !withSecrets && (factor.IsDeviceAttribute(name) || realm.IsCredentialAttribute(name)) {
			return true
		}
		if !wire.IsAttribute(name) {
			u.Left = append(u.Left, name)
		}
		return !wire.IsAttribute(name)
	})
	slices.Sort(u.Left)
	if id := user.StableID(); id != "" {
		if u.Attributes == nil {
			u.Attributes = map[string][]string{}
		}
		u.Attributes[identity.AttributeID] = []string{id}
	}
	return u
}

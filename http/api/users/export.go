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

// An export reads some users at a time: the first page, and then as many as have about exportBytes,
// within bounds. A directory reads all that it has for each page.
const (
	exportPage    = 100
	maxExportPage = 2000
	exportBytes   = 1 << 20
	exportTime    = 30 * time.Second // which a client has to take a page
)

// exportAll answers with all users of the realm in order of their names, each a line that importAll
// takes: with all by which they log in, unless secrets=false. An answer that breaks off is not whole.
func (c Config) exportAll(r *api.Request) error {
	secrets := r.Query.Get("secrets") != "false"
	everybody := filter.Constant(true)
	some, err := c.Store.Candidates(r.Context(), r.Realm, everybody, "", exportPage)
	if err != nil {
		return err
	}
	ctx, err := c.Stream(r.Context(), true)
	if err != nil {
		return api.Error{Status: http.StatusServiceUnavailable, Message: "Too many streaming responses in progress: try again later", RetryAfter: 10 * time.Second}
	}
	c.Exported(r.CallerID, r.TransactionID(), r.Realm, secrets)
	api.BeginNDJSON(r)
	out := http.NewResponseController(r.Writer)
	lines, size := []byte(nil), exportPage
	for {
		lines = lines[:0]
		for _, i := range some {
			line, err := exported(i, secrets).MarshalJSON()
			if err != nil {
				return cutShort(r, err)
			}
			lines = append(append(lines, line...), '\n')
		}
		_ = out.SetWriteDeadline(time.Now().Add(exportTime)) // a recorder of tests has none
		if _, err := r.Writer.Write(lines); err != nil {
			return cutShort(r, err)
		}
		_ = out.SetWriteDeadline(time.Time{})
		if len(some) < size {
			return nil
		}
		size = min(max(exportPage, exportBytes*len(some)/len(lines)), maxExportPage)
		if some, err = c.Store.Candidates(ctx, r.Realm, everybody, some[len(some)-1].Name, size); err != nil {
			return cutShort(r, err)
		}
	}
}

// cutShort ends an answer that has begun: only a connection that breaks tells its client.
func cutShort(r *api.Request, err error) error {
	r.Logger().Error("user export was interrupted: run it again", "realm", r.Realm, "err", err)
	panic(http.ErrAbortHandler)
}

// exported is a user as an import takes one.
func exported(i identity.Identity, secrets bool) wire.User {
	u := wire.User{Name: i.Name, Attributes: maps.Clone(i.Profile()), Status: string(cmp.Or(i.Status, identity.Active))}
	if i.IsAdmin() {
		u.Admin = new(true)
	}
	if secrets {
		u.Hash = wire.Password(i.Hash)
	}
	maps.DeleteFunc(u.Attributes, func(name string, _ []string) bool {
		if !secrets && (factor.IsDeviceAttribute(name) || realm.IsCredentialAttribute(name)) {
			return true
		}
		if !wire.IsAttribute(name) {
			u.Left = append(u.Left, name)
		}
		return !wire.IsAttribute(name)
	})
	slices.Sort(u.Left)
	if id := i.StableID(); id != "" {
		if u.Attributes == nil {
			u.Attributes = map[string][]string{}
		}
		u.Attributes[identity.AttributeID] = []string{id}
	}
	return u
}
